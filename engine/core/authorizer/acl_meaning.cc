// See acl_meaning.h.
#include "engine/core/authorizer/acl_meaning.h"

#include <string>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/authorizer/address_text.h"

namespace hayward::core {
namespace {

// Only the clients with such an address have a zone.
bool is_link_local(const ClientAddress& address) {
  return address.length == 16 && address.bytes[0] == 0xfe && (address.bytes[1] & 0xc0) == 0x80;
}

template <class Code>
bool is_outside(std::int8_t code, Code first, Code last) {
  return code < static_cast<std::int8_t>(first) || code > static_cast<std::int8_t>(last);
}

}  // namespace

HostMeaning meaning_of_host(std::string_view host) {
  if (host == acl_wildcard) return HostMeaning::plain;
  const auto parsed = parse_address(host.substr(0, host.find('/')));
  if (!parsed) return HostMeaning::nobody;
  if (host.contains('/')) {
    if (!AddressRange::parse(host)) return HostMeaning::nobody;
    return parsed->names_interface() ? HostMeaning::range_of_interface : HostMeaning::plain;
  }
  if (host.substr(0, host.find('%')) != to_host_text(parsed->address)) return HostMeaning::nobody;
  if (parsed->zone.empty()) return HostMeaning::plain;
  return is_link_local(parsed->address) ? HostMeaning::address_in_zone : HostMeaning::nobody;
}

std::optional<AddressRange> range_of(const Acl& acl) {
  const bool in_every_zone =
      denies(acl) && acl.host.contains('%') && meaning_of_host(acl.host) == HostMeaning::address_in_zone;
  if (!in_every_zone && !acl.host.contains('/')) return std::nullopt;
  const auto range = AddressRange::parse(in_every_zone ? acl.host + "/128" : acl.host);
  return range ? std::optional(*range) : std::nullopt;
}

bool denies(const Acl& acl) { return acl.permission_type != static_cast<std::int8_t>(AclPermission::allow); }

UnknownParts unknown_parts(const Acl& acl) {
  return {.resource_type = is_outside(acl.resource_type, ResourceType::topic, ResourceType::user),
          .pattern_type = is_outside(acl.pattern_type, PatternType::literal, PatternType::prefixed),
          .principal = !acl.principal.contains(':'),
          .operation = is_outside(acl.operation, AclOperation::all, AclOperation::two_phase_commit)};
}

}  // namespace hayward::core
