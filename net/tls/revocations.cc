#include "net/tls/revocations.h"

#include <openssl/err.h>

#include <algorithm>
#include <span>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::net::tls {
namespace {

bool have_same_key(const X509* a, const X509* b) { return EVP_PKEY_eq(X509_get0_pubkey(a), X509_get0_pubkey(b)) == 1; }

bool has_issued(X509* issuer, X509* certificate) {
  return X509_check_issued(issuer, certificate) == X509_V_OK && X509_check_ca(issuer) != 0 &&
         X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
}

// True also if the certificate does not restrict its key.
bool may_sign_lists(X509* certificate) { return (X509_get_key_usage(certificate) & KU_CRL_SIGN) != 0; }

bool is_valid_at(const X509* certificate, std::int64_t now_s) {
  return seconds_of(X509_get0_notBefore(certificate)) <= now_s && now_s <= seconds_of(X509_get0_notAfter(certificate));
}

// Why a list with the right signature does not show that the certificate is good; X509_V_OK if it does.
int objection_to(const RevocationList& list, unsigned reasons, std::int64_t now_s) {
  if (!list.is_understood()) return X509_V_ERR_UNHANDLED_CRITICAL_CRL_EXTENSION;
  if (list.is_delta() || reasons == 0) return X509_V_ERR_DIFFERENT_CRL_SCOPE;
  if (list.is_early(now_s)) return X509_V_ERR_CRL_NOT_YET_VALID;
  return list.is_expired(now_s) ? X509_V_ERR_CRL_HAS_EXPIRED : X509_V_OK;
}

}  // namespace

struct Revocations::SignedList {
  const RevocationList* list = nullptr;
  X509* signer = nullptr;       // null: nobody who may speak for the certificate has signed the list
  bool is_signer_good = false;  // if not, the list can only revoke
  RevocationList::Entry entry = RevocationList::Entry::none;

  bool takes_back(const SignedList& older, std::int64_t now_s) const {
    using Entry = RevocationList::Entry;
    const bool says_good =
        list->is_delta() ? entry == Entry::released && older.entry == Entry::on_hold : entry == Entry::none;
    return says_good && is_signer_good && list->is_understood() && list->is_current(now_s) &&
           list->series() == older.list->series() && list->is_newer_than(*older.list) &&
           have_same_key(signer, older.signer);
  }
};

Revocations::Revocations(RevocationLists lists, const std::vector<CertificatePtr>& more_certificates,
                         const Identity& identity, std::size_t kept_lists)
    : lists_(std::move(lists)),
      kept_lists_(kept_lists),
      trusted_(share(identity.trusted)),
      known_(share(identity.trusted)) {
  HAYWARD_ASSERT(kept_lists_ <= lists_.size(), "the kept lists are among all lists");
  for (const CertificatePtr& certificate : more_certificates) known_.push_back(share(certificate.get()));
  for (const KeyEntry* entry : identity.entries())
    for (const CertificatePtr& certificate : entry->chain) known_.push_back(share(certificate.get()));
  for (const CertificatePtr& known : known_) {
    X509* certificate = known.get();
    // This asks every list, so that no handshake has to wait for the check of a signature.
    if (std::ranges::count_if(lists_, [&](const auto& list) { return list->is_signed_by(certificate); }) == 0) continue;
    if (!may_sign_lists(certificate)) continue;
    if (Chain chain = chain_of(certificate); !chain.empty()) signers_.push_back(std::move(chain));
  }
  forget_errors();
}

bool Revocations::is_trusted(const X509* certificate) const {
  return std::ranges::any_of(trusted_, [&](const auto& each) { return X509_cmp(each.get(), certificate) == 0; });
}

Revocations::Chain Revocations::chain_of(X509* certificate) const {
  Chain chain{certificate};
  while (!chain.empty() && !is_trusted(chain.back())) {
    const auto issuer = std::ranges::find_if(known_, [&](const CertificatePtr& each) {
      return std::ranges::count(chain, each.get()) == 0 && has_issued(each.get(), chain.back());
    });
    if (issuer == known_.end()) chain.clear();
    else chain.push_back(issuer->get());
  }
  forget_errors();
  return chain;
}

bool Revocations::lacks_signer(const RevocationList& list) const {
  if (list.known_signer() != nullptr) return false;
  return list.is_indirect() || std::ranges::any_of(known_, [&](const CertificatePtr& each) {
           return X509_NAME_cmp(X509_get_subject_name(each.get()), list.issuer()) == 0;
         });
}

int Revocations::check(const Chain& chain, std::int64_t now_s) const {
  ERR_set_mark();
  const int error = check(chain, now_s, true);
  ERR_pop_to_mark();  // otherwise SSL_get_error() would report a failure
  return error;
}

