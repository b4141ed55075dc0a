// Reads IP addresses as Java's InetAddress.getByName() does, but without name resolution. inet_pton() and
// getaddrinfo() do not fit: they refuse spellings that Kafka stores, and take 010 for an octal number.
#pragma once

#include <optional>
#include <string_view>

#include "engine/core/types.h"

namespace hayward::core {

struct AddressText {
  ClientAddress address;  // an IPv4-mapped address is returned as IPv4
  std::string_view zone;  // what follows '%'; empty: there is none

  // Java accepts such a zone only on a machine that has a network interface with this name.
  bool names_interface() const;
};

// An IPv4 address has 1 to 4 decimal parts, and the last part fills the remaining bytes. An IPv6 address can be in
// brackets, have a zone, end with an IPv4 address, and have any number of leading zeros in a group.
std::optional<AddressText> parse_address(std::string_view text);

}  // namespace hayward::core
