// The lifetimes of the certificates and revocation lists that a listener uses, for the metrics.
//
// Stores often keep expired things that harm nobody. So what a newer one has replaced is left out, and the role tells
// an alert whether the expiry would break connections.
// Runs on the thread of Certificates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "net/tls/revocations.h"

namespace hayward::key_store {

// A trust store can have all public authorities, and each result becomes a series in Prometheus.
inline constexpr std::size_t most_lifetimes_of_a_role = 20;

struct Lifetime {
  std::string_view role;  // a constant
  std::string name;       // valid UTF-8, cut if it is long; unique within its role
  std::int64_t start_s = 0;
  std::int64_t end_s = 0;
};

struct ListenerLifetimes {
  std::string listener;
  std::vector<Lifetime> certificates;
  std::vector<Lifetime> revocation_lists;
};

// The names are subjects, and these are the roles:
// - own: this node's certificate.
// - intermediate: an authority between that and the first trusted one.
// - trusted: a certificate of the trust store, or the rest of the own chain. Neither Java nor Hayward checks its dates.
std::vector<Lifetime> certificate_lifetimes(const net::tls::Identity& identity);

// The names are issuers. The role is `trusted` if a trusted authority is known to have signed the list, or else
// `unknown`: the authority may have been removed, or only peers may have its certificate.
std::vector<Lifetime> list_lifetimes(const net::tls::Revocations& revocations, const net::tls::Identity& identity,
                                     std::int64_t now_s);

}  // namespace hayward::key_store
