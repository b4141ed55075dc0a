#include "tools/commands/format/scram.h"

#include <map>
#include <optional>

#include "engine/base/base64.h"
#include "engine/base/hmac.h"
#include "engine/base/secret_parts.h"
#include "net/sasl/scram_messages.h"
#include "schemas/runtime/utf8.h"
#include "tools/lib/base/stop.h"
#include "tools/server/config/text.h"

namespace hayward::tools {
namespace {

constexpr std::int64_t min_iterations = 4096;
constexpr std::int64_t max_iterations = 16384;
constexpr std::size_t salt_bytes = 32;

using Components = std::map<std::string, std::string>;

// A password with a comma falls into several items, so `found` must not quote any item.
Stop fault(std::string_view expected, std::string_view found) {
  return {exit_usage, "--add-scram: expected {}, found \"{}\"", expected, found};
}

Components parse_components(std::string_view list) {
  Components components;
  for (const auto& item : config::split_list(list)) {
    const auto equals = item.find('=');
    if (equals == std::string::npos) throw fault("name=value in the brackets", hidden_text);
    std::string value = item.substr(equals + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
    components[item.substr(0, equals)] = value;
  }
  return components;
}

std::optional<std::string> take(Components& components, const std::string& key) {
  auto node = components.extract(key);
  return node.empty() ? std::nullopt : std::optional(std::move(node.mapped()));
}

Buffer decode_base64(const std::string& key, const std::string& text) {
  auto bytes = from_base64(text);
  if (text.empty() || !bytes) throw fault("base64 after " + key + "=", text.empty() ? "" : hidden_text);
  return std::move(*bytes);
}

void derive_keys(ScramCredential& c, Hash hash, const Buffer& salted) {
  c.stored_key = hash_of(hash, net::sasl::client_key(hash, salted));
  c.server_key = hmac_of(hash, salted, as_bytes("Server Key"));
}

// Reads name, iterations and salt. The password is handled by make_credential().
void read_components(Components& components, ScramCredential& c) {
  const auto name = take(components, "name");
  if (!name || name->empty()) throw fault("name=USER in the brackets", "none");
  c.name = *name;
  if (const auto iterations = take(components, "iterations")) {
    const auto parsed = config::parse_integer(*iterations);
    if (!parsed || *parsed < min_iterations || *parsed > max_iterations)
      throw fault("iterations from 4096 to 16384", parsed ? std::string_view(*iterations) : hidden_text);
    c.iterations = static_cast<std::int32_t>(*parsed);
  }
  if (const auto salt = take(components, "salt")) c.salt = decode_base64("salt", *salt);
}

ScramCredential make_credential(Hash hash, Components components) {
  ScramCredential c;
  c.mechanism = net::sasl::scram_number(hash);
  read_components(components, c);
  const auto password = take(components, "password");
  const auto salted = take(components, "saltedpassword");
  if (!components.empty()) throw fault("name, password, saltedpassword, salt, iterations", hidden_text);
  if (!password && !salted) throw fault("password=... or saltedpassword=...", "neither");
  if (!password && c.salt.empty()) throw fault("salt=... together with saltedpassword", "none");
  if (c.salt.empty()) c.salt = net::sasl::random_bytes(salt_bytes);
  derive_keys(c, hash,
              password ? net::sasl::salted_password(hash, *password, c.salt, c.iterations)
                       : decode_base64("saltedpassword", *salted));
  return c;
}

}  // namespace

ScramCredential parse_scram(std::string_view argument) {
  Arena arena;
  argument = decode_utf8(argument, arena);  // replaces invalid bytes: a terminal may send Latin-1
  constexpr std::string_view form = "SCRAM-SHA-256=[...] or SCRAM-SHA-512=[...]";
  argument = config::trim(argument);
  const auto equals = argument.find('=');
  const std::string_view mechanism = argument.substr(0, equals);
  std::string_view list = equals == std::string_view::npos ? "" : argument.substr(equals + 1);
  if ((mechanism != "SCRAM-SHA-256" && mechanism != "SCRAM-SHA-512") || !list.starts_with('[') || !list.ends_with(']'))
    throw fault(
        form, std::string(
                  mechanism.substr(0, mechanism.starts_with("SCRAM") ? mechanism.find_first_not_of("SCRAMH-_1256") : 0))
                  .append(hidden_text));
  auto components = parse_components(list.substr(1, list.size() - 2));
  return make_credential(mechanism == "SCRAM-SHA-256" ? Hash::sha256 : Hash::sha512, std::move(components));
}

}  // namespace hayward::tools
