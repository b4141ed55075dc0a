// The certificates of a listener or of our own connections, read from key stores: who we are, and whom we trust.
// Owner: the TlsContext that is made from it. Any shard may read it.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/tls/openssl.h"

namespace hayward::net::tls {

class CurrentRevocations;

struct KeyEntry {
  KeyPtr key;                         // null: a server refuses every handshake, a client has no certificate
  std::vector<CertificatePtr> chain;  // our own certificate first, then the authorities that signed it
  std::string alias;                  // the name of the entry in its key store

  KeyEntry copy() const { return {KeyPtr(EVP_PKEY_up_ref(key.get()) == 1 ? key.get() : nullptr), share(chain), alias}; }
};

// The keys of a store. Most stores have only the first one.
struct KeyEntries : KeyEntry {
  std::vector<KeyEntry> more_keys;

  void add(KeyEntry entry) {
    if (key == nullptr) static_cast<KeyEntry&>(*this) = std::move(entry);
    else more_keys.push_back(std::move(entry));
  }
  std::vector<const KeyEntry*> entries() const {
    std::vector<const KeyEntry*> all;
    if (key != nullptr) all.push_back(this);
    for (const KeyEntry& entry : more_keys) all.push_back(&entry);
    return all;
  }
};

struct Identity : KeyEntries {
  std::vector<CertificatePtr> trusted;
  std::shared_ptr<CurrentRevocations> revocations;  // null: no certificate is checked against revocation lists
  bool trust_public_authorities = false;            // true if no trust store is configured; Java does the same
  std::vector<std::string> notes;                   // for the operator: what the files contain, but is not used
};

}  // namespace hayward::net::tls
