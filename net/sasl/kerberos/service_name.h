// The Kerberos principal of a service on a host, as Java forms it. By default, libkrb5 replaces the host by the name
// that DNS returns for its address. Java does so only if that name is a longer form of the same name. So the principals
// of a Kafka cluster often contain aliases.
// Runs on any thread that may wait for DNS.
#pragma once

#include <expected>
#include <string>

namespace hayward::net::sasl {

// For example "kafka/host1.example.com@REALM". The result has no realm if it is in the default realm.
std::expected<std::string, std::string> kerberos_service_name(const std::string& service, const std::string& host);

}  // namespace hayward::net::sasl
