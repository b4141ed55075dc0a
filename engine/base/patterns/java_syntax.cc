#include "engine/base/patterns/java_syntax.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "engine/base/unicode.h"

namespace hayward {
namespace {

constexpr char32_t end_of_pattern = 0x110000;
constexpr int most_nested_parts = 100;
constexpr std::string_view decimal_digits = "0123456789";
constexpr std::string_view letters_and_digits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

bool is_among(char32_t c, std::string_view characters) { return c < 128 && characters.contains(static_cast<char>(c)); }

std::string as_number(char32_t c) {
  std::array<char, 8> digits{};
  char* end = std::to_chars(digits.data(), digits.data() + digits.size(), static_cast<std::uint32_t>(c), 16).ptr;
  return "\\x{" + std::string(digits.data(), end) + "}";
}

// Replaces the text between \Q and \E by escapes.
// `origins` gets the position in `text` of each character of the result, and of its end.
std::u32string without_quotations(const std::u32string& text, std::vector<std::size_t>& origins) {
  std::u32string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text.compare(i, 2, U"\\Q") != 0) {
      plain += text[i];
      origins.resize(plain.size(), i);
      if (text[i] == '\\' && i + 1 < text.size()) plain += text[++i];
      origins.resize(plain.size(), i);
      continue;
    }
    const std::size_t end = std::min(text.find(U"\\E", i + 2), text.size());
    for (i += 2; i < end; ++i) {
      plain += to_characters(as_number(text[i]));
      origins.resize(plain.size(), i);
    }
    ++i;
  }
  origins.push_back(text.size());
  return plain;
}

PatternItem::Kind kind_of_item(std::u32string_view text, std::string_view translated) {
  using enum PatternItem::Kind;
  if (text.starts_with('(')) {
    if (translated.starts_with("(?=") || translated.starts_with("(?<=")) return look_around;
    if (translated.starts_with("(?!") || translated.starts_with("(?<!")) return negative_look;
    return translated.starts_with("(?>") ? atomic_group : group;
  }
  if (text == U"^" || text == U"\\A") return start;
  if (text == U"$" || text == U"\\z" || text == U"\\Z") return end;
  const bool is_special = text.size() > 1 && text[0] == '\\' && is_among(text[1], "bBRXk123456789");
  return text.empty() || is_special ? other : character;
}

// --- the named classes of characters in Java's regular expressions, such as \p{Alpha}, in the syntax of PCRE2

std::optional<std::string> find_ascii_class(const std::string& name, bool any_case) {
  if (any_case && (name == "Lower" || name == "Upper")) return "[:alpha:]";
  const auto names = {"Lower", "Upper", "Alpha", "Digit", "Alnum",  "Punct",
                      "Graph", "Print", "Blank", "Cntrl", "XDigit", "Space"};
  if (std::ranges::find(names, name) == names.end()) return std::nullopt;
  return "[:" + to_lower(name) + ":]";
}

std::optional<std::string> find_unicode_class(const std::string& name, bool any_case) {
  static const std::map<std::string, std::string> classes = {
      {"alpha", R"(\p{Alphabetic})"},
      {"alphabetic", R"(\p{Alphabetic})"},
      {"alnum", R"(\p{Alphabetic}\p{Nd})"},
      {"letter", R"(\p{L})"},
      {"digit", R"(\p{Nd})"},
      {"ideographic", R"(\p{Ideographic})"},
      {"lower", R"(\p{Lowercase})"},
      {"lowercase", R"(\p{Lowercase})"},
      {"upper", R"(\p{Uppercase})"},
      {"uppercase", R"(\p{Uppercase})"},
      {"punct", R"(\p{P})"},
      {"punctuation", R"(\p{P})"},
      {"cntrl", R"(\p{Cc})"},
      {"control", R"(\p{Cc})"},
      {"blank", R"(\p{Zs}\t)"},
      {"space", R"(\p{White_Space})"},
      {"whitespace", R"(\p{White_Space})"},
      {"white_space", R"(\p{White_Space})"},
      {"word", R"(\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\x{200c}\x{200d})"}};
  const auto at = classes.find(to_lower(name));
  if (at == classes.end()) return std::nullopt;
  return any_case && at->second.ends_with("case}") ? R"(\p{Lowercase}\p{Uppercase}\p{Lt})" : at->second;
}

