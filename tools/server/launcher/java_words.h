// The command line of a JVM: its options, its class path, its main class and the arguments of that class.
// Owner: tools/server/launcher. Runs on the main thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace hayward::tools::launcher {

inline constexpr const char* server_class = "kafka.Kafka";
// The main class of tools/java. Scripts find a server by the word kafka.Kafka, so that is its first argument.
inline constexpr const char* own_class = "hayward.kafka.Kafka";
inline constexpr const char* with_broker = "-Dhayward.broker=true";

struct JavaWords {
  std::vector<std::string> options;          // without those that have their value in a second word
  std::optional<std::size_t> class_path_at;  // the word that ends with the class path, if there is one
  std::size_t class_at = 0;
  std::string main_class;  // empty: there is none
  std::vector<std::string> arguments;
  bool has_own_class = false;  // then the other fields describe the command as Kafka's script has made it
};

// `words` are the arguments of `java`.
JavaWords read_java_words(const std::vector<std::string>& words);

}  // namespace hayward::tools::launcher
