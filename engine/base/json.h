// Writes one compact JSON document. Commas and quotes are added automatically; the caller must close each object and
// array. Invalid UTF-8 in a text is replaced by U+FFFD, as in Java.
// Owner: engine/base. Only one thread may use it.
#pragma once

#include <algorithm>
#include <charconv>
#include <cmath>
#include <concepts>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "schemas/runtime/utf8.h"

namespace hayward {

class Json {
 public:
  Json& begin_object() { return open('{'); }
  Json& end_object() { return close('}'); }
  Json& begin_array() { return open('['); }
  Json& end_array() { return close(']'); }
  Json& key(std::string_view name) {
    separate();
    quote(name);
    text_ += ':';
    first_ = true;
    return *this;
  }
  Json& value(std::string_view v) {
    separate();
    quote(v);
    return *this;
  }
  Json& value(const char* v) { return value(std::string_view(v)); }
  Json& value(bool v) { return raw(v ? "true" : "false"); }
  // JSON has no infinity and no NaN. They are written as text, like in Kafka's JSON.
  Json& value(double v) {
    if (!std::isfinite(v)) return value(std::isnan(v) ? "NaN" : v > 0 ? "Infinity" : "-Infinity");
    char digits[32];  // the shortest decimal number that a parser converts back to `v`
    return raw({digits, static_cast<std::size_t>(std::to_chars(digits, digits + sizeof digits, v).ptr - digits)});
  }
  template <std::integral T>
  Json& value(T v) {
    return raw(std::to_string(v));
  }
  template <class T>
  Json& value(const std::optional<T>& v) {
    return v ? value(*v) : null();
  }
  Json& null() { return raw("null"); }
  // Adds a whole array of texts, numbers or ids.
  Json& array(const auto& items) {
    begin_array();
    for (const auto& item : items) {
      if constexpr (requires { item.value; }) value(item.value);
      else value(item);
    }
    return end_array();
  }

  // Adds a value that is already JSON.
  Json& raw(std::string_view v) {
    separate();
    text_ += v;
    return *this;
  }

  const std::string& text() const { return text_; }
  // Returns the text written since the previous take(). So the caller can write out a long document in parts, and needs
  // little memory.
  std::string take() { return std::exchange(text_, {}); }

 private:
  Json& open(char bracket) {
    separate();
    text_ += bracket;
    first_ = true;
    return *this;
  }
  Json& close(char bracket) {
    text_ += bracket;
    first_ = false;
    return *this;
  }
  // Writes a comma, except before the first item of a container and before the value of a key.
  void separate() {
    if (!first_) text_ += ',';
    first_ = false;
  }
  void quote(std::string_view v) {
    if (std::ranges::all_of(v, [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; })) {
      text_.append(v.size() + 2, '"');
      v.copy(text_.data() + text_.size() - v.size() - 1, v.size());
      return;
    }
    Arena arena;
    text_ += '"';
    for (const char c : decode_utf8(v, arena)) {
      if (c == '"' || c == '\\') text_ += '\\';
      if (const auto code = static_cast<unsigned char>(c); code < 0x20) {
        char escaped[8];
        std::snprintf(escaped, sizeof escaped, "\\u%04x", static_cast<unsigned>(code));
        text_ += escaped;
      } else {
        text_ += c;
      }
    }
    text_ += '"';
  }

  std::string text_;
  bool first_ = true;
};

}  // namespace hayward
