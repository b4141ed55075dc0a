#include "tools/server/security/key_store/pem.h"

#include <openssl/pkcs12.h>

#include <algorithm>
#include <string>
#include <utility>

#include "tools/server/security/key_store/file_parts.h"
#include "tools/server/security/key_store/store_algorithms.h"

namespace hayward::key_store {
namespace {

using FileParts = std::vector<FilePart>;

bool is_read_by_kafka(const FilePart& part, std::string_view name) {
  return part.form == FilePart::Form::pem && part.label.contains(name);
}

bool is_unreadable(const FilePart& part) {
  return part.form == FilePart::Form::damaged || part.form == FilePart::Form::utf16;
}

// OpenSSL can append to a certificate for which purposes it must not be trusted.
bool has_rejected_purposes(const FilePart& part) {
  const auto* at = reinterpret_cast<const unsigned char*>(part.content.data());
  const net::tls::CertificatePtr certificate(d2i_X509_AUX(nullptr, &at, static_cast<long>(part.content.size())));
  return certificate != nullptr && sk_ASN1_OBJECT_num(X509_get0_reject_objects(certificate.get())) > 0;
}

// What to say about a part from which no certificate is taken; "" if nothing is lost.
std::string why_ignored(const FilePart& part) {
  if (part.form == FilePart::Form::damaged) return "it is damaged or of an unknown kind. Repair or remove it";
  if (part.form == FilePart::Form::utf16) return std::string("it ") + save_as_utf8;
  if (part.label.ends_with("KEY") || part.label.ends_with("PARAMETERS")) return "";
  if (part.certificates.empty()) return part.lists.empty() ? "it is not a certificate. Remove it" : "";
  if (part.form == FilePart::Form::shared_line)
    return "Kafka reads only the last block of a line. Put a line break (\\n in a setting) after each block";
  return "Kafka ignores it too. Save each certificate as a block CERTIFICATE";
}

// A certificate that Kafka ignores must not become trusted by the switch. But if Kafka finds no certificate, it does
// not start, and then those in other forms count.
std::expected<std::vector<net::tls::CertificatePtr>, std::string> read_certificates(FileParts parts,
                                                                                    std::vector<std::string>& notes) {
  const auto is_usual = [](const FilePart& part) { return is_read_by_kafka(part, "CERTIFICATE"); };
  const bool reads_all_forms = std::ranges::none_of(parts, is_usual) && std::ranges::none_of(parts, is_unreadable);
  std::vector<net::tls::CertificatePtr> certificates;
  for (FilePart& part : parts) {
    if (!part.lists.empty()) notes.push_back(describe(part) + std::string(misplaced_list));
    if (is_usual(part)) {
      if (part.certificates.empty())
        return std::unexpected("a certificate in the PEM text is damaged: " + describe(part));
      certificates.push_back(std::move(part.certificates.front()));
      const bool has_more = part.label == "TRUSTED CERTIFICATE" ? has_rejected_purposes(part) : part.has_unknown_bytes;
      if (has_more || part.certificates.size() > 1) {
        notes.push_back(describe(part) + " has more data or rejected purposes after its certificate. They are " +
                        "ignored, as in Kafka. Keep only one plain certificate in each block");
      }
    } else if (reads_all_forms && !part.certificates.empty()) {
      for (auto& certificate : part.certificates) certificates.push_back(std::move(certificate));
    } else if (const std::string reason = why_ignored(part); !reason.empty()) {
      notes.push_back(describe(part) + " is ignored, because " + reason);
    }
  }
  if (certificates.empty())
    return std::unexpected("No matching CERTIFICATE entries in PEM file" + (notes.empty() ? "" : ": " + notes.front()));
  if (reads_all_forms) {
    notes.emplace_back(
        "Kafka could not read this store. Before you add to it or go back to Java, save each certificate as a block "
        "CERTIFICATE");
  }
  return certificates;
}

net::tls::KeyPtr decode_key(const FilePart& block, const std::optional<std::string>& password) {
  const auto* at = reinterpret_cast<const unsigned char*>(block.content.data());
  const auto size = static_cast<long>(block.content.size());
  if (!password) return net::tls::KeyPtr(d2i_AutoPrivateKey(nullptr, &at, size));
  const std::unique_ptr<X509_SIG, net::tls::Free<X509_SIG_free>> encrypted(d2i_X509_SIG(nullptr, &at, size));
  if (encrypted == nullptr) return nullptr;
  // Java 17 reads only keys with an old encryption, so such keys are in use.
  const std::unique_ptr<PKCS8_PRIV_KEY_INFO, net::tls::Free<PKCS8_PRIV_KEY_INFO_free>> info(with_store_algorithms(
      [&] { return PKCS8_decrypt(encrypted.get(), password->data(), static_cast<int>(password->size())); }));
  return net::tls::KeyPtr(info == nullptr ? nullptr : EVP_PKCS82PKEY(info.get()));
}

}  // namespace

Result read_pem_certificates(std::string_view text) {
  StoreContent content;
  auto certificates = read_certificates(split_file(text), content.notes);
  if (!certificates) return std::unexpected(certificates.error());
  content.trusted = std::move(*certificates);
  return content;
}

Result read_pem_key(std::string_view key, std::string_view chain, const std::optional<std::string>& key_password) {
  const FileParts parts = split_file(key);
  const bool has_usual_key =
      std::ranges::any_of(parts, [](const auto& part) { return is_read_by_kafka(part, "PRIVATE KEY"); });
  const bool has_utf16 = std::ranges::count(parts, FilePart::Form::utf16, &FilePart::form) > 0;
  StoreContent content;
  std::vector<const FilePart*> keys;
  for (const FilePart& part : parts) {
    const bool is_key = part.label.contains("PRIVATE KEY") && !is_unreadable(part);
    if (is_key && (part.form == FilePart::Form::pem || !has_usual_key)) keys.push_back(&part);
    else if (is_key || (is_unreadable(part) && key != chain))
      content.notes.push_back(describe(part) + " beside the private key is ignored, as in Kafka. Remove it");
  }
  const std::string no_key = "No matching PRIVATE KEY entries in PEM file";
  if (keys.empty()) return std::unexpected(has_utf16 ? no_key + ": it " + save_as_utf8 : no_key);
  if (keys.size() > 1)
    return std::unexpected("Expected one PRIVATE KEY entry, but found " + std::to_string(keys.size()));
  content.key = decode_key(*keys.front(), key_password);
  if (content.key == nullptr) return std::unexpected("Private key could not be loaded");
  auto certificates = read_certificates(split_file(chain), content.notes);
  if (!certificates) return std::unexpected(certificates.error());
  content.chain = std::move(*certificates);
  return content;
}

}  // namespace hayward::key_store
