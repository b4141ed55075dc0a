#include "tools/server/security/key_store/pkcs12.h"

#include <openssl/objects.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <map>
#include <utility>

#include "net/tls/subject_name.h"
#include "tools/server/security/key_store/store_algorithms.h"

namespace hayward::key_store {
namespace {

using net::tls::CertificatePtr;
using net::tls::Free;

void free_parts(STACK_OF(PKCS7) * parts) { sk_PKCS7_pop_free(parts, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }

using Pkcs12Ptr = std::unique_ptr<PKCS12, Free<PKCS12_free>>;
using PartsPtr = std::unique_ptr<STACK_OF(PKCS7), Free<free_parts>>;
using BagsPtr = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), Free<free_bags>>;

struct Password {
  const char* text;
  int size;
};

Password password_of(const std::optional<std::string>& password) {
  return password ? Password{password->data(), static_cast<int>(password->size())} : Password{nullptr, 0};
}

bool is_marked_as_trusted(const PKCS12_SAFEBAG* bag) {
  static const ASN1_OBJECT* mark = OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1);
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark, -1) >= 0;
}

// A key and its certificate have the same id. It is empty if the file has no ids.
std::string key_id_of(const PKCS12_SAFEBAG* bag) {
  const ASN1_TYPE* id = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);
  if (id == nullptr || id->type != V_ASN1_OCTET_STRING || ASN1_STRING_length(id->value.octet_string) == 0) return "";
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(id->value.octet_string)),
          static_cast<std::size_t>(ASN1_STRING_length(id->value.octet_string))};
}

std::string alias_of(PKCS12_SAFEBAG* bag) {
  char* name = PKCS12_get_friendlyname(bag);
  std::string alias = name == nullptr ? "" : name;
  OPENSSL_free(name);
  return alias;
}

struct FoundKey {
  net::tls::KeyPtr key;  // null: it was not decrypted
  std::string id;
  std::string alias;
};

struct Found {
  std::vector<FoundKey> keys;
  std::vector<CertificatePtr> certificates;
  std::map<std::string, X509*> by_key_id;
  // Java's ids are times in milliseconds, so two keys can have the same one. Then the alias decides.
  std::map<std::pair<std::string, std::string>, X509*> by_id_and_alias;
  std::vector<CertificatePtr> trusted;
  std::vector<std::string> notes;
};

net::tls::KeyPtr key_of(const PKCS12_SAFEBAG* bag, const Passwords& passwords) {
  if (!passwords.store) return nullptr;
  if (PKCS12_SAFEBAG_get_nid(bag) == NID_keyBag)
    return net::tls::KeyPtr(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag)));
  const Password password = password_of(passwords.key ? passwords.key : passwords.store);
  const std::unique_ptr<PKCS8_PRIV_KEY_INFO, Free<PKCS8_PRIV_KEY_INFO_free>> info(
      with_store_algorithms([&] { return PKCS12_decrypt_skey(bag, password.text, password.size); }));
  return net::tls::KeyPtr(info == nullptr ? nullptr : EVP_PKCS82PKEY(info.get()));
}

void add_bag(PKCS12_SAFEBAG* bag, const Passwords& passwords, Found& found) {
  const int type = PKCS12_SAFEBAG_get_nid(bag);
  const std::string id = key_id_of(bag);
  if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag)
    return found.keys.push_back({key_of(bag, passwords), id, alias_of(bag)});
  if (type == NID_crlBag) return found.notes.push_back("an entry" + std::string(misplaced_list));
  CertificatePtr certificate(type == NID_certBag ? PKCS12_SAFEBAG_get1_cert(bag) : nullptr);
  if (certificate == nullptr) {
    return found.notes.push_back("the entry \"" + alias_of(bag) +
                                 "\" is ignored, because it is neither a private key nor a certificate. Remove it");
  }
  if (is_marked_as_trusted(bag)) found.trusted.push_back(net::tls::share(certificate.get()));
  if (!id.empty()) found.by_key_id.emplace(id, certificate.get());
  if (!id.empty()) found.by_id_and_alias.emplace(std::pair(id, alias_of(bag)), certificate.get());
  found.certificates.push_back(std::move(certificate));
}

// The certificate that the file names for the key, or nullptr.
X509* certificate_of(const FoundKey& key, const Found& found) {
  const auto exact = found.by_id_and_alias.find({key.id, key.alias});
  if (exact != found.by_id_and_alias.end()) return exact->second;
  const auto at = found.by_key_id.find(key.id);
  return at == found.by_key_id.end() ? nullptr : at->second;
}

