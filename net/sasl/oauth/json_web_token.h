// JsonWebToken: a token in which an identity provider states who a client is (RFC 7519), with its signature (RFC 7515).
// Parsing checks the form only: see token_rules.h and json_web_keys.h for the other checks.
// Owner: the thread that handles a login.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/runtime/bytes.h"

namespace hayward::net::sasl {

// A value of a header or of the claims: a text, a number or a list of texts. If the value has another type, for example
// an object, all fields are empty.
struct Claim {
  std::optional<std::string> text{};
  std::optional<double> number{};
  std::optional<std::vector<std::string>> list{};  // of texts
  bool has_other_items = false;                    // the list also has items that are no texts
  bool is_null = false;
  bool is_true = false;
};

class Claims {
 public:
  // Returns an error if `json` is not one JSON object, or if an object in it has a name twice: two programs could
  // then read different values.
  static std::expected<Claims, std::string> parse(std::string_view json);

  // A value that is null counts as missing.
  const Claim* find(std::string_view name) const;
  std::optional<std::string> text(std::string_view name) const;
  std::optional<double> number(std::string_view name) const;
  // If the value is a single text, returns a list that contains only this text.
  std::vector<std::string> list(std::string_view name) const;
  // Whether the value has this type, or is missing.
  bool allows_text(std::string_view name) const;
  bool allows_list(std::string_view name) const;
  bool is_null(std::string_view name) const;

 private:
  std::map<std::string, Claim, std::less<>> values_;
};

struct JsonWebToken {
  Claims header;
  Claims claims;
  std::string signed_part;
  Buffer signature;
};

std::expected<JsonWebToken, std::string> parse_json_web_token(std::string_view text);

// Base64 with - and _, and without padding.
std::string to_base64url(Bytes bytes);
// Like Kafka, also accepts + and /, padding and white space.
std::optional<Buffer> from_base64url(std::string_view text);

}  // namespace hayward::net::sasl
