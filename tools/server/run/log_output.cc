// See log_output.h.
#include "tools/server/run/log_output.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <vector>

#include "engine/base/text.h"
#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/settings.h"

namespace hayward::tools {
namespace {

constexpr const char* advice_on_log = "See \"The log\" in docs/operating/migrate.md";

bool is_open_file(int fd) {
  struct stat status{};
  return ::fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

struct Log4jSetup {
  std::string folder;                 // of Kafka's log files; "": not known
  std::vector<std::string> settings;  // the names of the options and variables that configure log4j
};

Log4jSetup read_log4j_setup() {
  const auto jvm = config::JvmOptions::of_process();
  const char* folder = std::getenv("LOG_DIR");
  Log4jSetup setup{jvm.find("kafka.logs.dir").value_or(folder == nullptr ? "" : folder), {}};
  for (const auto& option : jvm.properties)
    if (option.first.starts_with("log4j")) setup.settings.push_back("-D" + option.first);
  for (const char* name : {"KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_LOG4J_LOGGERS", "LOG4J_CONFIGURATION_FILE"})
    if (std::getenv(name) != nullptr) setup.settings.emplace_back(name);
  return setup;
}

std::string what_falls_silent(const Log4jSetup& setup, bool has_jvm) {
  if (has_jvm)
    return "controller.log and the other files of log4j get the lines of the JVM, but none of the controller. ";
  return "server.log, controller.log, state-change.log, kafka-authorizer.log, kafka-request.log and the GC log" +
         (setup.folder.empty() ? "" : " in " + setup.folder) +
         " get no more lines, and the levels and appenders of log4j" +
         (setup.settings.empty() ? "" : " (" + joined(setup.settings) + ")") + " have no effect. ";
}

}  // namespace

void append_to_output_files() {
  for (const int fd : {STDOUT_FILENO, STDERR_FILENO}) {
    const int flags = ::fcntl(fd, F_GETFL);
    // If this fails, the log still works as it would without it.
    if (flags >= 0 && is_open_file(fd)) (void)::fcntl(fd, F_SETFL, flags | O_APPEND);
  }
}

std::optional<std::string> log_note_at_start(bool has_jvm) {
  const Log4jSetup setup = read_log4j_setup();
  if (setup.folder.empty() && setup.settings.empty()) return std::nullopt;
  std::string note = "this is Hayward's only log: " + what_falls_silent(setup, has_jvm);
  if (is_open_file(STDOUT_FILENO)) {
    std::error_code error;
    const std::string file = std::filesystem::read_symlink("/proc/self/fd/1", error);
    note += "Hayward does not rotate " + (error ? "this file" : file) + ", so use logrotate with copytruncate. ";
  }
  return note + advice_on_log;
}

std::string log_note_for_check(bool has_jvm) {
  const Log4jSetup setup = read_log4j_setup();
  return "Hayward writes one log, to standard output. With kafka-server-start.sh -daemon, that is " +
         (setup.folder.empty() ? "$LOG_DIR" : setup.folder) + "/kafkaServer.out, which nothing rotates. " +
         what_falls_silent(setup, has_jvm) + advice_on_log;
}

}  // namespace hayward::tools
