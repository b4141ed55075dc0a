// Names of hosts, users and certificates come from other people. In a terminal or a log, their control characters could
// forge lines or send commands to the terminal. So all text for people passes through printable().
#pragma once

#include <algorithm>
#include <bit>
#include <string>
#include <string_view>

#include "schemas/runtime/utf8.h"

namespace hayward::tools {

// True for control characters, separators of lines, and characters that change the direction of the text.
inline bool controls_output(unsigned code) {
  return code < 0x20 || (code >= 0x7F && code <= 0x9F) || (code >= 0x2028 && code <= 0x202E) ||
         (code >= 0x2066 && code <= 0x2069);
}

// Returns valid UTF-8 on one line. Characters that control the output are written as escapes of JSON, so compact JSON
// keeps its meaning. A second call changes nothing.
inline std::string printable(std::string_view text) {
  if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) return std::string(text);
  Arena arena;
  std::string result;
  for (text = decode_utf8(text, arena); !text.empty();) {
    const auto first = static_cast<unsigned char>(text.front());
    const int ones = std::countl_one(first);
    const std::string_view character = text.substr(0, static_cast<std::size_t>(std::max(ones, 1)));
    unsigned code = first & (0x7Fu >> ones);
    for (const char c : character.substr(1)) code = code << 6 | (static_cast<unsigned char>(c) & 0x3Fu);
    if (controls_output(code)) {
      result += "\\u";
      for (const int shift : {12, 8, 4, 0}) result += "0123456789abcdef"[(code >> shift) & 0xF];
    } else {
      result += character;
    }
    text.remove_prefix(character.size());
  }
  return result;
}

}  // namespace hayward::tools