// The general categories of Unicode, for example Lu. PCRE2 refuses those that do not exist.
std::optional<std::string> find_category(const std::string& name, bool any_case) {
  if (name == "LC" || (any_case && (name == "Lu" || name == "Ll" || name == "Lt"))) return R"(\p{L&})";
  if (name == "LD") return R"(\p{L}\p{Nd})";
  if (name == "ASCII") return "[:ascii:]";
  if (name.empty() || name.size() > 2 || !std::string_view("CLMNPSZ").contains(name[0])) return std::nullopt;
  if (name.size() == 2 && (name[1] < 'a' || name[1] > 'z')) return std::nullopt;
  return "\\p{" + name + "}";
}

// Returns what belongs between '[' and ']'; nullopt if the name is unknown or not supported. `any_case` and `unicode`
// are the flags (?i) and (?U).
std::optional<std::string> find_java_class(std::string name, bool any_case, bool unicode) {
  const auto remove = [&](std::string_view prefix) {
    const bool found = name.starts_with(prefix);
    if (found) name.erase(0, prefix.size());
    return found;
  };
  if (name == "javaLetterOrDigit") return find_category("LD", any_case);
  if (name == "javaWhitespace")
    return R"(\t-\r\x{1c}-\x{20}\x{1680}\x{2000}-\x{2006}\x{2008}-\x{200a}\x{2028}\x{2029}\x{205f}\x{3000})";
  if (remove("java")) return find_unicode_class(name, any_case);
  if (remove("gc=") || remove("general_category=")) return find_category(name, any_case);
  if (remove("sc=") || remove("script=")) return "\\p{sc:" + name + "}";
  const bool is_property = remove("Is");
  if (auto category = find_category(name, any_case)) return category;
  if (is_property) return find_unicode_class(name, any_case).value_or("\\p{sc:" + name + "}");
  const auto ascii = find_ascii_class(name, any_case);
  return ascii && unicode ? find_unicode_class(name, any_case) : ascii;
}

// --- the translation

// A union of characters.
struct CharacterSet {
  std::string ranges;    // what fits between '[' and ']'
  std::string others{};  // expressions that match one character, each after a '|'

  bool empty() const { return ranges.empty() && others.empty(); }
  std::string text() const {
    if (others.empty()) return "[" + ranges + "]";
    return "(?>" + (ranges.empty() ? others.substr(1) : "[" + ranges + "]" + others) + ")";
  }
  CharacterSet negated() const { return {"", others.empty() ? "|[^" + ranges + "]" : "|(?!" + text() + ")(?s:.)"}; }
  void add(const CharacterSet& more) {
    ranges += more.ranges;
    others += more.others;
  }
};

// PCRE2 and Java disagree about a few letters that have more than two forms, such as the Kelvin sign and the Turkish i.
CharacterSet with_unicode_cases(CharacterSet set, char32_t first, char32_t last) {
  const auto contains = [&](char32_t c) { return first <= c && c <= last; };
  if (contains('i') || contains('I')) set.ranges += as_number(0x131);
  if (contains('i') || (first == last && first == 'I')) set.ranges += as_number(0x130);
  std::string except;
  for (const auto& [sign, letter] :
       {std::pair{U'\u212a', U'k'}, std::pair{U'\u212b', U'\u00e5'}, std::pair{U'\u2126', U'\u03c9'}})
    if (first != last && !contains(sign) && !contains(letter)) except += "(?!" + as_number(sign) + ")";
  return {"", "|" + except + "(?i:" + set.text() + ")"};
}

class PatternTranslator {
 public:
  explicit PatternTranslator(std::string_view pattern) : text_(without_quotations(to_characters(pattern), origins_)) {}

