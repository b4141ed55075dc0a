#include "tools/server/security/key_store/revocation_lists.h"

#include <openssl/pem.h>

#include <array>
#include <ctime>
#include <string_view>

#include "tools/server/process/read_file.h"
#include "tools/server/security/key_store/certificate_info.h"

namespace hayward::key_store {
namespace {

constexpr std::size_t most_list_bytes = std::size_t{256} << 20;

std::int64_t seconds_of(const ASN1_TIME* time) {
  tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

}  // namespace

std::expected<RevocationLists, std::string> read_revocation_lists(const std::string& path) {
  const auto found = [&](const std::string& what) {
    net::tls::forget_errors();
    return std::unexpected("hayward.ssl.crl.location: expected revocation lists (PEM or DER) in " + path + ", found " +
                           what);
  };
  const auto file = tools::read_file(path, most_list_bytes);
  if (!file) return found("no readable file of at most 256 MiB");
  const net::tls::BioPtr input(BIO_new_mem_buf(file->data(), static_cast<int>(file->size())));
  if (input == nullptr) return net::tls::refused_option(path);
  const auto rest = [&] { return std::string_view(*file).substr(file->size() - BIO_ctrl_pending(input.get())); };
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const bool is_pem = file->contains("-----BEGIN ");
  RevocationLists lists;
  while (is_pem ? rest().contains("-----BEGIN X509 CRL") : !rest().empty()) {
    X509_CRL* list = is_pem ? PEM_read_bio_X509_CRL(input.get(), nullptr, no_password, nullptr)
                            : d2i_X509_CRL_bio(input.get(), nullptr);
    if (list == nullptr) return found("that list " + std::to_string(lists.size() + 1) + " is damaged");
    lists.emplace_back(list, X509_CRL_free);
    if (X509_CRL_get_ext_by_NID(list, NID_delta_crl, -1) >= 0) return found("a delta list; use only complete lists");
    // Otherwise the first handshake would sort the list while another thread searches it.
    if (auto* revoked = X509_CRL_get_REVOKED(list)) sk_X509_REVOKED_sort(revoked);
  }
  if (lists.empty()) return found("none");
  return lists;
}

std::vector<std::string> revocation_list_warnings(const RevocationLists& lists, std::int64_t now_s) {
  std::vector<std::string> warnings;
  for (const auto& list : lists) {
    const ASN1_TIME* next_update = X509_CRL_get0_nextUpdate(list.get());
    if (next_update == nullptr) continue;
    const std::int64_t end_s = seconds_of(next_update);
    if (now_s < end_s - (end_s - seconds_of(X509_CRL_get0_lastUpdate(list.get()))) / 10) continue;
    std::array<char, 256> issuer{};
    X509_NAME_oneline(X509_CRL_get_issuer(list.get()), issuer.data(), static_cast<int>(issuer.size()));
    warnings.push_back("the revocation list of " + std::string(issuer.data()) + " " + expiry_text(end_s, now_s) +
                       ". Without a current list, all certificates of this authority are refused. Renew the file of "
                       "hayward.ssl.crl.location");
  }
  return warnings;
}

}  // namespace hayward::key_store
