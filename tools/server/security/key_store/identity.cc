#include "tools/server/security/key_store/identity.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "engine/base/counted.h"
#include "engine/base/unicode.h"
#include "net/tls/current_revocations.h"
#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"
#include "tools/server/security/key_store/fips_mode.h"
#include "tools/server/security/key_store/jks.h"
#include "tools/server/security/key_store/pem.h"
#include "tools/server/security/key_store/pkcs12.h"
#include "tools/server/security/key_store/revocation_lists.h"

namespace hayward::key_store {
namespace {

std::optional<std::string> text_of(const std::optional<config::Secret>& secret) {
  return secret ? std::optional(secret->reveal()) : std::nullopt;
}

Result unreadable(const std::string& location, const std::string& store, const char* key_for_text,
                  tools::ReadError error) {
  if (!location.contains("-----BEGIN"))
    return std::unexpected("the file cannot be read" + (error.is_missing() ? "" : ": " + error.reason()));
  return std::unexpected("expected a path in " + store + ".location, found a PEM text, which belongs in " + store +
                         key_for_text);
}

// The content of the file decides whether it is read as JKS or as PKCS12. The type in the settings does not matter.
Result read_binary(const std::string& file, const Passwords& passwords) {
  const Bytes bytes = std::as_bytes(std::span(file));
  return is_jks(bytes) ? read_jks(bytes, passwords) : read_pkcs12(bytes, passwords);
}

Result load_key_store(const config::KeyStoreSettings& settings) {
  if (settings.key) {
    return read_pem_key(settings.key->reveal(), settings.certificate_chain->reveal(), text_of(settings.key_password));
  }
  const auto file = tools::read_file(*settings.location);
  if (!file) return unreadable(*settings.location, "ssl.keystore", ".key", file.error());
  if (settings.type == "PEM") return read_pem_key(*file, *file, text_of(settings.key_password));
  return read_binary(*file, {text_of(settings.password), text_of(settings.key_password)});
}

Result load_trust_store(const config::TrustStoreSettings& settings) {
  if (settings.certificates) return read_pem_certificates(settings.certificates->reveal());
  const auto file = tools::read_file(*settings.location);
  if (!file) return unreadable(*settings.location, "ssl.truststore", ".certificates", file.error());
  if (settings.type == "PEM") return read_pem_certificates(*file);
  return read_binary(*file, {text_of(settings.password), std::nullopt, false});
}

// Java's default key manager takes the first fitting key in a hash table of the aliases. The same order gives this node
// the same user name.
void sort_like_java(std::vector<const net::tls::KeyEntry*>& keys) {
  std::uint32_t buckets = 16;
  while (keys.size() > std::size_t{buckets} / 4 * 3) buckets *= 2;
  std::multimap<std::uint32_t, const net::tls::KeyEntry*> table;
  for (const net::tls::KeyEntry* entry : keys) {
    std::uint32_t hash = 0;
    for (const char32_t character : to_characters(config::lower(entry->alias))) hash = hash * 31 + character;
    table.emplace((hash ^ (hash >> 16)) % buckets, entry);
  }
  std::ranges::transform(table, keys.begin(), [](const auto& slot) { return slot.second; });
}

std::string failure(const std::optional<std::string>& location, const std::string& type, const std::string& reason) {
  return "Failed to load SSL keystore " + location.value_or("(inline)") + " of type " + type + ": " + reason;
}

void add_store_notes(const StoreContent& content, const std::string& store, const std::optional<std::string>& location,
                     const config::TlsSettings& settings, net::tls::Identity& identity) {
  constexpr std::size_t most_notes = 10;
  const std::string prefix = store + " " + location.value_or("(inline)") + ": ";
  std::size_t count = 0;
  for (const std::string& note : content.notes) {
    // One file can be both the store and the file of the lists.
    if (location && location == settings.revocation_lists && note.ends_with(misplaced_list)) continue;
    if (++count <= most_notes) identity.notes.push_back(prefix + note);
  }
  if (count > most_notes)
    identity.notes.push_back(prefix + counted(count - most_notes, "more part is", "more parts are") + " ignored");
}

}  // namespace

std::expected<net::tls::Identity, std::string> load_stores(const config::TlsSettings& settings) {
  if (fips_mode() == FipsMode::unusable) return std::unexpected(fips_mode_text());
  net::tls::Identity identity;
  if (settings.key_store) {
    Result content = load_key_store(*settings.key_store);
    if (!content)
      return std::unexpected(failure(settings.key_store->location, settings.key_store->type, content.error()));
    add_store_notes(*content, "the key store", settings.key_store->location, settings, identity);
    auto keys = content->entries();
    if (!settings.pkix_key_manager) sort_like_java(keys);
    for (const net::tls::KeyEntry* entry : keys) identity.add(entry->copy());
  }
  config::TrustStoreSettings trust = settings.trust_store;
  if (!trust.location && !trust.certificates) {
    // Like Java, use the trust store that the option -Djavax.net.ssl.trustStore names, or else the public authorities.
    trust.location = config::find_java_property("javax.net.ssl.trustStore");
    if (trust.location->empty()) {
      identity.trust_public_authorities = true;
      return identity;
    }
    // The setting ssl.truststore.type does not describe this file.
    if (!tools::read_file(*trust.location).value_or("").contains("-----BEGIN")) trust.type = "JKS";
    const std::string password = config::find_java_property("javax.net.ssl.trustStorePassword");
    if (!password.empty()) trust.password = config::Secret(password);
  }
  Result content = load_trust_store(trust);
  if (!content) return std::unexpected(failure(trust.location, trust.type, content.error()));
  add_store_notes(*content, "the trust store", trust.location, settings, identity);
  identity.trusted = std::move(content->trusted);
  return identity;
}

std::expected<net::tls::Identity, std::string> load_identity(const config::TlsSettings& settings) {
  auto identity = load_stores(settings);
  if (!identity || !settings.revocation_lists) return identity;
  auto file = read_revocation_lists(*settings.revocation_lists);
  if (!file) return std::unexpected(file.error());
  identity->notes.insert(identity->notes.end(), file->notes.begin(), file->notes.end());
  identity->revocations = std::make_shared<net::tls::CurrentRevocations>(
      std::make_shared<net::tls::Revocations>(std::move(file->lists), file->certificates, *identity));
  return identity;
}

}  // namespace hayward::key_store
