// PrincipalMapping: makes the name of a Kafka user from the subject of a TLS certificate, by the rules in the setting
// ssl.principal.mapping.rules.
// Owner: the listener's settings. Any shard may use it.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/server/config/java_pattern.h"

namespace hayward::config {

class PrincipalMapping {
 public:
  // Each rule is DEFAULT or RULE:pattern/replacement/, which can end with L or U. The error text is the same as in
  // Kafka.
  static std::expected<PrincipalMapping, std::string> parse(std::string_view rules);

  // The result of the first rule whose pattern matches the whole name. After an error, the connection must be closed.
  std::expected<std::string, std::string> apply(std::string_view distinguished_name) const;

 private:
  enum class Case { keep, lower, upper };
  struct Rule {
    std::optional<JavaPattern> pattern;  // nullopt: the rule is DEFAULT, so the name stays as it is
    std::string replacement;
    Case result = Case::keep;
  };

  static std::expected<void, std::string> add_rule(std::string_view text, std::vector<Rule>& rules);

  std::vector<Rule> rules_;
};

}  // namespace hayward::config
