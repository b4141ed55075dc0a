// See secret_parts.h.
#include "engine/base/secret_parts.h"

#include <algorithm>
#include <initializer_list>

#include "engine/base/text.h"

namespace hayward {
namespace {

class SecretFinder {
 public:
  explicit SecretFinder(std::string_view text) : text_(text), is_secret_(text.size()) {}

  std::vector<std::string_view> find(std::string_view key) {
    const bool is_url = key.ends_with(".url");
    mark_pem();
    mark_encoded();
    mark_assignments();
    mark_credentials(is_url);
    if (is_url || text_.contains("://")) mark_query();
    if (std::ranges::count(is_secret_, true) == 0 && !fits(key)) mark(0, none);
    std::vector<std::string_view> parts;
    for (std::size_t begin = 0, end = 0; begin < text_.size(); begin = ++end) {
      while (end < text_.size() && is_secret_[end]) ++end;
      if (end > begin) parts.push_back(text_.substr(begin, end - begin));
    }
    return parts;
  }

  // Returns where the first of `words` that occurs in `text` ends, in any case; 0 if none occurs.
  static std::size_t end_of_any(std::string_view text, std::initializer_list<std::string_view> words) {
    for (const std::string_view word : words) {
      const auto found =
          std::ranges::search(text, word, [](char a, char b) { return (is_upper(a) ? a + 32 : a) == b; });
      if (!found.empty()) return static_cast<std::size_t>(found.end() - text.begin());
    }
    return 0;
  }

 private:
  static constexpr std::size_t none = std::string_view::npos;
  static constexpr std::string_view digits = "0123456789";

  static bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
  static bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
  static bool is_in_word(char c, std::string_view signs) {
    return is_letter(c) || digits.contains(c) || signs.contains(c);
  }

  bool has_at(std::size_t at, std::string_view signs) const { return at < text_.size() && signs.contains(text_[at]); }

  std::size_t end_of_word(std::size_t at, std::string_view signs) const {
    while (at < text_.size() && is_in_word(text_[at], signs)) ++at;
    return at;
  }

  void mark(std::size_t begin, std::size_t end) {
    for (; begin < std::min(end, text_.size()); ++begin) is_secret_[begin] = true;
  }

  // The labels stay, because they tell the reader what the mistake is.
  void mark_pem() {
    for (std::size_t at = text_.find("--BEGIN"); at != none; at = text_.find("--BEGIN", at)) {
      const std::size_t content = text_.find_first_not_of('-', text_.find('-', at + 2));
      at = text_.find("-----END", content);
      mark(content, at);
    }
  }

  // A path can have the same characters as base64, but has far fewer capitals.
  void mark_encoded() {
    for (std::size_t at = 0; at < text_.size(); ++at) {
      const bool is_token = text_.substr(at).starts_with("eyJ");
      const std::string_view word = text_.substr(at, end_of_word(at, is_token ? "-_." : "+/") - at);
      const auto fifth = std::ssize(word) / 5;
      const bool is_encoded = word.size() >= 40 && std::ranges::count_if(word, is_upper) > fifth &&
                              std::ranges::count_if(word, is_lower) > fifth;
      const std::size_t end = is_encoded && !is_token ? end_of_word(at, "+/= \r\n") : at + word.size();
      if (is_encoded) mark(at, end);
      at = end;
    }
  }

  // A password can contain spaces and quotes, so nobody knows where it ends.
  void mark_assignments() {
    for (std::size_t at = 0; at < text_.size(); ++at) {
      const std::size_t end = end_of_word(at, "._-");
      if (end > at && is_name_of_secret(text_.substr(at, end - at))) {
        const std::size_t sign = text_.find_first_not_of(" \"", end);
        if (has_at(sign, has_at(end, "\"") ? ":=" : "=")) return mark(sign + 1, none);
      }
      at = end;
    }
  }

  // Whether the "@" at this place is that of a voter, as in "1@a:9093,2@b:9093".
  bool follows_voter_id(std::size_t at) const {
    const std::size_t before = text_.substr(0, at).find_last_not_of(digits);
    return before == none || has_at(before, ",; ");
  }

