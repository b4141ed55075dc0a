// Parses the keys that name addresses: listeners, advertised.listeners, quorum voters and bootstrap servers.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/types.h"

namespace hayward::config {

// Whether `host` has only the characters that Kafka allows in a name or an address.
bool is_valid_host(std::string_view host);

// Splits a list at its commas. Like Kafka, it keeps only the first of equal items.
std::vector<std::string> distinct_items(std::string_view list);

// Rewrites a list of voters or servers for the parsers below. Kafka ignores "NAME://" before an address, and takes an
// empty host for this machine.
std::string plain_addresses(std::string_view list);

// Reads "NAME://host:port,...", with IPv6 hosts as "[::1]". The names become upper case. The error text contains the
// invalid entry.
std::expected<std::vector<core::Endpoint>, std::string> parse_listeners(std::string_view key, std::string_view value);

// Reads "host:port,...".
std::expected<std::vector<core::Endpoint>, std::string> parse_servers(std::string_view key, std::string_view value);

// Reads "id@host:port,...". `listener` becomes the name of each voter's endpoint.
std::expected<std::vector<core::Voter>, std::string> parse_voters(std::string_view key, std::string_view value,
                                                                  const std::string& listener);

// Whether a listener on `host` accepts connections to all addresses of this machine.
inline bool is_wildcard(std::string_view host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

}  // namespace hayward::config
