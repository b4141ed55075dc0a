// JvmOptions: the options that Java's controller would get from the environment of this process.
//
// A part of Kafka's security is not in server.properties, but in options of the JVM such as -Djavax.net.ssl.trustStore.
// They reach the JVM through a dozen variables, and through files that these variables name. An operator who replaces
// the program keeps all of them. This class is the only place that reads them, in the order and with the syntax of
// Kafka's start scripts and of the JVM.
// Runs at start-up and when certificates are renewed.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hayward::config {

struct JvmOption {
  std::string value;
  std::string source;  // the variable that contains the option or names its file, for example "KAFKA_OPTS"
};

struct JvmOptions {
  static JvmOptions of_process();
  // For a process that Kafka's scripts have started as `java`: these options replace the variables of the scripts. Call
  // this before other threads exist.
  static void set_command_line(std::vector<std::string> options);

  // The value of -D<name>=VALUE. It is empty for -D<name>, and nullopt if there is no such option.
  std::optional<std::string> find(std::string_view name) const;

  std::map<std::string, JvmOption, std::less<>> properties;  // by name; the last option with a name counts
  std::vector<JvmOption> others;                             // the arguments that do not begin with -D
  std::vector<std::string> faults;                           // the reasons why Java would not start
};

// The value of -D<name>=VALUE in the options of this process; "" if it is missing.
std::string find_java_property(std::string_view name);

}  // namespace hayward::config
