// See kafka_names.h.
#include "tools/commands/kafka_names.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <expected>
#include <filesystem>
#include <sstream>

#include "engine/base/secret_parts.h"
#include "tools/server/config/server_config.h"
#include "tools/server/launcher/archive.h"
#include "tools/server/launcher/java_arguments.h"
#include "tools/server/launcher/own_files.h"
#include "tools/server/process/other_processes.h"

namespace hayward::tools {
namespace {

namespace fs = std::filesystem;
using Arguments = std::vector<std::string>;

constexpr std::string_view start_name = "kafka-server-start";

int fail(const std::string& line) {
  std::fprintf(stderr, "%s\n", line.c_str());
  return 1;
}

// --- kafka-storage

int storage(const Arguments& arguments, const RunHayward& run) {
  constexpr std::string_view verbs[] = {"format", "info", "random-uuid", "-h", "--help"};
  if (arguments.empty()) return fail("kafka-storage: error: too few arguments");
  if (std::ranges::find(verbs, arguments[0]) == std::end(verbs)) {
    return fail("kafka-storage: error: argument command: invalid choice: '" + shown_value("", arguments[0]) +
                "' (choose from 'info', 'format', 'random-uuid')");
  }
  return run(arguments) == 0 ? 0 : 1;
}

// --- kafka-server-start

// The path of this program. argv[0] may be only a name if the shell has found the program in $PATH.
fs::path started_path() { return reinterpret_cast<const char*>(::getauxval(AT_EXECFN)); }

// As in Kafka's script, this is $LOG_DIR, or else the folder `logs` beside that of the program.
fs::path folder_of_logs() {
  if (const char* given = std::getenv("LOG_DIR")) return given;
  return fs::absolute(started_path()).parent_path().parent_path() / "logs";
}

// Scripts expect only the lines of this start in the file. But it is the only log, and says why the last run ended, so
// the old file is kept. Each running controller has a lock on its file: a start that is repeated only appends to it.
std::expected<int, std::string> open_output(const fs::path& path) {
  const auto refusal = [](int error) {
    return std::unexpected(std::string(std::strerror(error)) + "; set LOG_DIR to another folder");
  };
  int log = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  const bool is_foreign = log < 0 && errno == EACCES;  // a start as root may have left the file
  if (is_foreign) log = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (log < 0) return refusal(is_foreign ? EACCES : errno);
  if (::flock(log, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
    struct stat old{};
    const bool is_file = ::lstat(path.c_str(), &old) == 0 && S_ISREG(old.st_mode);
    const bool is_kept =
        is_file && old.st_size > 0 && ::rename(path.c_str(), (path.string() + ".previous").c_str()) == 0;
    if (is_foreign && is_file && old.st_size == 0) ::unlink(path.c_str());
    ::close(log);
    log =
        ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, is_kept ? old.st_mode & 0777 : 0644);
    if (log < 0) return refusal(errno);
  } else if (is_foreign) {
    ::close(log);
    return std::unexpected("a controller of another user still writes to this file; stop it first");
  }
  ::flock(log, LOCK_SH | LOCK_NB);
  return log;
}

// Continues in a new process without a terminal. Returns true in the new process, and false in the old one. As in
// Kafka, the output of the new process goes to $LOG_DIR/kafkaServer.out.
bool continue_in_background() {
  const fs::path folder = folder_of_logs();
  std::error_code error;
  fs::create_directories(folder, error);
  const fs::path path = folder / "kafkaServer.out";
  const auto log = open_output(path);
  if (!log) std::exit(fail(path.string() + ": " + log.error()));
  const int dev_null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  const pid_t child = ::fork();
  if (child < 0) std::exit(fail(std::string("cannot start a process: ") + std::strerror(errno)));
  if (child > 0) return false;
  ::setsid();
  ::dup2(dev_null, STDIN_FILENO);
  ::dup2(*log, STDOUT_FILENO);
  ::dup2(*log, STDERR_FILENO);
  return true;
}

// Kafka's stop script, like many others, finds a server by these arguments in the output of `ps`.
const Arguments arguments_for_ps = {"java", launcher::server_class};

// Removes them from the front of the arguments, and returns whether they were there.
bool take_arguments_for_ps(Arguments& arguments) {
  if (std::ranges::mismatch(arguments_for_ps, arguments).in1 != arguments_for_ps.end()) return false;
  arguments.erase(arguments.begin(), arguments.begin() + std::ssize(arguments_for_ps));
  return true;
}

// If this fails, the controller still runs, and our own stop script finds it.
void restart_with_arguments_for_ps(const std::string& called, Arguments arguments) {
  arguments.insert(arguments.begin(), arguments_for_ps.begin(), arguments_for_ps.end());
  arguments.insert(arguments.begin(), called);
  const bool is_archive = std::getenv(launcher::archive_variable) != nullptr;
  launcher::replace_process(is_archive ? launcher::own_program() : started_path(), std::move(arguments));
}

int server_start(const std::string& called, Arguments arguments, const RunHayward& run) {
  if (!take_arguments_for_ps(arguments)) restart_with_arguments_for_ps(called, arguments);
  const bool background = !arguments.empty() && arguments[0] == "-daemon";
  if (background) arguments.erase(arguments.begin());
  if (arguments.empty()) return fail("USAGE: " + called + " [-daemon] server.properties [--override property=value]*");
  if (arguments[0] == "--version" || arguments[0] == "--help") return run({arguments[0]});
  arguments.insert(arguments.begin(), {"run", "-c"});
  ::setenv("LOG_DIR", folder_of_logs().c_str(), 0);  // the first lines of the log name the files that fall silent there
  if (background && !continue_in_background()) return 0;
  return run(arguments) == 0 ? 0 : 1;
}

// --- kafka-server-stop

Arguments command_line(const fs::path& process) {
  Arguments words = arguments_in_proc(process / "cmdline");
  // The movable archive runs the program through a loader, whose five arguments come first (packaging/starter.cc).
  if (words.size() > 5 && words[1] == "--library-path") words.erase(words.begin() + 1, words.begin() + 6);
  return words;
}

// The configuration file of a process that runs a controller; nullopt for all other processes.
std::optional<fs::path> config_of_controller(const fs::path& process, const std::string& program) {
  std::error_code error;
  std::string running = fs::read_symlink(process / "exe", error).filename();
  if (running.ends_with(" (deleted)")) running.resize(running.size() - 10);  // an upgrade has replaced the program
  Arguments words = command_line(process);
  if (error || words.size() < 2) return std::nullopt;
  Arguments arguments(words.begin() + 1, words.end());
  const launcher::JavaArguments java = launcher::parse_java_arguments(arguments);
  const bool is_launched = running == program || (running == "java" && java.has_own_class);
  if (is_launched && java.main_class == launcher::server_class && !java.class_arguments.empty())
    return java.class_arguments[0];
  if (running != program) return std::nullopt;
  if (take_arguments_for_ps(arguments))
    words.erase(words.begin() + 1, words.begin() + 1 + std::ssize(arguments_for_ps));
  const bool start = fs::path(words[0]).filename().string().starts_with(start_name);
  if (!start && words[1] == "container") return fs::path();
  if (!start && words[1] != "run") return std::nullopt;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (start && words[i] != "-daemon") return words[i];
    if ((words[i] == "-c" || words[i] == "--config") && i + 1 < words.size()) return words[i + 1];
    for (const std::string_view form : {"-c=", "--config="}) {
      if (words[i].starts_with(form)) return words[i].substr(form.size());
    }
  }
  return fs::path();
}

bool has_node_id(const fs::path& process, const fs::path& config, const std::string& wanted) {
  // If `config` is a relative path, it starts at the working directory of `process`.
  const auto properties = config::load_properties(process / "cwd" / config, {});
  if (!properties) return false;
  const auto id = properties->find("node.id");
  return id != properties->end() && id->second == wanted;
}

// Like Kafka's script, this does not take a combined node for a "controller".
bool has_role(const fs::path& process, const std::string& wanted) {
  if (std::ranges::count(command_line(process), launcher::with_broker) == 0) return wanted == "controller";
  return config::read_roles({{"process.roles", wanted}}) == config::Roles::combined;
}

int signal_of(std::string name) {
  if (name.starts_with("SIG")) name.erase(0, 3);
  for (int number = 1; number < NSIG; ++number) {
    const char* known = ::sigabbrev_np(number);
    if (name == std::to_string(number) || (known != nullptr && name == known)) return number;
  }
  return 0;
}

int server_stop(const Arguments& arguments) {
  std::string role, node_id;
  for (const std::string& argument : arguments) {
    if (argument.starts_with("--process-role=")) role = argument.substr(15);
    else if (argument.starts_with("--node-id=")) node_id = argument.substr(10);
    else return fail("USAGE: kafka-server-stop [--process-role=controller | --node-id=ID]");
  }
  const char* name = std::getenv("SIGNAL");
  const int signal = signal_of(name != nullptr ? name : "TERM");
  if (signal == 0) return fail(std::string("SIGNAL: no signal has the name ") + name);
  std::error_code error;
  const std::string program = fs::read_symlink("/proc/self/exe", error).filename();
  int stopped = 0;
  for (const fs::directory_entry& process : fs::directory_iterator("/proc", error)) {
    const std::string text = process.path().filename();
    pid_t pid = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), pid).ec != std::errc() || pid == ::getpid()) continue;
    const auto config = config_of_controller(process.path(), program);
    if (!config || (!role.empty() && !has_role(process.path(), role))) continue;
    if (!node_id.empty() && !has_node_id(process.path(), *config, node_id)) continue;
    if (::kill(pid, signal) == 0) ++stopped;
  }
  if (stopped > 0) return 0;
  std::puts("No kafka server to stop");
  return 1;
}

}  // namespace

std::optional<int> run_as_kafka_command(const std::string& called, const Arguments& arguments, const RunHayward& run) {
  std::string name = fs::path(called).filename();
  if (name.ends_with(".sh")) name.resize(name.size() - 3);
  if (name == "kafka-storage") return storage(arguments, run);
  if (name == start_name) return server_start(called, arguments, run);
  if (name == "kafka-server-stop") return server_stop(arguments);
  return std::nullopt;
}

}  // namespace hayward::tools
