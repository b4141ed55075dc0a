#include "tools/commands/inspect/small_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "engine/base/counted.h"
#include "log/formats/epoch_checkpoint.h"
#include "log/formats/meta_properties.h"
#include "log/formats/quorum_state.h"
#include "log/io/names.h"
#include "schemas/batch/crc32c.h"
#include "schemas/runtime/reader.h"
#include "tools/lib/base/file_bytes.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools {
namespace {

// Parses a text file with `parse` and prints the result. parse(text, path) returns a log::Result.
template <class Parse, class AddFacts>
void inspect_text(Printer& printer, const std::string& path, std::string_view kind, Parse parse, AddFacts add_facts) {
  printer.begin_file(path, kind);
  Facts facts;
  if (const auto content = read_whole(printer, path)) {
    const auto parsed = parse(as_text(*content), path);
    if (parsed) add_facts(facts, *parsed);
    else printer.fault({path, 0, parsed.error().expected, parsed.error().found});
  }
  printer.end_file(facts);
}

}  // namespace

std::optional<Buffer> read_whole(Printer& printer, const std::string& path) {
  if (std::error_code ignored; std::filesystem::is_other(path, ignored)) {  // a named pipe would block
    printer.fault({path, 0, "a regular file", "a device, a pipe or a socket"});
    return std::nullopt;
  }
  const auto text = read_file(path);
  if (text) return Buffer(as_bytes(*text).begin(), as_bytes(*text).end());
  // A missing file was deleted after the directory was listed.
  if (!text.error().is_missing()) printer.fault({path, 0, "a readable file", text.error().reason()});
  return std::nullopt;
}

void inspect_meta_properties(Printer& printer, const std::string& path) {
  inspect_text(
      printer, path, "meta.properties", log::parse_meta_properties, [](Facts& facts, const log::MetaProperties& meta) {
        facts.add("version", meta.version).add("cluster_id", meta.cluster_id);
        facts.add("node_id", meta.node_id ? std::optional(meta.node_id->value) : std::nullopt);
        facts.add("directory_id", meta.directory_id ? std::optional(meta.directory_id->to_string()) : std::nullopt);
      });
}

void inspect_quorum_state(Printer& printer, const std::string& path) {
  inspect_text(printer, path, "quorum state", log::parse_quorum_state,
               [](Facts& facts, const core::QuorumState& state) {
                 facts.add("data_version", state.kraft_version)
                     .add("leader", state.leader.value)
                     .add("epoch", state.epoch.value);
                 facts.add("voted", state.voted.value);
                 if (state.kraft_version == 0) facts.add_json("voters", Json().array(state.voters).take());
                 else facts.add("voted_directory", state.voted_directory.to_string());
               });
}

std::vector<core::EpochStart> inspect_epoch_checkpoint(Printer& printer, const std::string& path) {
  std::vector<core::EpochStart> epochs;
  inspect_text(
      printer, path, "epochs", log::parse_epoch_checkpoint,
      [&](Facts& facts, const std::vector<core::EpochStart>& found) {
        epochs = found;
        Json json;
        json.begin_array();
        for (const core::EpochStart& entry : found)
          json.begin_object().key("epoch").value(entry.epoch.value).key("start").value(entry.start.value).end_object();
        facts.add_json("epochs", json.end_array().take());
      });
  return epochs;
}

void inspect_partition_metadata(Printer& printer, const std::string& path) {
  inspect_text(printer, path, "topic id", log::parse_partition_metadata,
               [](Facts& facts, const TopicId& topic) { facts.add("topic_id", topic.to_string()); });
}

void inspect_producer_snapshot(Printer& printer, const std::string& path) {
  printer.begin_file(path, "producer snapshot");
  Facts facts;
  if (const auto content = read_whole(printer, path)) {
    Reader reader{Bytes(*content)};
    const std::int16_t version = reader.read_i16();
    const std::uint32_t crc = reader.read_u32();
    const Bytes covered = reader.rest();
    const std::int32_t producers = reader.read_i32();
    if (!reader.ok()) printer.fault({path, 0, "10 bytes or more", counted(content->size(), "byte")});
    else if (version != 1) printer.fault({path, 0, "version 1", "version " + std::to_string(version)});
    else if (crc != crc32c(covered))
      printer.fault({path, 2, "checksum " + std::to_string(crc32c(covered)), std::to_string(crc)});
    else facts.add("producers", producers);
  }
  printer.end_file(facts);
}

bool is_locked(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return false;
  struct flock lock{};
  lock.l_type = F_RDLCK;  // F_OFD_GETLK only checks whether this lock is possible
  lock.l_whence = SEEK_SET;
  const bool held = ::fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  ::close(fd);
  return held;
}

void inspect_lock(Printer& printer, const std::string& path) {
  printer.begin_file(path, "lock");
  printer.end_file(Facts().add("held", is_locked(path)));
}

std::optional<log::FlushMark> read_flush_mark(const std::string& path) {
  auto file = FileBytes::open(path);
  return file ? log::decode_flush_mark(file->at(0, log::flush_mark_file_bytes)) : std::nullopt;
}

void inspect_flush_mark(Printer& printer, const std::string& path, const std::optional<log::FlushMark>& mark,
                        std::string_view result) {
  printer.begin_file(path, "flush mark");
  Facts facts;
  if (mark) {
    facts.add("end", mark->end.value).add("epoch", mark->epoch.value).add("sequence", mark->sequence);
    facts.add("segment_base", mark->segment_base.value).add("position", mark->position);
    if (!result.empty()) facts.add("compared_with_log", result);
    if (result == "matches") facts.add_earlier_name("fit", "fits");
    else if (result == "outdated") facts.add_earlier_name("fit", "contradicted");
    else if (!result.empty()) facts.add_earlier_name("fit", "beyond the log's end");
  } else if (read_whole(printer, path)) {
    printer.fault({path, 0, "at least one intact slot", "none"});
  }
  printer.end_file(facts);
}

}  // namespace hayward::tools
