#include "log/formats/epoch_checkpoint.h"

#include <optional>
#include <utility>

#include "engine/base/counted.h"
#include "engine/base/parse_number.h"

namespace hayward::log {
namespace {

std::unexpected<LogError> format_error(const std::string& path, std::string expected, std::string_view found,
                                       std::string_view advice, LogError::Kind kind = LogError::Kind::format) {
  return std::unexpected(
      LogError{kind, path, std::move(expected), "\"" + std::string(found) + "\"", std::string(advice)});
}
constexpr std::string_view checkpoint_advice = "No action is needed: Hayward writes this file again from the log";
constexpr std::string_view metadata_advice = "Delete this file: Hayward writes it again at the next start";

// Removes the first line from `text` and returns it; nullopt if `text` is empty.
std::optional<std::string_view> next_line(std::string_view& text) {
  if (text.empty()) return std::nullopt;
  const std::size_t end = text.find('\n');
  std::string_view line = text.substr(0, end);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::optional<core::EpochStart> parse_entry(std::string_view line) {
  const std::size_t space = line.find(' ');
  if (space == std::string_view::npos) return std::nullopt;
  const auto epoch = parse_number<std::int32_t>(line.substr(0, space));
  const auto start = parse_number<std::int64_t>(line.substr(space + 1));
  if (!epoch || !start || *epoch < 0 || *start < 0) return std::nullopt;
  return core::EpochStart{Epoch{*epoch}, Offset{*start}};
}

}  // namespace

Result<std::vector<core::EpochStart>> parse_epoch_checkpoint(std::string_view text, const std::string& path) {
  std::vector<core::EpochStart> epochs;
  const auto version = next_line(text);
  if (!version) return epochs;
  if (*version != "0")
    return format_error(path, "version 0 in the first line", *version, checkpoint_advice, LogError::Kind::version);
  const auto count_line = next_line(text);
  if (!count_line) return epochs;
  const auto count = parse_number<std::int64_t>(*count_line);
  if (!count || *count < 0)
    return format_error(path, "the number of entries in the second line", *count_line, checkpoint_advice);
  while (const auto line = next_line(text)) {
    const auto entry = parse_entry(*line);
    if (!entry) return format_error(path, "a line \"EPOCH OFFSET\"", *line, checkpoint_advice);
    if (!epochs.empty() && (entry->epoch <= epochs.back().epoch || entry->start < epochs.back().start))
      return format_error(path, "epochs and offsets in ascending order", *line, checkpoint_advice);
    epochs.push_back(*entry);
  }
  if (static_cast<std::int64_t>(epochs.size()) != *count)
    return format_error(path, counted(*count, "entry", "entries"), std::to_string(epochs.size()), checkpoint_advice);
  return epochs;
}

std::string render_epoch_checkpoint(const std::vector<core::EpochStart>& epochs) {
  std::string text = "0\n" + std::to_string(epochs.size()) + "\n";
  for (const auto& entry : epochs)
    text += std::to_string(entry.epoch.value) + " " + std::to_string(entry.start.value) + "\n";
  return text;
}

Result<TopicId> parse_partition_metadata(std::string_view text, const std::string& path) {
  constexpr std::string_view prefix = "topic_id: ";
  const auto version = next_line(text);
  if (version != "version: 0")
    return format_error(path, "\"version: 0\" in the first line", version.value_or(""), metadata_advice,
                        LogError::Kind::version);
  const auto line = next_line(text);
  if (!line || !line->starts_with(prefix))
    return format_error(path, "a line \"topic_id: ...\"", line.value_or(""), metadata_advice);
  const auto uuid = Uuid::parse(line->substr(prefix.size()));
  if (!uuid) return format_error(path, "a uuid of 22 base64url characters", *line, metadata_advice);
  return TopicId{*uuid};
}

std::string render_partition_metadata(TopicId topic) { return "version: 0\ntopic_id: " + topic.to_string(); }

}  // namespace hayward::log
