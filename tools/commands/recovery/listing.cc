// See listing.h.
#include "tools/commands/recovery/listing.h"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <sstream>

#include "engine/base/parse_number.h"
#include "engine/base/properties.h"
#include "engine/base/text.h"
#include "log/formats/epoch_checkpoint.h"
#include "log/io/names.h"
#include "schemas/batch/crc32c.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::recovery {
namespace {

// A higher number in a folder's name would make `recover` create all partitions below it.
constexpr std::int32_t highest_partition = 2'000'000;
constexpr std::string_view listing_mark = "hayward-replicas ";

bool is_topic_name(std::string_view text) {
  return !text.empty() &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") == text.npos;
}

// A broker that moves a replica to another of its disks builds it in a folder TOPIC-PARTITION.RANDOM-future.
bool is_future(const fs::path& folder) { return folder.native().ends_with("-future"); }

std::optional<BrokerDisk::Partition> partition_of_folder(const fs::path& folder) {
  const std::string text = is_future(folder) ? folder.stem() : folder.filename();
  if (text == log::partition_directory_name || text == log::combined_directory_name)
    refuse(
        "{}: this broker still has a metadata log. If it is intact, recover from it with --from, which needs no "
        "listing. Otherwise move it out of the log directory",
        folder.string());
  if (text.ends_with("-stray"))
    refuse(
        "{}: the broker has set this replica aside. Rename it to TOPIC-PARTITION to get it back, or move it out of the "
        "log directory",
        folder.string());
  const std::size_t dash = text.rfind('-');
  const auto partition = parse_number<std::int32_t>(text.substr(dash + 1));
  if (dash == text.npos || !partition || !is_topic_name(text.substr(0, dash))) return std::nullopt;
  return BrokerDisk::Partition{text.substr(0, dash), *partition};
}

std::string replica_lines(const fs::path& folder, const BrokerDisk::Partition& partition, const LoadedLog& replica) {
  const fs::path id_path = folder / log::partition_metadata_name;
  const auto id = log::parse_partition_metadata(read_whole(id_path).value_or(""), id_path);
  if (!id && replica.end == 0) return "";  // a broker may write the id as late as the first record
  if (!id)
    refuse("{}: expected a topic id, found none. Copy this file from another replica of the topic", id_path.string());
  return fmt::format("replica {} {} {} {} {} {}\n{}", partition.first, partition.second, id->to_string(), replica.epoch,
                     replica.end, replica.producer_id, replica.gap ? fmt::format("gap {}\n", *replica.gap) : "");
}

// If the original is gone with its disk, the future replica has the only records. The broker uses it if the metadata
// names its directory.
std::string directory_lines(const fs::path& directory, const std::vector<fs::path>& all_directories) {
  const BrokerDisk disk(directory);
  std::string lines;
  for (const auto& entry : fs::directory_iterator(directory)) {
    const fs::path& folder = entry.path();
    const auto has_original = [&](const fs::path& other) { return fs::exists(other / folder.stem()); };
    if (!entry.is_directory() || (is_future(folder) && std::ranges::any_of(all_directories, has_original))) continue;
    if (const auto partition = partition_of_folder(folder))
      lines += replica_lines(folder, *partition, disk.load(folder, *partition));
  }
  return lines;
}

std::string first_line(const std::string& cluster_id, NodeId broker) {
  const bool plain = std::ranges::all_of(cluster_id, [](char c) { return c >= ' ' && c <= '~'; });
  const auto now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  return fmt::format("{}{} {} {} {}\n", listing_mark, plain ? 1 : 2,
                     plain ? cluster_id : escape_property_value(cluster_id), broker.value, now_ms);
}

// The cluster id can contain spaces, so the line is read from both ends.
std::optional<Listing> parse_first_line(std::string_view line) {
  const auto take_last_word = [&] {
    const std::string_view word = line.substr(line.rfind(' ') + 1);
    line.remove_suffix(std::min(word.size() + 1, line.size()));
    return word;
  };
  line.remove_prefix(std::min(listing_mark.size(), line.size()));
  const auto time_ms = parse_number<std::int64_t>(take_last_word());
  const auto broker = parse_number<std::int32_t>(take_last_word());
  if (!time_ms || !broker || *broker < 0 || !(line.starts_with("1 ") || line.starts_with("2 "))) return std::nullopt;
  Listing listing{std::string(line.substr(2)), NodeId{*broker}, *time_ms, {}, {}};
  if (line.starts_with("1 ")) return listing;
  auto unescaped = parse_properties("id=" + listing.cluster_id);
  if (!unescaped) return std::nullopt;
  listing.cluster_id = (*unescaped)["id"];
  return listing;
}

std::string end_line(std::string_view text) { return fmt::format("end {}\n", crc32c(as_bytes(text))); }

// Undoes what happens to a listing on its way. A terminal, as with `kubectl exec -it`, ends lines with CRLF, and adds
// the messages of standard error. PowerShell writes UTF-16, and editors change white space. None of this can hide
// damage, because the checksum must match afterwards.
std::string as_printed(std::string text) {
  std::erase(text, '\0');
  std::ranges::replace(text, '\r', '\n');
  std::istringstream lines(text.substr(std::min(text.find(listing_mark), text.size())));
  std::string printed;
  for (std::string line; std::getline(lines, line);) {
    const std::string_view content = trim(line);
    if (!content.empty()) printed.append(content).append("\n");
  }
  return printed;
}

}  // namespace

