// See lifetimes.h.
#include "tools/server/security/key_store/lifetimes.h"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "net/tls/subject_name.h"
#include "tools/server/process/printable.h"

namespace hayward::key_store {
namespace {

constexpr std::size_t longest_name_bytes = 255;
constexpr std::int64_t no_end_s = std::numeric_limits<std::int64_t>::max();

std::string label_text(std::string_view name) {
  return std::string(utf8_prefix(tools::printable(name), longest_name_bytes));
}

Lifetime lifetime_of(const X509* certificate, std::string_view role) {
  return {role, label_text(net::tls::subject_name(certificate)), net::tls::seconds_of(X509_get0_notBefore(certificate)),
          net::tls::seconds_of(X509_get0_notAfter(certificate))};
}

// An authority can have several certificates for one key, for example one that an older root has signed.
bool ends_chain(X509* certificate, const net::tls::Identity& identity) {
  const auto is_same_authority = [&](const net::tls::CertificatePtr& trusted) {
    return X509_subject_name_cmp(trusted.get(), certificate) == 0 &&
           EVP_PKEY_eq(X509_get0_pubkey(trusted.get()), X509_get0_pubkey(certificate)) == 1;
  };
  return X509_self_signed(certificate, 0) == 1 || std::ranges::any_of(identity.trusted, is_same_authority);
}

// A handshake passes over an expired key if there is another one.
bool is_replaced(const net::tls::KeyEntry& entry, const net::tls::Identity& identity) {
  const X509* own = entry.chain.front().get();
  return std::ranges::any_of(identity.entries(), [&](const net::tls::KeyEntry* other) {
    const X509* rival = other->chain.front().get();
    return X509_subject_name_cmp(rival, own) == 0 &&
           ASN1_TIME_compare(X509_get0_notAfter(rival), X509_get0_notAfter(own)) > 0;
  });
}

// Keeps the first of each name, and the first few of each role.
std::vector<Lifetime> first_of_each(std::vector<Lifetime> sorted) {
  std::vector<Lifetime> kept;
  std::map<std::string_view, std::set<std::string>> names;
  for (Lifetime& each : sorted) {
    std::set<std::string>& of_role = names[each.role];
    if (of_role.size() < most_lifetimes_of_a_role && of_role.insert(each.name).second) kept.push_back(std::move(each));
  }
  return kept;
}

}  // namespace

std::vector<Lifetime> certificate_lifetimes(const net::tls::Identity& identity) {
  std::vector<Lifetime> found;
  std::map<std::string, Lifetime> trusted;  // a renewed authority counts with its last certificate
  const auto add_trusted = [&](const X509* certificate) {
    const Lifetime lifetime = lifetime_of(certificate, "trusted");
    Lifetime& last = trusted.try_emplace(lifetime.name, lifetime).first->second;
    if (last.end_s < lifetime.end_s) last = lifetime;
  };
  for (const auto& certificate : identity.trusted) add_trusted(certificate.get());
  std::set<std::string> own_issuers;
  for (const net::tls::KeyEntry* entry : identity.entries()) {
    if (is_replaced(*entry, identity)) continue;
    bool has_ended = false;
    for (const auto& certificate : entry->chain) {
      const bool is_own = certificate == entry->chain.front();
      has_ended = has_ended || (!is_own && ends_chain(certificate.get(), identity));
      if (has_ended) add_trusted(certificate.get());
      else found.push_back(lifetime_of(certificate.get(), is_own ? "own" : "intermediate"));
      for (const auto& issuer : identity.trusted) {
        if (X509_NAME_cmp(X509_get_subject_name(issuer.get()), X509_get_issuer_name(certificate.get())) == 0)
          own_issuers.insert(lifetime_of(issuer.get(), "trusted").name);
      }
    }
  }
  for (auto& [name, lifetime] : trusted) found.push_back(std::move(lifetime));
  std::ranges::sort(found, {}, [&](const Lifetime& each) {
    const bool is_unrelated = each.role == "trusted" && !own_issuers.contains(each.name);
    return std::tuple(is_unrelated, each.end_s, std::string_view(each.name));
  });
  net::tls::forget_errors();
  return first_of_each(std::move(found));
}

std::vector<Lifetime> list_lifetimes(const net::tls::Revocations& revocations, const net::tls::Identity& identity,
                                     std::int64_t now_s) {
  std::map<std::pair<std::string_view, std::string>, Lifetime> last_to_end;  // of each role and series
  for (const auto& list : revocations.lists()) {
    if (!list->is_complete() || list->is_early(now_s)) continue;
    const auto signer = list->known_signer();
    const bool is_trusted =
        signer != nullptr && (identity.trust_public_authorities || !revocations.chain_of(signer.get()).empty());
    std::array<char, longest_name_bytes + 1> issuer{};
    X509_NAME_oneline(list->issuer(), issuer.data(), static_cast<int>(issuer.size()));
    const Lifetime lifetime{is_trusted ? "trusted" : "unknown", label_text(issuer.data()), list->start_s(),
                            list->end_s().value_or(no_end_s)};
    Lifetime& last = last_to_end.try_emplace({lifetime.role, list->series()}, lifetime).first->second;
    if (last.end_s < lifetime.end_s) last = lifetime;
  }
  std::vector<Lifetime> found;
  for (auto& [series, lifetime] : last_to_end) {
    if (lifetime.end_s != no_end_s) found.push_back(std::move(lifetime));
  }
  // An authority can divide its certificates among several series. Then the first one to end counts.
  std::ranges::sort(found, {}, [](const Lifetime& each) { return std::pair(each.end_s, std::string_view(each.name)); });
  return first_of_each(std::move(found));
}

}  // namespace hayward::key_store
