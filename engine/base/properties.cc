#include "engine/base/properties.h"

#include "engine/base/text.h"
#include "engine/base/unicode.h"

namespace hayward {
namespace {

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\f'; }

// Splits the text into logical lines. A line that ends in an odd number of backslashes continues on the next line.
class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}

  int number() const { return first_; }

  // Reads the next line into `line`. Skips leading white space, empty lines and comment lines. Returns false at the end
  // of the text.
  bool next(std::string& line) {
    while (!rest_.empty()) {
      std::string_view natural = natural_line();
      first_ = number_;
      trim_left(natural);
      if (natural.empty() || natural[0] == '#' || natural[0] == '!') continue;
      if (natural == "\\" && !rest_.empty()) continue;  // the line is still empty, so a comment may follow
      line.assign(natural);
      while (continued(line)) {
        line.pop_back();
        if (rest_.empty()) break;
        std::string_view more = natural_line();
        trim_left(more);
        line.append(more);
      }
      return true;
    }
    return false;
  }

 private:
  static void trim_left(std::string_view& s) {
    while (!s.empty() && is_space(s[0])) s.remove_prefix(1);
  }
  static bool continued(const std::string& line) {
    const auto last = line.find_last_not_of('\\');
    const auto slashes = line.size() - (last == std::string::npos ? 0 : last + 1);
    return slashes % 2 == 1;
  }
  std::string_view natural_line() {
    ++number_;
    const auto end = rest_.find_first_of("\r\n");
    const std::string_view line = rest_.substr(0, end);
    rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end);
    if (rest_.starts_with("\r\n")) rest_.remove_prefix(2);
    else if (!rest_.empty()) rest_.remove_prefix(1);
    return line;
  }

  std::string_view rest_;
  int number_ = 0;
  int first_ = 0;
};

bool unescape_unicode(std::string_view hex, std::u16string& to) {
  if (hex.size() < 4) return false;
  unsigned code = 0;
  for (const char c : hex.substr(0, 4)) {
    const std::string_view digits = "0123456789abcdef";
    const auto digit = digits.find(c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c);
    if (digit == std::string_view::npos) return false;
    code = code * 16 + static_cast<unsigned>(digit);
  }
  to += static_cast<char16_t>(code);
  return true;
}

bool unescape(std::string_view raw, std::string& to) {
  std::u16string text;
  for (std::size_t i = 0; i < raw.size(); ++i) {
    if (raw[i] != '\\') {
      text += static_cast<unsigned char>(raw[i]);  // Latin-1
      continue;
    }
    if (++i == raw.size()) break;
    switch (const char c = raw[i]) {
      case 't': text += u'\t'; break;
      case 'n': text += u'\n'; break;
      case 'r': text += u'\r'; break;
      case 'f': text += u'\f'; break;
      case 'u':
        if (!unescape_unicode(raw.substr(i + 1), text)) return false;
        i += 4;
        break;
      default: text += static_cast<unsigned char>(c);
    }
  }
  to = from_utf16(text);
  return true;
}

void append_unicode_escape(std::string& to, unsigned utf16_unit) {
  to += "\\u";
  for (const int shift : {12, 8, 4, 0}) to += "0123456789ABCDEF"[(utf16_unit >> shift) & 0xF];
}

// Returns the position of the first separator that is not escaped by a backslash.
std::size_t key_length(std::string_view line) {
  std::size_t i = 0;
  while (i < line.size() && line[i] != '=' && line[i] != ':' && !is_space(line[i])) i += line[i] == '\\' ? 2 : 1;
  return i < line.size() ? i : line.size();
}

std::size_t value_start(std::string_view line, std::size_t i) {
  while (i < line.size() && is_space(line[i])) ++i;
  if (i < line.size() && (line[i] == '=' || line[i] == ':')) ++i;
  while (i < line.size() && is_space(line[i])) ++i;
  return i;
}

}  // namespace

std::expected<Properties, PropertiesError> parse_properties(std::string_view text) {
  // Some editors begin a file with a byte order mark. Java would make it a part of the first key.
  text = without_byte_order_mark(text);
  Properties properties;
  Lines lines(text);
  std::string line;
  while (lines.next(line)) {
    const std::size_t length = key_length(line);
    std::string key, value;
    if (!unescape(std::string_view(line).substr(0, length), key) ||
        !unescape(std::string_view(line).substr(value_start(line, length)), value)) {
      return std::unexpected(PropertiesError{lines.number(), "malformed \\u escape: expected four hexadecimal digits"});
    }
    properties[std::move(key)] = std::move(value);
  }
  return properties;
}

std::string escape_property_value(std::string_view value) {
  std::string out;
  for (const char16_t code : to_utf16(value)) {
    if (code == '\n') out += "\\n";
    else if (code == '\r') out += "\\r";
    else if (code == '\t') out += "\\t";
    else if (code == '\f') out += "\\f";
    else if (code < 0x20 || code > 0x7E) append_unicode_escape(out, code);
    else {
      if (std::string_view("\\=:#!").contains(static_cast<char>(code)) || (code == ' ' && out.empty())) out += '\\';
      out += static_cast<char>(code);
    }
  }
  return out;
}

}  // namespace hayward
