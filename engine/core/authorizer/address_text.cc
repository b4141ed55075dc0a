// See address_text.h.
#include "engine/core/authorizer/address_text.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "engine/base/parse_number.h"
#include "engine/core/authorizer/address_range.h"

namespace hayward::core {
namespace {

std::optional<ClientAddress> read_ipv4(std::string_view text) {
  constexpr std::size_t longest_text = 15;
  if (text.size() > longest_text) return std::nullopt;
  ClientAddress address;
  std::size_t filled = 0;
  for (std::size_t dot = text.find('.'); dot != std::string_view::npos; dot = text.find('.')) {
    const auto part = parse_number<std::uint8_t>(text.substr(0, dot));
    if (!part || filled == 3) return std::nullopt;
    address.bytes[filled++] = *part;
    text.remove_prefix(dot + 1);
  }
  auto last = parse_number<std::uint32_t>(text);
  if (!last) return std::nullopt;
  for (std::size_t at = 4; at > filled; --at, *last >>= 8) address.bytes[at - 1] = static_cast<std::uint8_t>(*last);
  return *last == 0 ? std::optional(address) : std::nullopt;
}

// Removes the leading zeros that inet_pton() would refuse, and leaves the rest to it.
std::optional<ClientAddress> read_ipv6(std::string_view text) {
  const std::string_view last_group = text.substr(text.rfind(':') + 1);
  if (last_group.contains('.') && !read_ipv4(last_group)) return std::nullopt;
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool begins_number = plain.empty() || plain.back() == ':' || plain.back() == '.';
    const bool ends_number = i + 1 == text.size() || text[i + 1] == ':' || text[i + 1] == '.';
    if (text[i] != '0' || !begins_number || ends_number) plain += text[i];
  }
  ClientAddress address{.length = 16};
  if (inet_pton(AF_INET6, plain.c_str(), address.bytes.data()) != 1) return std::nullopt;
  return without_ipv4_mapping(address);
}

}  // namespace

bool AddressText::names_interface() const {
  return !zone.empty() && (zone.starts_with('-') || !parse_number<std::int32_t>(zone));
}

std::optional<AddressText> parse_address(std::string_view text) {
  if (text.contains('\0')) return std::nullopt;
  if (const auto ipv4 = read_ipv4(text)) return AddressText{*ipv4, {}};
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  const std::size_t percent = text.find('%');
  const auto address = read_ipv6(text.substr(0, percent));
  if (!address) return std::nullopt;
  if (percent == std::string_view::npos) return AddressText{*address, {}};
  if (percent + 1 == text.size() || address->length == 4) return std::nullopt;
  return AddressText{*address, text.substr(percent + 1)};
}

}  // namespace hayward::core
