#include "net/sasl/oauth/json_web_token.h"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "engine/base/base64.h"

namespace hayward::net::sasl {
namespace {

Claim read_claim(const simdjson::dom::element& value) {
  Claim claim;
  if (std::string_view text; value.get(text) == simdjson::SUCCESS) {
    claim.text = text;
  } else if (double number = 0; value.get(number) == simdjson::SUCCESS) {
    claim.number = number;
  } else if (simdjson::dom::array items; value.get(items) == simdjson::SUCCESS) {
    claim.list.emplace();
    for (const simdjson::dom::element item : items)
      if (std::string_view name; item.get(name) == simdjson::SUCCESS) claim.list->emplace_back(name);
    claim.has_other_items = claim.list->size() != items.size();
  } else if (bool flag = false; value.get(flag) == simdjson::SUCCESS) {
    claim.is_true = flag;
  }
  claim.is_null = value.is_null();
  return claim;
}

bool repeats_a_name(const simdjson::dom::element& root) {
  std::vector<simdjson::dom::element> waiting{root};
  while (!waiting.empty()) {
    const simdjson::dom::element next = waiting.back();
    waiting.pop_back();
    if (simdjson::dom::array items; next.get(items) == simdjson::SUCCESS) {
      for (const simdjson::dom::element item : items) waiting.push_back(item);
    } else if (simdjson::dom::object object; next.get(object) == simdjson::SUCCESS) {
      std::set<std::string_view> names;
      for (const auto [name, value] : object) {
        if (!names.insert(name).second) return true;
        waiting.push_back(value);
      }
    }
  }
  return false;
}

}  // namespace

std::expected<Claims, std::string> Claims::parse(std::string_view json) {
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  simdjson::dom::object object;
  if (json.empty() || parser.parse(json.data(), json.size()).get(root) != simdjson::SUCCESS ||
      root.get(object) != simdjson::SUCCESS)
    return std::unexpected("it contains no JSON object");
  if (repeats_a_name(root)) return std::unexpected("a JSON object in it has the same name twice");
  Claims claims;
  for (const auto [name, value] : object) claims.values_[std::string(name)] = read_claim(value);
  return claims;
}

const Claim* Claims::find(std::string_view name) const {
  const auto at = values_.find(name);
  return at == values_.end() || at->second.is_null ? nullptr : &at->second;
}

bool Claims::is_null(std::string_view name) const { return values_.contains(name) && find(name) == nullptr; }

bool Claims::allows_text(std::string_view name) const { return find(name) == nullptr || text(name).has_value(); }

bool Claims::allows_list(std::string_view name) const {
  const Claim* claim = find(name);
  return claim == nullptr || (claim->list && !claim->has_other_items);
}

std::optional<std::string> Claims::text(std::string_view name) const {
  const Claim* claim = find(name);
  return claim == nullptr ? std::nullopt : claim->text;
}

std::optional<double> Claims::number(std::string_view name) const {
  const Claim* claim = find(name);
  return claim == nullptr ? std::nullopt : claim->number;
}

std::vector<std::string> Claims::list(std::string_view name) const {
  const Claim* claim = find(name);
  if (claim == nullptr) return {};
  if (claim->text) return {*claim->text};
  return claim->list.value_or(std::vector<std::string>{});
}

std::expected<JsonWebToken, std::string> parse_json_web_token(std::string_view text) {
  const auto refuse = [](std::string reason) { return std::unexpected("the token is malformed: " + reason); };
  std::array<std::string_view, 3> parts;
  if (std::ranges::count(text, '.') != 2) return refuse("it does not have three parts");
  const auto first = text.find('.'), last = text.rfind('.');
  parts = {text.substr(0, first), text.substr(first + 1, last - first - 1), text.substr(last + 1)};
  std::array<Buffer, 3> decoded;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    auto bytes = from_base64url(parts[i]);
    if (!bytes) return refuse("a part is not valid base64");
    decoded[i] = std::move(*bytes);
  }
  auto header = Claims::parse(as_text(decoded[0]));
  auto claims = Claims::parse(as_text(decoded[1]));
  if (!header) return refuse(header.error());
  if (!claims) return refuse(claims.error());
  return JsonWebToken{std::move(*header), std::move(*claims), std::string(text.substr(0, last)), std::move(decoded[2])};
}

std::string to_base64url(Bytes bytes) {
  std::string text = to_base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  text.erase(std::min(text.find('='), text.size()));
  return text;
}

std::optional<Buffer> from_base64url(std::string_view text) {
  std::string plain(text);
  std::erase_if(plain, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  while (plain.ends_with('=')) plain.pop_back();
  if (plain.size() % 4 == 1 || plain.contains('=')) return std::nullopt;
  std::ranges::replace(plain, '-', '+');
  std::ranges::replace(plain, '_', '/');
  plain.append((4 - plain.size() % 4) % 4, '=');
  return from_base64(plain);
}

}  // namespace hayward::net::sasl
