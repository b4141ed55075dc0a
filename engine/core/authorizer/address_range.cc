#include "engine/core/authorizer/address_range.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "engine/base/parse_number.h"
#include "engine/core/authorizer/address_text.h"

namespace hayward::core {
namespace {

constexpr std::size_t ipv4_bytes = 4, ipv6_bytes = 16;

std::string could_not_parse(std::string_view text) { return "Could not parse [" + std::string(text) + "]"; }

// Reads the number at the front of `text` and removes it. It must have 1 to `max_digits` digits.
std::optional<int> take_number(std::string_view& text, std::size_t max_digits) {
  std::size_t digits = 0;
  while (digits < text.size() && text[digits] >= '0' && text[digits] <= '9') ++digits;
  if (digits == 0 || digits > max_digits) return std::nullopt;
  const auto value = parse_number<int>(text.substr(0, digits));
  text.remove_prefix(digits);
  return value;
}

struct Parsed {
  ClientAddress network;
  std::size_t prefix_bits = 0;
};
using Result = std::expected<Parsed, std::string>;

Result parse_ipv4(std::string_view text) {
  std::array<int, ipv4_bytes + 1> numbers{};
  std::string_view rest = text;
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const auto number = take_number(rest, i < ipv4_bytes ? 3 : 2);
    const std::string_view expected = i < ipv4_bytes - 1 ? "." : i == ipv4_bytes - 1 ? "/" : "";
    if (!number || !rest.starts_with(expected)) return std::unexpected(could_not_parse(text));
    rest.remove_prefix(expected.size());
    numbers[i] = *number;
  }
  if (!rest.empty()) return std::unexpected(could_not_parse(text));
  Parsed parsed;
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const int max = i < ipv4_bytes ? 255 : 32;
    if (numbers[i] > max) {
      return std::unexpected("Value [" + std::to_string(numbers[i]) + "] not in range [0," + std::to_string(max) + "]");
    }
    if (i < ipv4_bytes) parsed.network.bytes[i] = static_cast<std::uint8_t>(numbers[i]);
  }
  parsed.prefix_bits = static_cast<std::size_t>(numbers.back());
  return parsed;
}

// Java's Integer.parseInt() accepts the decimal digits of every script below U+10000. These are their zeros.
constexpr std::u16string_view zero_digits =
    u"\u0660\u06f0\u07c0\u0966\u09e6\u0a66\u0ae6\u0b66\u0be6\u0c66\u0ce6\u0d66\u0de6\u0e50\u0ed0\u0f20\u1040\u1090"
    u"\u17e0\u1810\u1946\u19d0\u1a80\u1a90\u1b50\u1bb0\u1c40\u1c50\ua620\ua8d0\ua900\ua9d0\ua9f0\uaa50\uabf0\uff10";

// `text` is UTF-8, in which these digits have 2 or 3 bytes.
std::string with_ascii_digits(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text.front());
    const std::string_view character = text.substr(0, first >> 4 == 0xe ? 3 : first >> 5 == 0x6 ? 2 : 1);
    unsigned code = character.size() == 1 ? first : first & 0x1fu;
    for (const char c : character.substr(1)) code = code << 6 | (static_cast<unsigned char>(c) & 0x3fu);
    const auto zero = std::ranges::find_if(zero_digits, [code](char16_t z) { return code - unsigned{z} < 10; });
    if (zero == zero_digits.end()) result += character;
    else result += static_cast<char>('0' + (code - unsigned{*zero}));
    text.remove_prefix(character.size());
  }
  return result;
}

Result parse_ipv6(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::unexpected(could_not_parse(text) + " - missing prefix length");
  const auto bits = parse_integer(with_ascii_digits(text.substr(slash + 1)), INT32_MIN, INT32_MAX);
  if (!bits) return std::unexpected(could_not_parse(text) + " - invalid prefix length");
  if (*bits < 0 || *bits > 128) {
    return std::unexpected(could_not_parse(text) + " - prefix length must be between 0 and 128");
  }
  const std::string_view address = text.substr(0, slash);
  const auto parsed = parse_address(address);
  if (!parsed) return std::unexpected(could_not_parse(address));
  if (parsed->address.length != ipv6_bytes) return std::unexpected(could_not_parse(address) + " - not an IPv6 address");
  return Parsed{parsed->address, static_cast<std::size_t>(*bits)};
}

}  // namespace

ClientAddress without_ipv4_mapping(const ClientAddress& address) {
  const auto& b = address.bytes;
  if (address.length != ipv6_bytes || !std::all_of(b.begin(), b.begin() + 10, [](auto byte) { return byte == 0; }) ||
      b[10] != 0xff || b[11] != 0xff) {
    return address;
  }
  ClientAddress ipv4;
  std::copy(b.begin() + 12, b.end(), ipv4.bytes.begin());
  return ipv4;
}

std::expected<AddressRange, std::string> AddressRange::parse(std::string_view text) {
  const Result parsed = text.find(':') == std::string_view::npos ? parse_ipv4(text) : parse_ipv6(text);
  if (!parsed) return std::unexpected(parsed.error());
  AddressRange range;
  range.network_ = parsed->network;
  range.prefix_bits_ = parsed->prefix_bits;
  return range;
}

bool AddressRange::contains(const ClientAddress& address) const {
  const ClientAddress client = without_ipv4_mapping(address);
  if (client.length != network_.length) return false;
  const bool is_ipv4 = client.length == ipv4_bytes;
  if (is_ipv4 && client.bytes == decltype(client.bytes){}) return false;  // 0.0.0.0 is in no range, as in Kafka
  const std::size_t whole = prefix_bits_ / 8, rest = prefix_bits_ % 8;
  if (!std::equal(client.bytes.begin(), client.bytes.begin() + whole, network_.bytes.begin())) return false;
  return rest == 0 || (client.bytes[whole] ^ network_.bytes[whole]) >> (8 - rest) == 0;
}

}  // namespace hayward::core
