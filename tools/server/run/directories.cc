#include "tools/server/run/directories.h"

#include <filesystem>
#include <system_error>

#include "engine/base/prng.h"
#include "engine/base/text.h"
#include "engine/core/broker_alias.h"
#include "log/formats/meta_properties.h"
#include "log/io/files.h"
#include "log/io/names.h"
#include "schemas/batch/batch_reader.h"
#include "tools/server/process/random_seed.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools {
namespace {

// Advice to format or to restore would bring back older metadata than the brokers have, and they would delete data.
constexpr const char* repair_advice = "; keep the log, and follow docs/operating/recovery.md#repair-a-single-file";

// An empty directory looks the same for a new node and for one that has lost its disk.
constexpr const char* advice_for_lost_disk =
    "If this controller has lost its disk, and the others have a leader, replace this voter; in a static quorum, run "
    "`hayward quorum refill -c CONFIG`. If most disks are lost, and you have not run `hayward recover` yet, "
    "follow docs/operating/recovery.md before you format anything";

std::string node_mismatch(const std::string& path, NodeId expected, NodeId found) {
  return path + ": expected node.id=" + std::to_string(expected.value) + " as in the configuration, found " +
         std::to_string(found.value) + "; use the configuration that belongs to this directory";
}

}  // namespace

std::expected<Identity, std::string> read_identity(const config::LogSettings& log, NodeId node_id) {
  Identity identity;
  std::error_code ignored;
  std::string cluster_file;  // the file that identity.cluster_id comes from
  for (const auto& dir : log.log_dirs) {
    if (dir != log.metadata_dir && std::filesystem::exists(dir / log::partition_directory_name, ignored)) {
      return std::unexpected("Found unexpected metadata location in data directory `" +
                             (dir / log::partition_directory_name).string() +
                             "` (the configured metadata directory is " + log.metadata_dir.string() + ").");
    }
    const std::string path = dir / "meta.properties";
    const auto text = read_file(path);
    if (!text && dir == log.metadata_dir) {
      if (!text.error().is_missing()) return std::unexpected(text.error().line(path));
      if (std::filesystem::exists(dir / log::partition_directory_name / log::quorum_state_name, ignored))
        return std::unexpected(path + ": expected this file beside the metadata log, found none" + repair_advice);
      return std::unexpected(
          path +
          ": expected a formatted directory, found no such file; mount its disk, or, for a new node, run: "
          "`hayward format -t CLUSTER_ID -c CONFIG`. " +
          advice_for_lost_disk);
    }
    if (!text) continue;
    auto meta = log::parse_meta_properties(*text, path);
    if (!meta) return std::unexpected(meta.error().to_line());
    if (meta->node_id && *meta->node_id != node_id)
      return std::unexpected(node_mismatch(path, node_id, *meta->node_id));
    if (!meta->node_id || !meta->cluster_id) {
      return std::unexpected(path + ": expected cluster.id and node.id, found no such settings" + repair_advice);
    }
    const std::string cluster = *meta->cluster_id;
    if (!cluster_file.empty() && cluster != identity.cluster_id) {
      return std::unexpected(path + ": expected cluster.id=" + identity.cluster_id + " as in " + cluster_file +
                             ", found " + cluster + "; all log directories of a node must belong to the same cluster");
    }
    identity.cluster_id = cluster;
    cluster_file = path;
    if (!meta->directory_id) {
      meta->directory_id = DirectoryId{Prng(random_seed()).uuid()};
      identity.without_id.emplace_back(dir, *meta);
    }
    if (dir == log.metadata_dir) identity.directory_id = *meta->directory_id;
  }
  return identity;
}

log::Result<void> store_directory_ids(ring::Port& port, const Identity& identity) {
  for (const auto& [directory, meta] : identity.without_id) {
    auto written = log::wait(port, log::replace_file(port, directory, std::string(log::meta_properties_name),
                                                     to_buffer(log::render_meta_properties(meta))));
    if (!written && meta.directory_id == identity.directory_id) return written;
  }
  return {};
}

std::expected<std::vector<Buffer>, std::string> read_bootstrap_records(const config::LogSettings& log) {
  const std::string path = log.metadata_dir / "bootstrap.checkpoint";
  std::vector<Buffer> records;
  const auto text = read_file(path);
  if (!text) {
    // Without this file, an empty log gets the newest metadata.version.
    if (!text.error().is_missing()) return std::unexpected(text.error().line(path));
    return records;
  }
  const auto damaged = [&](const std::string& found) {
    return std::unexpected(path + ": expected a complete checkpoint, found " + found + repair_advice);
  };
  for (Bytes rest = as_bytes(*text); !rest.empty();) {
    const auto header = check_batch(rest);
    if (!header) return damaged("a damaged batch");
    RecordIterator iterator(*header, rest);
    while (const auto record = iterator.next()) {
      if (!header->is_control() && record->value) records.emplace_back(record->value->begin(), record->value->end());
    }
    if (iterator.error()) return damaged("a damaged record");
    rest = rest.subspan(header->size());
  }
  return records;
}

const core::Endpoint& own_endpoint(const core::NodeConfig& node) {
  const auto voter = std::ranges::find(node.static_voters, node.node_id, &core::Voter::id);
  return (voter != node.static_voters.end() ? voter->endpoints : node.advertised).at(0);
}

std::optional<std::string> find_alias_conflict(const core::NodeConfig& node, const core::Image& image) {
  const NodeId alias = core::alias_of(node.node_id);
  const bool is_taken = image.cluster().broker(alias) != nullptr || image.cluster().controller(alias) != nullptr ||
                        std::ranges::count(node.static_voters, alias, &core::Voter::id) > 0;
  if (alias != no_node && !is_taken) return std::nullopt;
  return "node.id: the broker of a combined node fetches the metadata with its id plus " +
         std::to_string(core::alias_offset) +
         (is_taken ? ", but another node has that id" : ", but this id is too large for that") +
         ". Keep this node on Kafka's own controller";
}

}  // namespace hayward::tools