  // People forget to escape "/", "#" and "@" in a password, so the last "@" counts.
  void mark_credentials(bool is_url) {
    std::size_t at = text_.rfind('@');
    while (at != none && !is_url && follows_voter_id(at)) at = text_.substr(0, at).rfind('@');
    if (at == none || text_.starts_with("file:") || text_.starts_with('/') || text_.starts_with("RULE:")) return;
    // A list of voters can lack a comma.
    if (has_at(text_.find_first_not_of(digits), "@") && has_at(text_.substr(0, at).find_last_not_of(digits), ":"))
      return;
    // Without a port or a path, this is a name such as User:alice@EXAMPLE.COM.
    if (!is_url && !text_.contains("://") && !has_at(end_of_word(at + 1, ".-_["), ":/")) return;
    std::size_t colon = text_.find(':');
    for (; colon < at; colon = text_.find(':', colon + 1)) {
      if (text_.substr(colon).starts_with("://")) return mark(colon + 3, at);
      const std::size_t after_port = text_.find_first_not_of(digits, colon + 1);
      if (is_url || after_port == colon + 1 || !has_at(after_port, ",")) return mark(colon + 1, at);
    }
    if (is_url) mark(0, at);
  }

  // A sign within the credentials begins a query only if a parameter follows, as in "?mail=a@b&key=c".
  void mark_query() {
    for (std::size_t at = text_.find_first_of("?#&"); at != none; at = text_.find_first_of("?#&", at + 1)) {
      if (text_[at] == '#' && has_at(at - 1, " \t")) return;  // it was meant as a comment
      if (!is_secret_[at] || has_at(end_of_word(at + 1, "._-"), "=")) return mark(at + 1, none);
    }
  }

  bool resembles_path() const {
    const std::size_t dot = text_.rfind('.');
    const bool has_extension =
        dot != none && text_.size() - dot <= 6 && dot + 1 < text_.size() && is_letter(text_[dot + 1]);
    return has_extension || end_of_any(text_, {"store", "keytab", "pkcs"}) > 0 ||
           has_at(text_.find_first_not_of("\"'"), "/.~") ||
           (text_.contains('/') && std::ranges::none_of(text_, is_upper));
  }

  // A misspelt name must be shown, so a part of a usual name is enough.
  bool resembles_name() const {
    const bool is_constant = std::ranges::none_of(text_, is_lower) &&
                             (text_.find_first_of("_-") != none || text_.find_first_of(digits) == none);
    return is_constant || std::ranges::count(text_, '.') >= 2 ||
           end_of_any(text_, {"jks",   "pkcs",    "pem",     "x509",    "pkix",   "tls",      "ssl",  "sasl",
                              "plain", "scram",   "sha-",    "oauth",   "gss",    "kerberos", "http", "requ",
                              "none",  "default", "handler", "builder", "option", "abled",    "ks12", "prng"}) > 0;
  }

  bool fits(std::string_view key) const {
    const auto ends_with_any = [&](std::initializer_list<std::string_view> ends) {
      return std::ranges::any_of(ends, [&](std::string_view end) { return key.ends_with(end); });
    };
    if (text_.size() < 6 || text_.contains("${")) return true;
    if (key.ends_with(".url")) return text_.contains(":/") || text_.contains('.') || resembles_path();
    if (end_of_any(key, {"ssl.", "sasl.", "security.", "token.", "keytab"}) == 0) return true;
    if (ends_with_any({".location", ".file", "Store", "keyTab"})) return resembles_path();
    if (ends_with_any({".ms", ".seconds"})) return has_at(0, digits) || resembles_name();
    return !ends_with_any({".type", ".mechanism", ".mechanisms", ".protocol", ".protocols", ".algorithm", ".suites",
                           ".auth", ".class"}) ||
           resembles_name();
  }

  std::string_view text_;
  std::vector<bool> is_secret_;  // for each byte of the text
};

std::size_t end_of_secret_word(std::string_view name) {
  return SecretFinder::end_of_any(
      name, {"password", "pasword", "passwd", "passphrase", "secret.key", "master.key", "keystore.key", "jaas.config",
             "user.info", "certificate.chain", "truststore.certificates", "secret"});
}

}  // namespace

bool is_name_of_secret(std::string_view name) {
  return end_of_secret_word(name) > 0 || name.starts_with("user_") || name.ends_with("token");
}

std::vector<std::string_view> secret_parts(std::string_view key, std::string_view value) {
  return SecretFinder(trim(value)).find(key);
}

std::string shown_value(std::string_view key, std::string_view value) {
  std::string shown;
  auto copied = value.begin();
  for (const std::string_view part : secret_parts(key, value)) {
    shown.append(copied, part.begin()).append(hidden_text);
    copied = part.end();
  }
  return shown.append(copied, value.end());
}

std::string shown_name(std::string_view name, std::string_view value) {
  const std::size_t end = end_of_secret_word(name);
  const std::string_view rest = name.substr(end);
  const bool continues_name =
      !trim(value).empty() && rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz.") == std::string_view::npos;
  if (end == 0 || rest.size() <= 2 || continues_name) return shown_value("", name);
  return shown_value("", name.substr(0, end)).append(hidden_text);
}

}  // namespace hayward
