#include "log/formats/lost_data.h"

#include "engine/base/parse_number.h"

namespace hayward::log {
namespace {

constexpr std::string_view head = "refetch to offset ";

}  // namespace

std::string render_lost_data(Offset end) { return std::string(head) + std::to_string(end.value) + "\n"; }

Result<Offset> parse_lost_data(std::string_view text, const std::string& path) {
  if (text.starts_with(head) && text.ends_with('\n')) {
    const auto end = parse_number<std::int64_t>(text.substr(head.size(), text.size() - head.size() - 1));
    if (end && *end > 0) return Offset{*end};
  }
  return std::unexpected(
      LogError{LogError::Kind::damaged, path, "a line \"" + std::string(head) + "N\"", "another content",
               "This file names the records that this node has lost. Write this line into it, with the end offset of "
               "the leader's log as N (see `hayward quorum status`); if this node is the only voter, delete the file"});
}

}  // namespace hayward::log
