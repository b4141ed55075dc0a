// See listing.h.
#include "tools/recovery/listing.h"

#include <chrono>
#include <cstring>
#include <sstream>

#include "engine/base/parse_number.h"
#include "log/io/names.h"
#include "schemas/batch/crc32c.h"
#include "schemas/runtime/reader.h"
#include "tools/inspect/file_bytes.h"
#include "tools/recovery/copy.h"
#include "tools/recovery/stop.h"

namespace hayward::tools::recovery {
namespace {

// A higher number in a folder's name would make `recover` create all partitions below it.
constexpr std::int32_t highest_partition = 2'000'000;

bool is_topic_name(std::string_view text) {
  return !text.empty() &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") == text.npos;
}

// Reads up to the first batch that is not intact, where the broker will cut the segment, too. The parser of metadata
// batches does not fit here, because compaction leaves batches with gaps in their offsets.
void read_data_segment(const fs::path& path, Replica& replica) {
  constexpr std::size_t last_delta_at = 23, producer_id_at = 43;
  auto file = FileBytes::open(path);
  if (!file) refuse("{}: cannot open: {}", path.string(), std::strerror(file.error()));
  for (std::int64_t position = 0;;) {
    Bytes batch = file->at(position, batch_format::records_at);
    const auto field = [&](std::size_t at) { return Reader(batch.subspan(at)); };
    if (batch.size() < batch_format::records_at) break;
    const std::int64_t size = field(batch_format::length_at).read_i32() + std::int64_t{batch_format::length_overhead};
    if (std::cmp_less(size, batch_format::records_at) || size > file->size() - position) break;
    batch = file->at(position, static_cast<std::size_t>(size));
    if (std::ssize(batch) < size) break;
    const auto crc = static_cast<std::uint32_t>(field(batch_format::crc_at).read_i32());
    const std::int64_t base = field(batch_format::base_offset_at).read_i64();
    if (crc != crc32c(batch.subspan(batch_format::attributes_at)) || base < 0 || base > INT64_MAX / 2) break;
    replica.epoch = field(batch_format::epoch_at).read_i32();
    replica.end = std::max(replica.end, base + field(last_delta_at).read_i32() + 1);
    replica.producer_id = std::max(replica.producer_id, field(producer_id_at).read_i64());
    position += size;
    show_progress("reading the bytes of", path, position, file->size());
  }
  if (file->error() != 0) refuse("{}: cannot read: {}", path.string(), std::strerror(file->error()));
}

std::string replica_line(const fs::path& folder) {
  const std::string text = folder.filename();
  if (text == log::partition_directory_name)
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
  if (dash == text.npos || !partition || !is_topic_name(text.substr(0, dash))) return "";
  Replica replica;
  const auto segments = list_segments(folder);
  if (!segments.empty()) replica.end = segments.back().base.value;
  for (auto at = segments.rbegin(); at != segments.rend() && replica.epoch < 0; ++at)
    read_data_segment(at->path, replica);
  if (replica.epoch < 0) {  // retention may have removed all batches
    const fs::path path = folder / log::epoch_checkpoint_name;
    const auto epochs = log::parse_epoch_checkpoint(read_whole(path).value_or(""), path);
    if (epochs && !epochs->empty() && replica.end > 0) replica.epoch = epochs->front().epoch.value;
  }
  const fs::path id_path = folder / log::partition_metadata_name;
  const auto id = log::parse_partition_metadata(read_whole(id_path).value_or(""), id_path);
  if (!id && replica.end == 0) return "";  // a broker may write the id as late as the first record
  if (!id)
    refuse("{}: expected a topic id, found none. Copy this file from another replica of the topic", id_path.string());
  return fmt::format("replica {} {} {} {} {} {}\n", text.substr(0, dash), *partition, id->to_string(), replica.epoch,
                     replica.end, replica.producer_id);
}

std::string end_line(std::string_view text) { return fmt::format("end {}\n", crc32c(as_bytes(text))); }

}  // namespace

std::string list_replicas(const std::vector<std::string>& directories) {
  std::string owner, lines;
  for (const std::string& directory : directories) {
    const auto meta = read_meta(directory);
    if (!meta || !meta->cluster_id || !meta->node_id)
      refuse("{}: expected the meta.properties of a broker, found none", directory);
    const std::string found = fmt::format("{} {}", *meta->cluster_id, meta->node_id->value);
    if (!owner.empty() && found != owner)
      refuse("{}: expected the cluster and broker {}, found {}", directory, owner, found);
    owner = found;
    const auto lock = lock_if_used(directory);
    lines += "directory " + meta->directory_id.value_or(directory_unassigned).to_string() + "\n";
    for (const auto& entry : fs::directory_iterator(directory))
      if (entry.is_directory()) lines += replica_line(entry.path());
  }
  const auto now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  const std::string text = fmt::format("hayward-replicas 1 {} {}\n{}", owner, now_ms, lines);
  return text + end_line(text);
}

Listing read_listing(const std::string& path) {
  const auto require = [&](bool condition) {
    if (!condition)
      refuse("{}: expected the whole output of `hayward list-replicas`, found a missing or damaged file", path);
  };
  const std::string text = read_whole(path).value_or(""), body = text.substr(0, text.rfind("\nend ") + 1);
  require(text.starts_with("hayward-replicas 1 ") && text == body + end_line(body));
  std::istringstream words(body);
  std::string word;
  const auto read_id = [&] {
    words >> word;
    const auto id = Uuid::parse(word);
    require(id.has_value());
    return id.value_or(Uuid{});
  };
  Listing listing;
  words >> word >> word >> listing.cluster_id >> listing.broker.value >> listing.time_ms;
  require(words.good() && listing.broker.value >= 0);
  while (words >> word) {
    if (word == "directory") {
      listing.directories.emplace_back(read_id());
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
