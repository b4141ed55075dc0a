// KerberosNames: converts a Kerberos principal, for example kafka/host1@REALM, to the name of a Kafka user. The rules
// come from the setting sasl.kerberos.principal.to.local.rules.
// Owner: the listener's settings. Any thread may use it.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/server/config/java_pattern.h"

namespace hayward::config {

class KerberosNames {
 public:
  // Each rule is DEFAULT or RULE:[PARTS:FORMAT](PATTERN)s/FROM/TO/g, which can end with /L or /U. DEFAULT matches every
  // principal of `default_realm`, and returns its first part. The error text is the same as in Kafka.
  static std::expected<KerberosNames, std::string> parse(const std::vector<std::string>& rules,
                                                         std::string default_realm);

  // The result of the first rule that matches. After an error, the connection must be closed.
  std::expected<std::string, std::string> apply(std::string_view principal) const;

 private:
  enum class Case { keep, lower, upper };
  struct Rule {
    std::string text;
    int parts = -1;  // number of parts of the principal, without its realm; -1: the rule is DEFAULT
    std::string format;
    std::optional<JavaPattern> pattern;
    std::optional<JavaPattern> from;
    std::string to;
    bool repeat = false;
    Case result = Case::keep;
  };
  using Name = std::expected<std::optional<std::string>, std::string>;

  static std::expected<Rule, std::string> parse_rule(const std::string& text);
  // `values` are the realm and the parts of the principal. Returns nullopt if the rule does not match.
  Name apply_rule(const Rule& rule, const std::vector<std::string>& values) const;

  std::string default_realm_;
  std::vector<Rule> rules_;
};

}  // namespace hayward::config