// Returns the certificate of the key, then that of its issuer, then that of the issuer's issuer, and so on.
std::vector<CertificatePtr> chain_of(const FoundKey& key, const Found& found) {
  std::vector<CertificatePtr> chain;
  const auto add_first = [&](auto&& matches) {
    const auto at = std::ranges::find_if(found.certificates, matches);
    if (at == found.certificates.end()) return false;
    chain.push_back(net::tls::share(at->get()));
    return true;
  };
  const auto has_key = [&](const X509* c) {
    return key.key != nullptr && X509_check_private_key(c, key.key.get()) == 1;
  };
  X509* own = certificate_of(key, found);
  if (own != nullptr && (key.key == nullptr || has_key(own))) chain.push_back(net::tls::share(own));
  else if (!add_first([&](const CertificatePtr& c) { return has_key(c.get()); })) return chain;
  while (chain.size() <= found.certificates.size()) {
    X509* last = chain.back().get();
    if (X509_NAME_cmp(X509_get_issuer_name(last), X509_get_subject_name(last)) == 0) break;
    if (!add_first([last](const CertificatePtr& c) { return X509_check_issued(c.get(), last) == X509_V_OK; })) break;
  }
  return chain;
}

// In a trust store, only trusted certificates have an effect. In a key store, those in the chain of a key have one too.
void note_unused_certificates(const Found& found, const Passwords& passwords, StoreContent& content) {
  for (const CertificatePtr& certificate : found.certificates) {
    const auto is_in = [&](const std::vector<CertificatePtr>& used) {
      return std::ranges::any_of(used, [&](const auto& each) { return X509_cmp(each.get(), certificate.get()) == 0; });
    };
    const auto is_in_chain = [&](const net::tls::KeyEntry* entry) { return is_in(entry->chain); };
    if (is_in(content.trusted) || (passwords.reads_keys && std::ranges::any_of(content.entries(), is_in_chain)))
      continue;
    content.notes.push_back(
        "the certificate " + net::tls::subject_name(certificate.get()) + " is ignored, as in Java, " +
        (passwords.reads_keys ? "because it is not in the chain of a key. Remove it"
                              : "because it is not marked as trusted. If it is a root that peers need, add it with "
                                "`keytool -importcert`"));
  }
}

bool has_right_password(PKCS12* store, const Password& password) {
  const StoreAlgorithms algorithms;
  // An empty password can be encoded in two ways, so try both.
  return (password.size == 0 && PKCS12_verify_mac(store, nullptr, 0) == 1) ||
         PKCS12_verify_mac(store, password.text, password.size) == 1;
}

}  // namespace

Result read_pkcs12(Bytes file, const Passwords& passwords) {
  const auto* at = reinterpret_cast<const unsigned char*>(file.data());
  const Pkcs12Ptr store(d2i_PKCS12(nullptr, &at, static_cast<long>(file.size())));
  if (store == nullptr) return std::unexpected("Invalid keystore format");
  const Password password = password_of(passwords.store);
  if (passwords.store && PKCS12_mac_present(store.get()) != 0 && !has_right_password(store.get(), password))
    return std::unexpected(wrong_password);
  const PartsPtr parts(PKCS12_unpack_authsafes(store.get()));
  if (parts == nullptr) return std::unexpected("Invalid keystore format");
  Found found;
  if (const auto rest = reinterpret_cast<const unsigned char*>(file.data()) + file.size() - at; rest > 0)
    found.notes.push_back(std::to_string(rest) + std::string(bytes_after_store));
  for (int i = 0; i < sk_PKCS7_num(parts.get()); ++i) {
    PKCS7* part = sk_PKCS7_value(parts.get(), i);
    const bool is_encrypted = OBJ_obj2nid(part->type) == NID_pkcs7_encrypted;
    if (is_encrypted && !passwords.store) {
      found.notes.emplace_back("an encrypted part is ignored, as in Java. Set ssl.truststore.password");
      continue;
    }
    const BagsPtr bags(with_store_algorithms([&] {
      return is_encrypted ? PKCS12_unpack_p7encdata(part, password.text, password.size) : PKCS12_unpack_p7data(part);
    }));
    if (bags == nullptr) return std::unexpected(wrong_password);
    for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k) {
      add_bag(sk_PKCS12_SAFEBAG_value(bags.get(), k), passwords, found);
    }
  }
  StoreContent content;
  const auto is_locked = [](const FoundKey& key) { return key.key == nullptr; };
  if (passwords.reads_keys && passwords.store && !found.keys.empty() && std::ranges::all_of(found.keys, is_locked))
    return std::unexpected("Get Key failed");
  for (FoundKey& key : found.keys) {
    std::vector<CertificatePtr> chain = chain_of(key, found);
    if (passwords.reads_keys && is_locked(key)) found.notes.push_back(locked_key_note(key.alias));
    else if (passwords.reads_keys && chain.empty())
      found.notes.push_back("the key \"" + key.alias + "\" is ignored, because it has no certificate. Add that");
    if (chain.empty()) continue;
    found.trusted.push_back(net::tls::share(chain.front().get()));  // Java also trusts the certificate of a private key
    if (!is_locked(key)) content.add({std::move(key.key), std::move(chain), std::move(key.alias)});
  }
  content.trusted = std::move(found.trusted);
  content.notes = std::move(found.notes);
  note_unused_certificates(found, passwords, content);
  return content;
}

}  // namespace hayward::key_store