std::string list_replicas(const std::vector<std::string>& directories) {
  std::vector<fs::path> distinct;  // metadata.log.dir is often one of the log.dirs
  std::vector<log::MetaProperties> metas;
  std::vector<File> locks;
  for (const std::string& directory : directories) {
    const auto meta = read_meta(directory);
    if (!meta || !meta->cluster_id || !meta->node_id)
      refuse("{}: expected the meta.properties of a broker, found none", directory);
    if (std::ranges::any_of(distinct, [&](const fs::path& other) { return fs::equivalent(other, directory); }))
      continue;
    const log::MetaProperties& first = metas.empty() ? *meta : metas.front();
    if (meta->cluster_id != first.cluster_id || meta->node_id != first.node_id)
      refuse("{}: expected the cluster and broker {} {}, found {} {}", directory, first.cluster_id.value_or(""),
             first.node_id.value_or(no_node).value, *meta->cluster_id, meta->node_id->value);
    distinct.emplace_back(directory);
    metas.push_back(*meta);
    if (const fs::path lock = distinct.back() / log::lock_name; fs::exists(lock))
      locks.emplace_back(lock, O_RDONLY).lock_for_reading();
  }
  std::string lines;
  for (std::size_t i = 0; i < distinct.size(); ++i) {
    lines += "directory " + metas[i].directory_id.value_or(directory_unassigned).to_string() + "\n";
    lines += directory_lines(distinct[i], distinct);
  }
  const std::string text = first_line(metas.at(0).cluster_id.value_or(""), metas[0].node_id.value_or(no_node)) + lines;
  return text + end_line(text);
}

Listing read_listing(const std::string& path) {
  const auto require = [&](bool condition) {
    if (!condition)
      refuse("{}: expected the whole output of `hayward list-replicas`, found a missing or damaged file", path);
  };
  const std::string text = as_printed(read_whole(path).value_or("")), body = text.substr(0, text.find("\nend ") + 1);
  require(!body.empty() && text.starts_with(body + end_line(body)));
  if (text.find(listing_mark, body.size()) != text.npos)
    refuse("{}: expected one listing, found several. Keep the newest one of each broker in a file of its own", path);
  const std::size_t first_end = body.find('\n');
  const auto head = parse_first_line(std::string_view(body).substr(0, first_end));
  require(head.has_value());
  Listing listing = head.value_or(Listing{});
  std::istringstream words(body.substr(first_end));
  std::string word;
  const auto read_id = [&] {
    words >> word;
    const auto id = Uuid::parse(word);
    require(id.has_value());
    return id.value_or(Uuid{});
  };
  while (words >> word) {
    if (word == "directory") {
      listing.directories.emplace_back(read_id());
      continue;
    }
    if (word == "gap") {
      require(!listing.replicas.empty());
      words >> listing.replicas.back().gap.emplace();
      require(words.good());
      continue;
    }
    require(word == "replica" && !listing.directories.empty());
    Replica& replica = listing.replicas.emplace_back();
    replica.broker = listing.broker;
    replica.directory = listing.directories.back();
    words >> replica.topic >> replica.partition;
    replica.topic_id = TopicId{read_id()};
    words >> replica.epoch >> replica.end >> replica.producer_id;
    require(words.good() && is_topic_name(replica.topic) && replica.partition >= 0 &&
            replica.partition <= highest_partition);
  }
  return listing;
}

}  // namespace hayward::tools::recovery
