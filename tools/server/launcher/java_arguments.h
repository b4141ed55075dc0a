// The command line of a JVM: its options, its class path, its main class and the arguments of that class.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace hayward::tools::launcher {

inline constexpr const char* server_class = "kafka.Kafka";
// The main class of tools/java. Scripts find a server by the text kafka.Kafka, so that is its first argument.
inline constexpr const char* own_class = "hayward.kafka.Kafka";
inline constexpr const char* with_broker = "-Dhayward.broker=true";

struct JavaArguments {
  std::vector<std::string> options;          // without those that have their value in a second argument
  std::optional<std::size_t> class_path_at;  // the argument that ends with the class path, if there is one
  std::size_t class_at = 0;
  std::string main_class;  // empty: there is none
  std::vector<std::string> class_arguments;
  bool has_own_class = false;  // then the other fields describe the command as Kafka's script has made it
};

// `arguments` are those of `java`.
JavaArguments parse_java_arguments(const std::vector<std::string>& arguments);

}  // namespace hayward::tools::launcher
