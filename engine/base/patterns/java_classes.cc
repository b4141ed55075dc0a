#include "engine/base/patterns/java_classes.h"

#include <algorithm>
#include <map>

#include "engine/base/patterns/unicode.h"

namespace hayward {
namespace {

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

}  // namespace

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

}  // namespace hayward
