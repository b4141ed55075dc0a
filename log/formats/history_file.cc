// See history_file.h.
#include "log/formats/history_file.h"

#include <algorithm>
#include <sstream>

#include "engine/base/parse_number.h"
#include "log/io/names.h"

namespace hayward::log {

std::string HistoryFile::original_name() const {
  return snapshot ? snapshot_file_name(*snapshot) : segment_file_name(base, log_suffix);
}

std::string HistoryFile::name() const {
  return original_name() + "." + std::to_string(snapshot ? time_ms : end.value) + std::string(history_suffix);
}

std::optional<HistoryFile> parse_history_name(std::string_view name, std::int64_t size) {
  if (!name.ends_with(history_suffix) || size < 0) return std::nullopt;
  name.remove_suffix(history_suffix.size());
  const std::size_t dot = name.rfind('.');
  const auto number = dot == name.npos ? std::nullopt : parse_number<std::int64_t>(name.substr(dot + 1));
  if (!number || *number < 0) return std::nullopt;
  if (const auto id = parse_snapshot_file_name(name.substr(0, dot)))
    return HistoryFile{id->end, id->end, size, id, *number};
  const auto base = parse_segment_file_name(name.substr(0, dot), log_suffix);
  if (!base || base->value >= *number) return std::nullopt;
  return HistoryFile{*base, Offset{*number}, size};
}

std::string render_history_list(std::span<const HistoryFile> files) {
  std::string text;
  for (const HistoryFile& file : files) text += file.name() + " " + std::to_string(file.size) + "\n";
  return text;
}

std::vector<HistoryFile> parse_history_list(std::string_view text) {
  std::vector<HistoryFile> files;
  std::istringstream lines{std::string(text)};
  std::string name;
  for (std::int64_t size = 0; lines >> name >> size;)
    if (const auto file = parse_history_name(name, size)) files.push_back(*file);
  return files;
}

void sort_history(std::vector<HistoryFile>& files) {
  std::ranges::sort(files, {}, [](const HistoryFile& file) { return std::pair(file.end, file.base); });
}

Offset start_of_history(std::span<const HistoryFile> sorted, Offset until) {
  for (auto file = sorted.rbegin(); file != sorted.rend(); ++file)
    if (file->base < until && until <= file->end) until = file->base;
  return until;
}

}  // namespace hayward::log