  std::expected<std::string, std::string> run() {
    std::string result = alternatives(0);
    if (peek() != end_of_pattern) fail("Unmatched closing ')'");
    if (!error_.empty()) return std::unexpected(error_);
    return result;
  }
  std::vector<PatternChoice> take_outline() { return std::exchange(last_choices_, {}); }

 private:
  // Keeps the first error, and ends all loops by going to the end of the pattern.
  void fail(const std::string& reason) {
    if (error_.empty()) error_ = reason + " near index " + std::to_string(at_);
    at_ = text_.size();
  }
  bool has(char flag) const { return flags_.contains(flag); }
  char32_t raw(std::size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : end_of_pattern; }
  char32_t take_raw() { return at_ < text_.size() ? text_[at_++] : end_of_pattern; }
  char32_t peek() {
    while (has('x') && is_among(raw(), " \t\n\v\f\r#"))
      at_ = raw() == '#' ? std::min(text_.find_first_of(U"\n\r", at_), text_.size()) : at_ + 1;
    return raw();
  }
  bool skip(char32_t c) { return peek() == c && take_raw() == c; }
  std::string take_all(std::string_view characters, std::size_t most = SIZE_MAX) {
    std::string taken;
    while (taken.size() < most && is_among(peek(), characters)) taken += static_cast<char>(take_raw());
    return taken;
  }

  std::string alternatives(int depth) {
    if (depth > most_nested_parts) fail("Too many nested groups");
    std::string result;
    std::vector<PatternChoice> choices{{origins_[at_], origins_[at_], {}}};
    while (peek() != end_of_pattern && peek() != ')') {
      const std::size_t begin = at_;
      if (skip('|')) {
        result += '|';
        choices.push_back({origins_[at_], origins_[at_], {}});
      } else if (const std::string part = atom(depth); !part.empty()) {
        PatternItem& item = choices.back().items.emplace_back(item_since(begin, part));
        item.quantifier = quantifier();
        result += part + item.quantifier;
        choices.back().end = origins_[at_];
      }
    }
    last_choices_ = std::move(choices);
    return result;
  }

  PatternItem item_since(std::size_t begin, std::string_view translated) {
    const std::u32string_view text = std::u32string_view(text_).substr(begin, at_ - begin);
    PatternItem item;
    item.kind = kind_of_item(text, translated);
    item.position = origins_[begin];
    if (text.starts_with('(')) item.choices = take_outline();
    else item.text = text;
    for (const char flag : std::string_view("idmsuxU")) {
      if (has(flag)) item.flags += flag;
    }
    return item;
  }

  std::string quantifier() {
    std::string text = take_all("?*+{", 1);
    if (text == "{") {
      if (!is_among(raw(), decimal_digits)) fail("Illegal repetition");
      text += take_all(decimal_digits);
      if (skip(',')) text += "," + take_all(decimal_digits);
      if (!skip('}')) fail("Unclosed counted closure");
      text += '}';
    }
    return text.empty() ? text : text + take_all("?+", 1);
  }

  std::string line_ends() const { return has('d') ? R"(\n)" : R"(\n\r\x{85}\x{2028}\x{2029})"; }
  std::string not_within_line_end() const { return has('d') ? "" : R"((?!(?<=\r)\n))"; }
  std::string end_of_line(bool of_any_line) const {
    const std::string end = "(?:" + std::string(has('d') ? "" : R"(\r\n|)") + "[" + line_ends() + "])";
    return "(?:" + not_within_line_end() + "(?=" + end + (of_any_line ? "|" : "?") + "\\z))";
  }

  // Returns "" for a group that only sets flags.
  std::string atom(int depth) {
    if (skip('(')) return group(depth);
    if (skip('[')) return bracket(depth).text();
    if (skip('.')) return has('s') ? "(?s:.)" : "[^" + line_ends() + "]";
    if (skip('$')) return end_of_line(has('m'));
    if (skip('^')) return has('m') ? "(?:(?<![^" + line_ends() + "])(?!\\z)" + not_within_line_end() + ")" : "(?:\\A)";
    if (peek() == '{') return "(?:)";
    if (is_among(peek(), "?*+")) fail("Dangling meta character");
    if (raw() == '\\' && is_among(raw(1), "AzZbBRXk123456789")) return anchor_or_reference();
    if (const auto set = named_set()) return set->text();
    const char32_t c = character();
    return range(c, c).text();
  }