int Revocations::check(const Chain& chain, std::int64_t now_s, bool checks_signers) const {
  HAYWARD_ASSERT(!chain.empty(), "a chain has at least the certificate in question");
  int result = X509_V_OK;
  bool needs_lists = true;  // a trusted certificate and its issuers need none
  for (std::size_t depth = 0; depth + 1 < chain.size(); ++depth) {
    needs_lists = needs_lists && !is_trusted(chain[depth]);
    const int error = check_certificate(chain, depth, now_s, checks_signers);
    if (error == X509_V_ERR_CERT_REVOKED) return error;
    if (needs_lists && result == X509_V_OK) result = error;
  }
  return result;
}

// An authority that was made anew has the old name, and may count its serial numbers from 1 again. If each key
// publishes a list, a number in one list then says nothing about the other key's certificates. Long numbers are random.
bool Revocations::counts_only_own_key(X509* certificate, X509* issuer, std::int64_t now_s) const {
  constexpr int bytes_of_random_serial = 7;
  if (ASN1_STRING_length(X509_get0_serialNumber(certificate)) >= bytes_of_random_serial) return false;
  return std::ranges::any_of(std::span(lists_).first(lists_.size() - kept_lists_), [&](const auto& list) {
    return list->is_complete() && list->is_current(now_s) && list->is_signed_by(issuer) &&
           list->reasons_for(certificate) == RevocationList::all_reasons;
  });
}

int Revocations::check_certificate(const Chain& chain, std::size_t depth, std::int64_t now_s,
                                   bool checks_signers) const {
  using Entry = RevocationList::Entry;
  X509* certificate = chain[depth];
  std::vector<SignedList> signed_lists;
  unsigned covered = 0;
  int error = X509_V_ERR_UNABLE_TO_GET_CRL;
  for (const auto& list : lists_) {
    if (!list->speaks_for(certificate)) continue;
    SignedList found = find_signer(*list, chain, depth, now_s, checks_signers);
    const bool is_of_namesake = found.signer != nullptr && !list->is_indirect() && X509_check_ca(found.signer) != 0 &&
                                !have_same_key(found.signer, chain[depth + 1]);
    if (is_of_namesake && counts_only_own_key(certificate, chain[depth + 1], now_s)) continue;
    const unsigned reasons = list->reasons_for(certificate);
    const int objection = found.is_signer_good ? objection_to(*list, reasons, now_s) : X509_V_ERR_CRL_SIGNATURE_FAILURE;
    if (objection == X509_V_OK) covered |= reasons;
    // The list that is meant for this certificate explains a refusal best.
    else if (error == X509_V_ERR_UNABLE_TO_GET_CRL || (reasons != 0 && found.is_signer_good)) error = objection;
    if (found.signer == nullptr) continue;
    found.entry = list->entry_for(certificate, now_s);
    signed_lists.push_back(found);
  }
  for (const SignedList& each : signed_lists) {
    if (each.entry != Entry::revoked && each.entry != Entry::on_hold) continue;
    if (std::ranges::none_of(signed_lists, [&](const SignedList& newer) { return newer.takes_back(each, now_s); }))
      return X509_V_ERR_CERT_REVOKED;
  }
  return covered == RevocationList::all_reasons ? X509_V_OK : error;
}

Revocations::SignedList Revocations::find_signer(const RevocationList& list, const Chain& chain, std::size_t depth,
                                                 std::int64_t now_s, bool checks_signers) const {
  X509* issuer = chain[depth + 1];
  if (list.is_signed_by(issuer)) return {&list, issuer, may_sign_lists(issuer) || is_trusted(issuer)};
  // Another key can sign the lists: the next key of the authority, or one that does nothing else. Java looks for it
  // under other trusted certificates only if the list and the certificate say that it is another one.
  const bool names_signer = X509_NAME_cmp(list.issuer(), X509_get_subject_name(issuer)) != 0 ||
                            (!list.key_id().empty() && X509_get0_authority_key_id(chain[depth]) != nullptr);
  SignedList found{&list};
  for (const Chain& signer : signers_) {
    if (!list.is_signed_by(signer.front()) || !(names_signer || have_same_key(signer.back(), chain.back()))) continue;
    found.signer = signer.front();
    // Such a key often signs the list for its own certificate, so the search must end there.
    found.is_signer_good =
        std::all_of(signer.begin(), signer.end() - 1, [&](const X509* each) { return is_valid_at(each, now_s); }) &&
        (!checks_signers || check(signer, now_s, false) == X509_V_OK);
    if (found.is_signer_good) break;
  }
  return found;
}

}  // namespace hayward::net::tls
