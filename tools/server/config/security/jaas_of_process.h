// Reads the JAAS file of the process. If the options of the JVM contain
// -Djava.security.auth.login.config=FILE, Kafka reads this JAAS file for each mechanism that has no sasl.jaas.config.
// Owner: no state. Runs at start-up.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "tools/server/config/security/jaas.h"
#include "tools/server/config/security/jvm_options.h"

namespace hayward::config {

// A tool reads its settings with this name in place of a listener's. Its section of the JAAS file is "KafkaClient".
inline constexpr std::string_view listener_of_tools = "(tool)";

// Returns the modules of the section "<listener>.KafkaServer", with the listener in lower case. If this section is
// missing, returns those of "KafkaServer". The result has at least one module. The error text is the same as in Kafka.
std::expected<std::vector<JaasLogin>, std::string> read_jaas_file_logins(std::string_view listener);

// Returns a note for each thing in the JAAS file that Hayward accepts and Java does not.
std::vector<std::string> jaas_file_notes();

}  // namespace hayward::config