  std::string group_name() {
    std::string name = take_all(letters_and_digits);
    if (name.empty() || decimal_digits.contains(name[0]) || !skip('>')) fail("Illegal name of a group");
    return name;
  }

  std::string anchor_or_reference() {
    ++at_;
    const char c = static_cast<char>(take_raw());
    const std::string reference = has('i') ? "(?i:\\g{" : "(?:\\g{";
    if (c == 'Z') return end_of_line(false);
    if (c == 'k') {
      if (!skip('<')) fail("\\k is not followed by '<'");
      return reference + group_name() + "})";
    }
    if (c == 'b' || c == 'B') {
      // In Java 17, the letters of all scripts belong to words.
      const std::string word = R"([\p{L}\p{Nd}\p{Mn}_])";
      return std::string(c == 'b' ? "(?:" : "(?!") + "(?<=" + word + ")(?!" + word + ")|(?<!" + word + ")(?=" + word +
             "))";
    }
    if (!decimal_digits.contains(c)) return std::string("(?:\\") + c + ")";
    auto number = static_cast<std::uint32_t>(c - '0');
    while (is_among(peek(), decimal_digits) && number * 10 + (raw() - '0') <= groups_)
      number = number * 10 + (take_raw() - '0');
    return reference + std::to_string(number) + "})";
  }

  void read_flags() {
    const auto take_flags = [&] {
      const std::string flags = take_all("idmsuxU");
      return flags.contains('U') ? flags + 'u' : flags;
    };
    flags_ += take_flags();
    if (!skip('-')) return;
    for (const char flag : take_flags()) std::erase(flags_, flag);
  }

  std::string group(int depth) {
    const std::string outer_flags = flags_;
    std::string result = "(";
    if (!skip('?')) {
      ++groups_;
    } else if (is_among(raw(), ":=!>")) {
      result += "?" + take_all(":=!>", 1);
    } else if (skip('<')) {
      const std::string look = take_all("=!", 1);
      result += "?<" + (look.empty() ? group_name() + ">" : look);
      if (look.empty()) ++groups_;
    } else {
      read_flags();
      if (skip(')')) return "";
      if (!skip(':')) fail("Unknown inline modifier");
      result += "?:";
    }
    result += alternatives(depth + 1);
    if (!skip(')')) fail("Unclosed group");
    flags_ = outer_flags;
    return result + ")";
  }

  // Reads a class after its '['.
  CharacterSet bracket(int depth) {
    if (depth > most_nested_parts) fail("Too many nested classes");
    const bool is_negated = raw() == '^' && skip('^');
    std::string conditions;  // the parts before "&&"
    CharacterSet set;
    while (error_.empty() && (peek() != ']' || (set.empty() && conditions.empty()))) {
      if (raw() == end_of_pattern) {
        fail("Unclosed character class");
      } else if (raw() == '&' && raw(1) == '&') {
        at_ += 2;
        if (set.empty() || is_among(peek(), "&]")) fail("Expected a class on both sides of &&");
        conditions += "(?=" + std::exchange(set, {}).text() + ")";
      } else {
        set.add(skip('[') ? bracket(depth + 1) : bracket_item());
      }
    }
    take_raw();
    if (!conditions.empty()) set = {"", "|" + conditions + set.text()};
    return is_negated ? set.negated() : set;
  }

  CharacterSet bracket_item() {
    if (const auto set = named_set()) return *set;
    const char32_t first = character();
    const char32_t last = peek() == '-' && !is_among(raw(1), "[]") && skip('-') ? character() : first;
    if (last < first) fail("Illegal character range");
    return range(first, last);
  }

