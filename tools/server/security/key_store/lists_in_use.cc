#include "tools/server/security/key_store/lists_in_use.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <utility>

#include "engine/base/text.h"
#include "net/tls/subject_name.h"
#include "tools/server/config/settings.h"
#include "tools/server/security/key_store/certificate_info.h"

namespace hayward::key_store {
namespace {

using net::tls::RevocationList;
using net::tls::RevocationLists;
using net::tls::Revocations;

constexpr const char* list_file = "the file of hayward.ssl.crl.location";

std::string authority_text(const X509_NAME* name) {
  std::array<char, 256> text{};
  X509_NAME_oneline(name, text.data(), static_cast<int>(text.size()));
  return text.data();
}

std::string list_text(const RevocationList& list) {
  return (list.is_delta() ? "the delta list of " : "the revocation list of ") + authority_text(list.issuer());
}

std::string time_text(std::int64_t time_s) {
  return fmt::format("{} {:02}:{:02} UTC", date_text(time_s), time_s / 3600 % 24, time_s / 60 % 60);
}

bool is_usable(const RevocationList& list, std::int64_t now_s) { return list.is_complete() && list.is_current(now_s); }

bool can_replace(const RevocationList& next, const RevocationList& old, std::int64_t now_s) {
  if (next.series() != old.series() || !is_usable(next, now_s)) return false;
  // The certificate of an intermediate authority may be unknown until a peer sends it.
  const auto signer = old.known_signer();
  return signer == nullptr ? next.key_id() == old.key_id() : next.is_signed_by(signer.get());
}

std::string why_not_replaced(const RevocationList& old, const RevocationLists& next, std::int64_t now_s) {
  std::string reason = "the new file has no list of this authority";
  for (const auto& list : next) {
    if (X509_NAME_cmp(list->issuer(), old.issuer()) != 0) continue;
    if (list->series() == old.series() && list->is_complete() && !list->is_current(now_s))
      return list->is_early(now_s) ? "the new one is not yet valid" : "the new one has expired";
    reason = "the new file has no complete list with the same signer and scope";
  }
  return reason;
}

void note_older_lists(const RevocationLists& before, const RevocationLists& after, std::int64_t now_s,
                      std::vector<std::string>& notes) {
  for (const auto& old : before) {
    const auto replaces = [&](const auto& list) { return can_replace(*list, *old, now_s); };
    const auto is_up_to_date = [&](const auto& list) {
      return list->series() == old->series() && !old->is_newer_than(*list);
    };
    if (std::ranges::none_of(after, replaces) || std::ranges::any_of(after, is_up_to_date)) continue;
    notes.push_back(list_text(*old) + " was replaced by an older one, so later revocations no longer count. Put the " +
                    "newest list into " + list_file);
  }
}

void note_trusted_certificates(const RevocationLists& lists, const net::tls::Identity& identity, std::int64_t now_s,
                               std::vector<std::string>& notes) {
  constexpr std::size_t most_names = 5;
  std::vector<std::string> without_list;
  for (const auto& trusted : identity.trusted) {
    const X509_NAME* name = X509_get_subject_name(trusted.get());
    const auto is_own = [&](const auto& list) {
      return list->is_indirect() || X509_NAME_cmp(list->issuer(), name) == 0;
    };
    const auto revokes = [&](const auto& list) {
      return list->entry_for(trusted.get(), now_s) == RevocationList::Entry::revoked;
    };
    if (X509_check_ca(trusted.get()) != 0 && std::ranges::none_of(lists, is_own))
      without_list.push_back(authority_text(name));
    const auto is_of_key = [&](const auto& list) { return list->is_signed_by(trusted.get()); };
    const auto is_of_namesake = [&](const auto& list) {
      return std::ranges::any_of(identity.trusted, [&](const auto& other) {
        return X509_NAME_cmp(X509_get_subject_name(other.get()), name) == 0 && list->is_signed_by(other.get());
      });
    };
    if (X509_check_ca(trusted.get()) != 0 && std::ranges::none_of(lists, is_of_key) &&
        std::ranges::any_of(lists, is_of_namesake)) {
      notes.push_back(
          "one trusted key of " + authority_text(name) + " has no revocation list. As in Java, the list of " +
          "another key with this name counts for its certificates. If each key has a list of its own, add " +
          "the missing one to " + list_file);
    }
    if (std::ranges::any_of(lists, revokes)) {
      notes.push_back("the certificate " + authority_text(name) + " is revoked, but as in Java, it can still be " +
                      "accepted because it is in the trust store. Remove it from there");
    }
  }
  if (without_list.size() > most_names) {
    without_list[most_names - 1] = std::to_string(without_list.size() - most_names + 1) + " more";
    without_list.resize(most_names);
  }
  if (without_list.empty()) return;
  notes.push_back("there is no revocation list of the trusted authorities " + joined(without_list) +
                  ", so the certificates that they have signed are refused. Add their lists to " + list_file);
}

}  // namespace

RevocationLists ListsInUse::lists_to_keep(const Revocations& next, std::int64_t now_s) const {
  const RevocationLists& before = revocations_->lists();
  RevocationLists kept;
  for (const auto& old : before) {
    const auto replaces = [&](const auto& list) { return list->is_same(*old) || can_replace(*list, *old, now_s); };
    const auto follows = [&](const auto& list) { return can_replace(*list, *old, now_s) && list->is_newer_than(*old); };
    if (std::ranges::any_of(next.lists(), replaces) || std::ranges::any_of(before, follows)) continue;
    const auto signer = old->known_signer();
    const bool has_lost_trust =
        signer != nullptr && next.chain_of(signer.get()).empty() &&
        (X509_self_signed(signer.get(), 0) == 1 || !revocations_->chain_of(signer.get()).empty());
    if (!has_lost_trust && !revocations_->lacks_signer(*old)) kept.push_back(old);
  }
  // Delta lists and lists that are not valid now can have later revocations, so they stay as long as a usable list
  // does.
  RevocationLists usable = kept;
  std::erase_if(usable, [&](const auto& list) { return !is_usable(*list, now_s); });
  std::erase_if(kept, [&](const auto& list) {
    return std::ranges::none_of(usable,
                                [&](const auto& each) { return X509_NAME_cmp(each->issuer(), list->issuer()) == 0; });
  });
  return kept;
}

std::vector<std::string> ListsInUse::renew(const net::tls::Identity& identity, std::int64_t now_s) {
  std::vector<std::string> notes = file_.notes;
  RevocationLists lists = file_.lists;
  if (revocations_ != nullptr) {
    kept_ = lists_to_keep(Revocations(lists, file_.certificates, identity), now_s);
    lists.insert(lists.end(), kept_.begin(), kept_.end());
    note_older_lists(revocations_->lists(), lists, now_s, notes);
  }
  note_trusted_certificates(lists, identity, now_s, notes);
  // A kept list needs the certificate of its signer, which the new file may lack.
  auto certificates = net::tls::share(file_.certificates);
  for (const auto& list : kept_)
    if (auto signer = list->known_signer()) certificates.push_back(std::move(signer));
  revocations_ = std::make_shared<Revocations>(std::move(lists), certificates, identity, kept_.size());
  own_chains_.clear();
  for (const net::tls::KeyEntry* entry : identity.entries()) {
    std::vector<net::tls::CertificatePtr> chain;
    for (X509* each : revocations_->chain_of(entry->chain.front().get())) chain.push_back(net::tls::share(each));
    if (!chain.empty()) own_chains_.push_back(std::move(chain));
  }
  net::tls::forget_errors();
  return notes;
}

std::vector<std::string> ListsInUse::warnings(std::int64_t now_s) const {
  std::vector<std::string> texts;
  const auto end_of = [](const RevocationList& list) {
    return list.end_s().value_or(std::numeric_limits<std::int64_t>::max());
  };
  std::map<std::string, const RevocationList*> last_to_end;  // of each series and key
  for (const auto& list : revocations_->lists()) {
    if (revocations_->lacks_signer(*list)) {
      texts.push_back(
          list_text(*list) + " is not signed by a known key of this authority, so it counts only for peers " +
          "that send the certificate of its signer. Get the list again, or add the certificate of its signer to " +
          list_file);
    } else if (!list->is_understood()) {
      texts.push_back(list_text(*list) + " has an unknown critical extension, so it can only revoke. Ask the " +
                      "authority for a list without it");
    } else if (list->is_early(now_s)) {
      texts.push_back(list_text(*list) + " is dated ahead, " + time_text(list->start_s()) +
                      ". Its revocations count already, and the rest of it counts from 15 minutes " +
                      "before that. Check the clocks of this node and of the authority");
    } else if (!list->is_delta()) {
      const RevocationList*& last = last_to_end[list->series() + list->key_id()];
      if (last == nullptr || end_of(*last) < end_of(*list)) last = list.get();
    }
  }
  for (const auto& [series, list] : last_to_end) {
    const std::int64_t end_s = end_of(*list);
    if (!list->end_s() || now_s < end_s - (end_s - list->start_s()) / 10) continue;
    texts.push_back(list_text(*list) + " " + expiry_text(end_s, now_s) +
                    ". Without a current list, all certificates of this authority are refused. Renew " + list_file);
  }
  for (const auto& old : kept_) {
    const auto replaces = [&](const auto& list) { return can_replace(*list, *old, now_s); };
    if (!is_usable(*old, now_s) || std::ranges::any_of(file_.lists, replaces)) continue;
    texts.push_back("keeps the old revocation list of " + authority_text(old->issuer()) +
                    " until it expires or this node restarts, because " + why_not_replaced(*old, file_.lists, now_s) +
                    ". Without it, all certificates of this authority could be refused. Put a current list into " +
                    list_file);
  }
  net::tls::forget_errors();
  return texts;
}

std::vector<std::string> ListsInUse::errors(std::int64_t now_s) const {
  std::vector<std::string> texts;
  for (const auto& own : own_chains_) {
    // The search begins at the trusted end, to find the authority whose list is at fault.
    Revocations::Chain chain{own.back().get()};
    int error = X509_V_OK;
    for (auto each = own.rbegin() + 1; each != own.rend() && error == X509_V_OK; ++each) {
      chain.insert(chain.begin(), each->get());
      error = revocations_->check(chain, now_s);
    }
    if (error == X509_V_OK) continue;
    const std::string authority = authority_text(X509_get_issuer_name(chain.front()));
    const std::string text = "the revocation lists refuse this node's own certificate " +
                             net::tls::subject_name(own.front().get()) + " (" + X509_verify_cert_error_string(error);
    if (error == X509_V_ERR_CERT_REVOKED) texts.push_back(text + " by " + authority + "). Give this node a new one");
    else
      texts.push_back(text + "), and so all others of this authority. Add a current list of " + authority + " to " +
                      list_file);
  }
  return texts;
}

}  // namespace hayward::key_store
