// Reads the addresses that a user gives to a command, in the forms that Kafka's tools accept: host:port,
// PLAINTEXT://host:port, [::1]:port, ::1:port, and :port for this machine.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/address_of.h"
#include "engine/core/types.h"

namespace hayward::tools {

// Returns each entry of a list once, as host:port. A malformed entry stays, so that an error can show it.
std::vector<std::string> split_addresses(std::string_view list);

// The host of one such entry, without brackets; nullopt if the entry is malformed.
std::optional<std::string> host_in(std::string_view address);

inline bool is_host_and_port(std::string_view address) { return host_in(address).has_value(); }

// The error for an entry that is malformed.
std::string malformed_address_error(std::string_view address);

// Makes one line of the errors of several addresses. Those that differ only in their address are told once, as in
// "a:9093, b:9093: expected ...".
std::string join_address_errors(const std::vector<std::string>& errors);

}  // namespace hayward::tools