  // Without the flag (?u), only the letters of ASCII have two cases.
  CharacterSet range(char32_t first, char32_t last) const {
    CharacterSet set{first == last ? as_number(first) : as_number(first) + "-" + as_number(last)};
    if (!has('i')) return set;
    if (has('u')) return with_unicode_cases(set, first, last);
    for (const auto& [from, to] : {std::pair{U'a', U'z'}, std::pair{U'A', U'Z'}}) {
      const char32_t low = std::max(first, from), high = std::min(last, to);
      if (low <= high) set.ranges += as_number(low ^ 0x20) + "-" + as_number(high ^ 0x20);
    }
    return set;
  }

  // Reads an escape such as \d or \p{Alpha}, if one follows.
  std::optional<CharacterSet> named_set() {
    if (peek() != '\\' || !is_among(raw(1), "dDsSwWhHvVpP")) return std::nullopt;
    ++at_;
    const char32_t letter = take_raw();
    const char kind = static_cast<char>(letter | 0x20);
    std::string name = kind == 'd' ? "Digit" : kind == 's' ? "Space" : "IsWord";
    if (kind == 'p') {
      const bool has_braces = skip('{');
      name = take_all(std::string(letters_and_digits) + "_=", has_braces ? SIZE_MAX : 1);
      if (has_braces && !skip('}')) fail("Unclosed character family");
    }
    CharacterSet set{std::string{'\\', kind}};
    if (kind == 'p' || (has('U') && kind != 'h' && kind != 'v')) {
      set.ranges = find_java_class(name, has('i'), has('U')).value_or("");
      if (set.empty()) fail("Unknown or unsupported character property name {" + name + "}");
    }
    return letter < 'a' ? set.negated() : set;
  }

  char32_t take_number(int base, std::size_t least, std::size_t most) {
    const std::string digits = take_all(base == 8 ? "01234567" : "0123456789abcdefABCDEF", most);
    std::uint32_t value = end_of_pattern;
    std::from_chars(digits.data(), digits.data() + digits.size(), value, base);
    if (digits.size() < least || value >= end_of_pattern) fail("Illegal number in an escape sequence");
    return value;
  }

  // Reads a character that stands for itself, or an escape for one character.
  char32_t character() {
    if (!skip('\\')) return take_raw();
    const char32_t c = take_raw();
    if (is_among(c, "aefnrt")) return std::u32string_view(U"\a\x1b\f\n\r\t")[std::u32string_view(U"aefnrt").find(c)];
    if (c == '0') return take_number(8, 1, is_among(peek(), "0123") ? 3 : 2);
    if (c == 'c' && peek() != end_of_pattern) return take_raw() ^ 64;
    if (c == 'x') {
      if (!skip('{')) return take_number(16, 2, 2);
      const char32_t value = take_number(16, 1, SIZE_MAX);
      if (!skip('}')) fail("Unclosed hexadecimal escape sequence");
      return value;
    }
    if (c == 'u') {
      const char32_t high = take_number(16, 4, 4);
      if ((high & 0xFC00) != 0xD800) return high;
      const char32_t low = skip('\\') && skip('u') ? take_number(16, 4, 4) : U'\0';
      if ((low & 0xFC00) != 0xDC00) fail("Expected the second half of a surrogate pair");
      return 0x10000 + ((high & 0x3FF) << 10) + (low & 0x3FF);
    }
    if (c == end_of_pattern || is_among(c, letters_and_digits)) fail("Illegal/unsupported escape sequence");
    return c;
  }

  std::vector<std::size_t> origins_;
  const std::u32string text_;
  std::vector<PatternChoice> last_choices_;  // of the group or the pattern that has just ended
  std::size_t at_ = 0;
  std::string flags_;
  std::uint32_t groups_ = 0;  // how many have begun
  std::string error_;
};

}  // namespace

std::expected<std::string, std::string> translate_java_pattern(std::string_view pattern) {
  return PatternTranslator(pattern).run();
}

std::vector<PatternChoice> outline_java_pattern(std::string_view pattern) {
  PatternTranslator translator(pattern);
  return translator.run() ? translator.take_outline() : std::vector<PatternChoice>{};
}

}  // namespace hayward
