// The name of a file that was set aside (see log/store/set_aside.h): ORIGINAL.CUT.aside. ORIGINAL is the name of a
// segment or snapshot with this content. CUT counts the removals from this log. Kafka ignores files with this suffix.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/base/parse_number.h"
#include "log/io/names.h"

namespace hayward::log {

inline constexpr std::string_view aside_suffix = ".aside";
inline constexpr std::string_view damaged_suffix = ".damaged";     // of a snapshot; Kafka ignores it, too
inline constexpr std::string_view aside_ages_name = "aside-ages";  // see log/store/aside_expiry.h

struct AsideName {
  std::string original;
  std::int64_t cut = 0;

  std::string text() const { return original + "." + std::to_string(cut) + std::string(aside_suffix); }
};

inline std::optional<AsideName> parse_aside_name(std::string_view name) {
  if (!name.ends_with(aside_suffix)) return std::nullopt;
  name.remove_suffix(aside_suffix.size());
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const auto cut = parse_number<std::int64_t>(name.substr(dot + 1));
  if (!cut || *cut < 1 || *cut > INT64_MAX / 2) return std::nullopt;
  return AsideName{std::string(name.substr(0, dot)), *cut};
}

// Whether the limits for files that were set aside apply to this one.
inline bool is_set_aside(std::string_view name) {
  return parse_aside_name(name) || name.ends_with(std::string(checkpoint_suffix).append(damaged_suffix));
}

}  // namespace hayward::log
