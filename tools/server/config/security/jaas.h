// Reads JAAS configurations, in which Java programs list login modules with their options:
//   org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";
// The setting sasl.jaas.config contains one module. A JAAS file contains named sections with any number of modules.
// Owner: the listener's settings. Runs at start-up.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tools/server/config/secret.h"

namespace hayward::config {

struct JaasLogin {
  std::string module;  // a Java class name
  std::map<std::string, Secret> options;

  // Returns nullptr if the JAAS line does not have this option.
  const Secret* option(std::string_view name) const {
    const auto at = options.find(std::string(name));
    return at == options.end() ? nullptr : &at->second;
  }
};

// Reads a value of sasl.jaas.config. The error text is the same as in Kafka, but it hides everything in `line` that may
// be a password.
std::expected<JaasLogin, std::string> parse_jaas_line(std::string_view line);

using JaasSections = std::map<std::string, std::vector<JaasLogin>>;

struct JaasFile {
  JaasSections sections;
  // Hayward reads a few forms that Java refuses, such as single quotes. This is the first of them; "": there is none.
  std::string refused_by_java;
};

// Reads the content of a JAAS file: KafkaServer { MODULE required OPTION="VALUE"; };
std::expected<JaasFile, std::string> parse_jaas_file(std::string_view text);

// Fails for the modules that Kafka refuses to use by default.
std::expected<void, std::string> check_jaas_module(const JaasLogin& login);

}  // namespace hayward::config
