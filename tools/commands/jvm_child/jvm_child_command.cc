// See jvm_child.h.
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <mutex>
#include <thread>

#include "engine/core/broker_alias.h"
#include "log/io/names.h"
#include "tools/commands/jvm_child/jvm_child.h"
#include "tools/commands/steps.h"
#include "tools/lib/base/disk.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/wait.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/log_copy/broker_copy.h"
#include "tools/server/launcher/java_command.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/process/other_processes.h"
#include "tools/server/process/report_error.h"
#include "tools/server/run/directories.h"
#include "tools/server/run/server.h"
#include "tools/server/security/key_store/fips_mode.h"

namespace hayward::tools {
namespace {

using namespace std::chrono_literals;

// Kafka's stop script does not wait, so the next start often comes while the old process is still ending.
constexpr auto wait_for_old_process = 10s;
constexpr int poll_interval_ms = 100;

// The thread of the pipes can be blocked until the process ends, so it shares this.
struct Pipes {
  std::FILE* to_jvm = nullptr;
  std::mutex mutex;
  std::string news;  // unlike the metrics, it is never replaced by a later text
  std::string metrics;

  void send(const std::string& text) const {
    std::fputs(text.c_str(), to_jvm);
    std::fflush(to_jvm);
  }

  int ask(const std::string& line) const {
    send(line + "\n");
    const int answer = std::getchar();
    if (answer == EOF) throw Stop(exit_failed, "the JVM has given up the start");
    return answer;
  }

  void serve() {
    for (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, poll_interval_ms) <= 0;) {
      std::unique_lock lock(mutex);
      const std::string text = std::exchange(news, {}) + std::exchange(metrics, {});
      lock.unlock();
      if (!text.empty()) send(text);
    }
    ::kill(::getpid(), ParentJvm::stop_signal);
  }
};

class Child final : public ParentJvm {
 public:
  Child(const config::ServerConfig& config, std::FILE* to_jvm) : config_(config) { pipes_->to_jvm = to_jvm; }

  // Returns the level with which Kafka would begin an empty log.
  std::int16_t wait_until_accepted() {
    const auto identity = or_stop(read_identity(config_.log, config_.node.node_id), exit_refused);
    const core::Endpoint& own = own_endpoint(config_.node);
    return static_cast<std::int16_t>(pipes_->ask(fmt::format("node {} {} {} {}", config_.node.node_id.value,
                                                             core::alias_of(config_.node.node_id).value,
                                                             address_of(own), printable(identity.cluster_id))));
  }

  // Takes Kafka's lock, which keeps all others out until the log has its own.
  void lock() {
    const auto& directory = config_.log.metadata_dir;
    const auto is_in_use = [&] {
      return has_lock_holder(directory / log::lock_name) || has_lock_holder(directory / log::own_lock_name) ||
             find_other_writer(directory);
    };
    Wait wait(wait_for_old_process, std::chrono::milliseconds{poll_interval_ms});
    while (is_in_use() && wait.again()) continue;
    if (auto existing = recovery::lock_if_used(directory)) lock_.emplace(std::move(*existing));
    recovery::lock_for_writing(directory, lock_);
  }

  void wait_until_allowed(const core::LogState& log, const core::Image& image) override {
    const auto& directory = config_.log.metadata_dir;
    if (config_.has_broker) {
      if (const auto conflict = find_alias_conflict(config_.node, image)) refuse("{}", *conflict);
      recovery::hide_progress();
      if (const auto aside = recovery::prepare_broker_copy(directory, config_.node, log))
        report_error(
            exit_ok,
            "warning: the broker's copy of the log is damaged, and has records that this voter lacks. It is kept in " +
                aside->string() + ", which you can delete when the node has caught up");
    }
    pipes_->ask("loaded");
    recovery::refuse_other_writer(directory);
    if (config_.log.metadata_dir_has_partitions) lock_.reset();
    std::thread([pipes = pipes_] { pipes->serve(); }).detach();
  }

  void tell_caught_up(Offset committed) override {
    const std::scoped_lock lock(pipes_->mutex);
    pipes_->news = fmt::format("committed {}\n", committed.value);
  }

  void show_metrics(std::string text) override {
    const std::scoped_lock lock(pipes_->mutex);
    pipes_->metrics = std::move(text) + "end\n";
  }

 private:
  const config::ServerConfig& config_;
  std::optional<recovery::File> lock_;
  const std::shared_ptr<Pipes> pipes_ = std::make_shared<Pipes>();
};

// systemd and terminals signal both processes, but the broker needs its controller for a clean shutdown.
void leave_signals_to_jvm() {
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) std::signal(number, SIG_IGN);
  const sigset_t stop = ParentJvm::stop_signals();
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  ::unsetenv("NOTIFY_SOCKET");
}

std::expected<Properties, config::Faults> read_settings_of(const std::string& parent) {
  std::vector<std::string> arguments = arguments_in_proc("/proc/" + parent + "/cmdline");
  if (!arguments.empty()) arguments.erase(arguments.begin());
  const auto command = launcher::take_java_command(arguments, "/proc/" + parent);
  if (!command) return std::unexpected(config::Faults{"the command line of the JVM names no file of a controller"});
  key_store::fips_mode();
  return command->settings;
}

}  // namespace

int check_before_java(const std::string& parent) {
  const auto settings = check_settings(read_settings_of(parent), config::Purpose::storage);
  const auto& directory = settings.log.metadata_dir;
  if (!std::filesystem::exists(directory / log::combined_directory_name)) return exit_ok;
  recovery::hide_progress();
  try {
    const recovery::Copy voter = recovery::read_log(directory / log::partition_directory_name);
    return recovery::copy_has_more_metadata(directory, voter.epoch, voter.end) ? exit_refused : exit_ok;
  } catch (const std::runtime_error&) {  // this proves nothing, so Java's controller decides
    return exit_failed;
  }
}

int run_as_jvm_child(const std::string& parent) {
  // In this order, the end of the JVM cannot be missed.
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || std::to_string(::getppid()) != parent)
    throw Stop(exit_usage, "this process is not the child of " + parent);
  leave_signals_to_jvm();
  auto settings = check_settings(read_settings_of(parent), config::Purpose::serve);
  raise_descriptor_limit();
  // From here on, no line of the log may wait for the JVM.
  std::FILE* to_jvm = ::fdopen(::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0), "w");
  if (to_jvm == nullptr || ::dup2(STDOUT_FILENO, STDERR_FILENO) < 0)
    throw Stop(exit_failed, "cannot use the pipe to the JVM");
  Child child(settings, to_jvm);
  settings.node.default_level = child.wait_until_accepted();
  child.lock();
  return run_server(settings, false, &child);
}

}  // namespace hayward::tools
