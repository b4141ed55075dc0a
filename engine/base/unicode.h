// Splits text into characters and changes their case exactly as Java does, so that settings mean the same as in Kafka.
// libunistring does the work.
// Owner: no state.
#pragma once

#include <string>
#include <string_view>

namespace hayward {

bool is_utf8(std::string_view text);

// Bytes that are not valid UTF-8 become U+FFFD.
std::u32string to_characters(std::string_view utf8);
void append_character(std::string& utf8, char32_t character);

// Java's texts are in UTF-16. A surrogate without the other half of its pair becomes a question mark, as in Java.
std::u16string to_utf16(std::string_view utf8);
std::string from_utf16(std::u16string_view text);

// Java's toUpperCase and toLowerCase: one character may become several ("ß" becomes "SS"). `utf8` must be valid UTF-8.
std::string to_upper(std::string_view utf8);
std::string to_lower(std::string_view utf8);

}  // namespace hayward
