#include "tools/server/config/security/jvm_options.h"

#include <algorithm>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "engine/base/secret_parts.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

using JvmArguments = std::vector<std::string>;

constexpr std::string_view option_separators = " \t\n\r\f";

std::optional<JvmArguments> java_command_line;

std::string variable_text(const char* name) {
  const char* text = std::getenv(name);
  return text == nullptr ? "" : text;
}

// The shell splits a variable at white space. Quotes in its value are ordinary characters.
JvmArguments split_like_shell(const std::string& text) {
  JvmArguments arguments;
  std::istringstream stream(text);
  for (std::string argument; stream >> argument;) arguments.push_back(argument);
  return arguments;
}

// In the JVM's own variables, quotes protect white space. Returns nullopt if a quote is not closed.
std::optional<JvmArguments> split_like_jvm(std::string_view text) {
  JvmArguments arguments(1);
  char quote = 0;
  for (const char c : text) {
    if (quote != 0 && c == quote) quote = 0;
    else if (quote == 0 && (c == '"' || c == '\'')) quote = c;
    else if (quote == 0 && option_separators.contains(c)) arguments.emplace_back();
    else arguments.back() += c;
  }
  if (quote != 0) return std::nullopt;
  return arguments;
}

// A file that is named by @FILE also has comments. Between quotes, a backslash begins an escape or continues the line.
// Otherwise, the end of a line closes a quote.
JvmArguments split_argument_file(std::string_view text) {
  JvmArguments arguments(1);
  char quote = 0;
  std::size_t quoted_bytes = 0;  // the size of the last argument at its latest quote
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\n' || c == '\r' || (quote == 0 && option_separators.contains(c))) {
      quote = 0;
      quoted_bytes = 0;
      arguments.emplace_back();
    } else if (quote == 0 && c == '#') {
      arguments.back().resize(quoted_bytes);  // Java drops the characters that touch a comment
      i = std::min(text.find_first_not_of(option_separators, text.find_first_of("\r\n", i)), text.size()) - 1;
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
      quoted_bytes = arguments.back().size();
    } else if (quote == 0 || c != '\\' || i + 1 == text.size()) {
      arguments.back() += c;
    } else if (text[i + 1] == '\n' || text[i + 1] == '\r') {
      i = std::min(text.find_first_not_of(option_separators, i + 1), text.size()) - 1;
    } else {
      const std::size_t known = std::string_view("nrtf").find(text[++i]);
      arguments.back() += known == std::string_view::npos ? text[i] : std::string_view("\n\r\t\f")[known];
    }
  }
  return arguments;
}

class OptionReader {
 public:
  void read_script_variable(const char* name) {
    source_ = name;
    for (const std::string& argument : split_like_shell(variable_text(name))) add_launcher_argument(argument);
  }
  void read_launcher_variable(const char* name) {
    source_ = name;
    for (const std::string& argument : split(variable_text(name))) add_launcher_argument(argument);
  }
  void read_jvm_variable(const char* name) {
    source_ = name;
    for (const std::string& argument : split(variable_text(name))) add_jvm_argument(argument);
  }
  void read_command_line(const JvmArguments& arguments) {
    source_ = "the command line of java";
    for (const std::string& argument : arguments) add_launcher_argument(argument);
  }
  JvmOptions take() { return std::move(options_); }

 private:
  void add_launcher_argument(const std::string& argument) {
    if (!argument.starts_with('@') || argument.starts_with("@@")) return add_jvm_argument(argument);
    for (const std::string& inner : split_argument_file(read(argument.substr(1)))) add_jvm_argument(inner);
  }

  void add_jvm_argument(const std::string& argument) {
    constexpr std::string_view file_option = "-XX:VMOptionsFile=";
    if (!argument.starts_with(file_option)) return add_option(argument);
    for (const std::string& inner : split(read(argument.substr(file_option.size())))) add_option(inner);
  }

  void add_option(const std::string& argument) {
    if (argument.starts_with("-D")) {
      const std::size_t end = std::min(argument.find('='), argument.size());
      const std::string name = argument.substr(2, end - 2), value = argument.substr(std::min(end + 1, argument.size()));
      if (const std::string shown = shown_name(name, value); shown != name)
        tools::HiddenTexts::of_process().add(name, shown);
      // The options of agents can rightly have secrets, and no message quotes their values.
      constexpr std::array of_java{"java", "http", "socks", "jdk.", "sun.", "com.sun.", "org.apache.kafka."};
      if (std::ranges::any_of(of_java, [&](const char* start) { return name.starts_with(start); }))
        hide_misplaced_secret(name, value);
      options_.properties[name] = {value, source_};
    } else if (!argument.empty()) {
      options_.others.push_back({argument, source_});
    }
  }

  JvmArguments split(const std::string& text) {
    const auto arguments = split_like_jvm(text);
    if (!arguments) options_.faults.push_back(source_ + ": expected a closing quote, found the end of the options");
    return arguments.value_or(JvmArguments{});
  }

  std::string read(const std::string& path) {
    const auto text = tools::read_file(path);
    if (!text)
      options_.faults.push_back(source_ + ": cannot read the file of options " + path + ": " + text.error().reason());
    return text.value_or("");
  }

  std::string source_;
  JvmOptions options_;
};

// These variables form the command line in kafka-run-class.sh.
void read_script_variables(OptionReader& reader) {
  for (const char* name :
       {"KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS"}) {
    reader.read_script_variable(name);
  }
  if (!variable_text("KAFKA_DEBUG").empty()) reader.read_script_variable("JAVA_DEBUG_OPTS");
  reader.read_script_variable("KAFKA_OPTS");
  reader.read_script_variable("EXTRA_ARGS");
}

}  // namespace

void JvmOptions::set_command_line(std::vector<std::string> options) { java_command_line = std::move(options); }

JvmOptions JvmOptions::of_process() {
  OptionReader reader;
  reader.read_jvm_variable("JAVA_TOOL_OPTIONS");
  reader.read_launcher_variable("JDK_JAVA_OPTIONS");
  if (java_command_line) reader.read_command_line(*java_command_line);
  else read_script_variables(reader);
  reader.read_jvm_variable("_JAVA_OPTIONS");
  return reader.take();
}

std::optional<std::string> JvmOptions::find(std::string_view name) const {
  const auto at = properties.find(name);
  if (at == properties.end()) return std::nullopt;
  return at->second.value;
}

std::string find_java_property(std::string_view name) { return JvmOptions::of_process().find(name).value_or(""); }

}  // namespace hayward::config
