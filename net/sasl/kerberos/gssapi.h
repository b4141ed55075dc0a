// SASL/GSSAPI (RFC 4752): clients log in with Kerberos tickets. libgssapi_krb5 does the work.
// Owner: see mechanism.h.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/sasl/mechanism.h"

namespace hayward::net::sasl {

struct KerberosAccount {
  std::string principal;  // for example kafka/host1@REALM
  std::string key_tab;    // the file with its keys; "": the default one
  // If this is set, our own logins first try the tickets that kinit has stored there; "": the default cache.
  // `principal` may then be empty.
  std::optional<std::string> ticket_cache{};
};

// The default realm in krb5.conf, for principals without a realm. Empty if there is none.
std::expected<std::string, std::string> default_kerberos_realm();

// The principal of a service on a host (service_name.cc). This call may wait for DNS.
// For example "kafka/host1.example.com@REALM". The result has no realm if it is in the default realm.
std::expected<std::string, std::string> kerberos_service_name(const std::string& service, const std::string& host);

// Makes the name of a user from a Kerberos principal. If the result is an error, the connection is closed at its first
// request.
using KerberosMapping = std::function<std::expected<std::string, std::string>(const std::string& principal)>;

// Accepts tickets for the service `account`.
std::expected<std::unique_ptr<ServerMechanism>, std::string> make_gssapi_server(const KerberosAccount& account,
                                                                                KerberosMapping user_name);
// Logs in as `account` at the service `service` of other hosts.
std::expected<std::unique_ptr<ClientMechanism>, std::string> make_gssapi_client(const KerberosAccount& account,
                                                                                std::string service);

}  // namespace hayward::net::sasl
