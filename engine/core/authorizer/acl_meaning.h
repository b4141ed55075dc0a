// What a stored ACL means. The log can hold more than CreateAcls accepts today: Kafka before 4.4 stored any text as a
// host, and a later Kafka can add codes.
//
// A part that Hayward cannot interpret never gives access. In a DENY it matches everything, while the other parts still
// narrow the rule. A host that Java compares and never finds equal, such as a host name, is different: its meaning is
// known, and it matches nobody.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "engine/core/authorizer/address_range.h"
#include "engine/core/image/security.h"

namespace hayward::core {

enum class HostMeaning : std::uint8_t {
  plain,               // "*", an address as Java writes it, or a range
  nobody,              // Java compares it with the text of the client's address, which never looks like this
  range_of_interface,  // fe80::%eth0/64. Java ignores the zone, but needs such an interface on its own machine
  address_in_zone,     // fe80:0:0:0:0:0:0:1%2. Java compares the zone, but a ClientAddress has none
};
HostMeaning meaning_of_host(std::string_view host);

// The clients that an ACL applies to, in addition to the one whose address has the same text as the host.
std::optional<AddressRange> range_of(const Acl& acl);

// As in Kafka, an unknown permission type denies.
bool denies(const Acl& acl);

struct UnknownParts {
  bool resource_type = false;
  bool pattern_type = false;
  bool principal = false;  // it has no type, so Java fails when it meets this ACL
  bool operation = false;

  bool any() const { return resource_type || pattern_type || principal || operation; }
};
UnknownParts unknown_parts(const Acl& acl);

}  // namespace hayward::core
