// Parses the keys that name addresses: listeners, advertised.listeners, quorum voters and bootstrap servers. The
// parsers are as strict as Kafka's, so that Java's controller can always start with the same file.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/types.h"

namespace hayward::config {

// Says how to correct `host`; nullopt if it has only the characters that Kafka allows in a name or an address.
std::optional<std::string> cure_for_host(std::string_view host);

// Splits a list at its commas. Like Kafka, it keeps only the first of equal items.
std::vector<std::string> distinct_items(std::string_view list);

// In a list of pairs, such as "a:1,b:2", Kafka ignores empty entries only at the end.
bool has_empty_entry(std::string_view pairs);

// Rewrites a list of voters or servers for the parsers below. Kafka ignores "NAME://" before an address, and takes an
// empty host for this machine.
std::string plain_addresses(std::string_view list);

// Reads "NAME://host:port,...", with IPv6 hosts as "[::1]". The names become upper case. The error text contains the
// invalid entry, and says how to correct it.
std::expected<std::vector<core::Endpoint>, std::string> parse_listeners(std::string_view key, std::string_view value);

// Reads "host:port,...".
std::expected<std::vector<core::Endpoint>, std::string> parse_servers(std::string_view key, std::string_view value);

// Reads "id@host:port,...". `listener` becomes the name of each voter's endpoint.
std::expected<std::vector<core::Voter>, std::string> parse_voters(std::string_view key, std::string_view value,
                                                                  const std::string& listener);

// Whether a listener on `host` accepts connections to all addresses of this machine.
inline bool is_wildcard(std::string_view host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

}  // namespace hayward::config
