// Names of hosts, users and certificates come from other people. In a terminal or a log, their control characters could
// forge lines or send commands to the terminal. So all text for people passes through printable().
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "engine/base/unicode.h"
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
  for (const char32_t code : to_characters(decode_utf8(text, arena))) {
    if (controls_output(code)) {
      result += "\\u";
      for (const int shift : {12, 8, 4, 0}) result += "0123456789abcdef"[(code >> shift) & 0xF];
    } else {
      append_character(result, code);
    }
  }
  return result;
}

}  // namespace hayward::tools
