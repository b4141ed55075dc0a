#include "engine/base/unicode.h"

#include <unicase.h>
#include <unistr.h>

#include <cstdint>
#include <cstdlib>
#include <memory>

namespace hayward {
namespace {

const std::uint8_t* bytes_of(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }

std::string change_case(std::string_view utf8, decltype(&u8_toupper) change) {
  std::size_t size = 0;
  const std::unique_ptr<std::uint8_t, decltype(&std::free)> changed(
      change(bytes_of(utf8), utf8.size(), "en", nullptr, nullptr, &size), std::free);
  return changed ? std::string(reinterpret_cast<const char*>(changed.get()), size) : std::string();
}

}  // namespace

bool is_utf8(std::string_view text) { return u8_check(bytes_of(text), text.size()) == nullptr; }

std::u32string to_characters(std::string_view utf8) {
  std::u32string characters;
  while (!utf8.empty()) {
    ucs4_t character = 0;
    const int size = u8_mbtouc(&character, bytes_of(utf8), utf8.size());
    characters += static_cast<char32_t>(character);
    utf8.remove_prefix(static_cast<std::size_t>(size));
  }
  return characters;
}

void append_character(std::string& utf8, char32_t character) {
  std::uint8_t bytes[6];
  const int size = u8_uctomb(bytes, character, sizeof bytes);
  if (size > 0) utf8.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
}

std::u16string to_utf16(std::string_view utf8) {
  std::u16string text;
  for (const char32_t character : to_characters(utf8)) {
    std::uint16_t units[2];
    text.append(units, units + u16_uctomb(units, character, 2));
  }
  return text;
}

std::string from_utf16(std::u16string_view text) {
  std::string utf8;
  while (!text.empty()) {
    ucs4_t character = 0;
    const int size = u16_mbtoucr(&character, reinterpret_cast<const std::uint16_t*>(text.data()), text.size());
    append_character(utf8, size > 0 ? character : '?');
    text.remove_prefix(size > 0 ? static_cast<std::size_t>(size) : 1);
  }
  return utf8;
}

std::string to_upper(std::string_view utf8) { return change_case(utf8, u8_toupper); }
std::string to_lower(std::string_view utf8) { return change_case(utf8, u8_tolower); }

}  // namespace hayward
