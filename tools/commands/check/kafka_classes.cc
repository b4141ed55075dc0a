// Finds out whether Hayward can run beside a Kafka: its JVM rehearses the start of a combined node in a temporary
// folder.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>

#include "tools/commands/check/check.h"
#include "tools/lib/log_copy/private_copy.h"
#include "tools/server/config/text.h"
#include "tools/server/launcher/java_arguments.h"
#include "tools/server/launcher/java_command.h"
#include "tools/server/launcher/own_files.h"
#include "tools/server/process/other_processes.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;

constexpr unsigned longest_rehearsal_s = 120;

struct Installation {
  std::string class_path;
  fs::path working_directory = ".";
  std::string java_home{};  // empty: the Java that the launcher would find
};

// The programs of another user must not run with the rights of this one.
std::optional<Installation> installation_of(const RunningController& running) {
  if (!running.process || running.process->user.id != ::geteuid()) return std::nullopt;
  const fs::path& jvm = running.process->jvm;
  std::vector<std::string> arguments = arguments_in_proc(jvm / "cmdline");
  if (!arguments.empty()) arguments.erase(arguments.begin());
  const auto at = launcher::parse_java_arguments(arguments).class_path_at;
  if (!at) return std::nullopt;
  Installation found{arguments[*at].substr(arguments[*at].starts_with('-') ? arguments[*at].find('=') + 1 : 0),
                     jvm / "cwd"};
  std::error_code ignored;
  if (const fs::path program = fs::read_symlink(jvm / "exe", ignored); program.filename() == "java")
    found.java_home = program.parent_path().parent_path();
  return found;
}

// Returns whether it has succeeded. The JVM writes its output to the file `output`, and its result to `verdict`.
bool rehearse(const Installation& kafka, const fs::path& jar, const fs::path& folder) {
  const pid_t child = ::fork();
  if (child == 0) {
    const int output = ::open((folder / "output").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (::dup2(output, STDOUT_FILENO) < 0 || ::dup2(output, STDERR_FILENO) < 0) ::_exit(exit_failed);
    std::error_code ignored;  // only a relative class path needs the directory
    fs::current_path(kafka.working_directory, ignored);
    if (!kafka.java_home.empty()) ::setenv("HAYWARD_JAVA_HOME", kafka.java_home.c_str(), 0);
    // These can name agents, which would want the ports of the running node.
    for (const char* name : {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"}) ::unsetenv(name);
    ::alarm(longest_rehearsal_s);
    ::_exit(launcher::become_real_java({"-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp",
                                        jar.string() + ":" + kafka.class_path, "hayward.kafka.Rehearsal", folder}));
  }
  int status = 0;
  return child > 0 && ::waitpid(child, &status, 0) == child && status == 0;
}

}  // namespace

void check_kafka_classes(const std::string& kafka, const RunningController& running, Findings& findings) {
  const auto jar = launcher::find_own_jar();
  if (!jar) return findings.problem(exit_usage, "kafka", launcher::missing_jar);
  const auto installation = kafka.empty() ? installation_of(running) : Installation{kafka + "/libs/*"};
  if (!installation)
    return findings.note("kafka",
                         "its classes were not tried, because no JVM of this node was found. Add --kafka FOLDER");
  try {
    const recovery::PrivateCopy scratch;
    const fs::path folder = fs::absolute(scratch.path());
    const bool works = rehearse(*installation, *jar, folder);
    const auto verdict = read_file(folder / "verdict");
    if (verdict && works) return findings.ok("kafka", *verdict);
    if (verdict) return findings.problem(exit_usage, "kafka", "this node would run plain Java, because " + *verdict);
    const auto lines = config::split_list(read_file(folder / "output").value_or(""), '\n');
    findings.problem(exit_usage, "kafka",
                     "cannot try its classes: " + (lines.empty() ? "Java said nothing" : lines[0]));
  } catch (const std::runtime_error& error) {
    findings.problem(exit_usage, "kafka", std::string("cannot try its classes: ") + error.what());
  }
}

}  // namespace hayward::tools::check
