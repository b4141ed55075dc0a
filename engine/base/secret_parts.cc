// See secret_parts.h.
#include "engine/base/secret_parts.h"

#include <algorithm>

#include "engine/base/text.h"

namespace hayward {
namespace {

constexpr std::size_t none = std::string_view::npos;

// Returns where the word ends that makes `name` the name of a secret, or 0. Each password setting of Kafka has one.
std::size_t end_of_secret_word(std::string_view name) {
  for (const std::string_view word : {"password", "passphrase", "secret.key", "master.key", "keystore.key", "secret",
                                      "jaas.config", "user.info", "certificate.chain", "truststore.certificates"}) {
    const auto found = std::ranges::search(name, word, {}, [](char c) { return is_letter(c) ? char(c | 0x20) : c; });
    if (!found.empty()) return static_cast<std::size_t>(found.end() - name.begin());
  }
  return 0;
}

std::size_t end_of_word(std::string_view text, std::size_t at) {
  while (at < text.size() && (is_letter(text[at]) || std::string_view("0123456789._-").contains(text[at]))) ++at;
  return at;
}

bool has_at(std::string_view text, std::size_t at, char sign) { return at < text.size() && text[at] == sign; }

// Returns where the credentials before the "@" at `end` begin, or none. Without a scheme, they need the form
// name:password@host:port, which voters (1@host:port) and principals (User:alice@EXAMPLE.COM) do not have.
std::size_t begin_of_credentials(std::string_view text, std::size_t end, bool is_url) {
  const std::size_t colon = text.find(':'), scheme = text.find("://");
  if (end == none || text.starts_with("file:") || (!is_url && text.find('@') < colon)) return none;
  if (scheme < end) return scheme + 3;
  if (is_url) return 0;
  return has_at(text, end_of_word(text, end + 1), ':') || has_at(text, end + 1, '[') ? colon + 1 : none;
}

// A sign within the credentials begins a query only if a parameter follows, as in "?mail=a@b&key=c".
std::size_t begin_of_query(std::string_view text, std::size_t end_of_credentials) {
  for (std::size_t at = text.find_first_of("?#&"); at != none; at = text.find_first_of("?#&", at + 1)) {
    if (at >= end_of_credentials || has_at(text, end_of_word(text, at + 1), '=')) return at + 1;
  }
  return none;
}

std::size_t begin_of_secret_option(std::string_view text) {
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = end_of_word(text, at);
    if (!is_name_of_secret(text.substr(at, end - at))) continue;
    if (const std::size_t sign = text.find_first_not_of(' ', end); has_at(text, sign, '=')) return sign + 1;
  }
  return none;
}

}  // namespace

bool is_name_of_secret(std::string_view name) {
  return end_of_secret_word(name) > 0 || name.starts_with("user_") || name.ends_with("token");
}

std::vector<std::string_view> secret_parts(std::string_view key, std::string_view value) {
  const std::string_view text = trim(value);
  std::vector<bool> is_secret(text.size());
  const auto mark = [&](std::size_t begin, std::size_t end) {
    for (; begin < std::min(end, text.size()); ++begin) is_secret[begin] = true;
  };
  // The labels of a PEM text stay, because they tell the reader what the mistake is.
  for (std::size_t at = text.find("--BEGIN"); at != none; at = text.find("--BEGIN", at)) {
    const std::size_t content = text.find_first_not_of('-', text.find('-', at + 2));
    at = text.find("-----END", content);
    mark(content, at);
  }
  // A password can contain spaces and quotes, so nobody knows where it ends.
  mark(begin_of_secret_option(text), none);
  // People forget to escape "/", "#" and "@" in a password, so the last "@" counts.
  const bool is_url = key.ends_with(".url");
  const std::size_t last_at = text.rfind('@'), credentials = begin_of_credentials(text, last_at, is_url);
  mark(credentials, last_at);
  if (is_url || text.contains("http://") || text.contains("https://"))
    mark(begin_of_query(text, credentials == none ? 0 : last_at), none);

  std::vector<std::string_view> parts;
  for (std::size_t begin = 0, end = 0; begin < text.size(); begin = ++end) {
    while (end < text.size() && is_secret[end]) ++end;
    if (end > begin) parts.push_back(text.substr(begin, end - begin));
  }
  return parts;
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
