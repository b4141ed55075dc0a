// Finds out whether the limits of this process (ulimit) leave room for a controller.
#include <fmt/format.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <mutex>
#include <system_error>
#include <thread>

#include "engine/base/counted.h"
#include "engine/host/shard/shard_thread.h"
#include "tools/commands/check/check.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/run/shard_count.h"

namespace hayward::tools::check {
namespace {

bool can_open_descriptors(std::size_t count) {
  std::vector<int> opened;
  for (int fd = 0; opened.size() < count && (fd = ::eventfd(0, EFD_CLOEXEC)) >= 0;) opened.push_back(fd);
  for (const int fd : opened) ::close(fd);
  return opened.size() == count;
}

// Has `count` threads at the same time. Throws std::system_error if that is not allowed.
void start_idle_threads(std::size_t count) {
  std::mutex mutex;
  std::vector<std::jthread> threads;
  const std::lock_guard until_all_have_started(mutex);
  while (threads.size() < count) threads.emplace_back([&mutex] { const std::lock_guard wait(mutex); });
}

// Starts the threads and rings of all shards, and asks for the threads and descriptors that a controller needs besides
// them. Their numbers depend on the load, so this asks for some more than an idle controller has.
std::expected<ring::Backend, std::string> start_shards(const config::ServerConfig& settings) {
  constexpr std::size_t for_log_and_first_clients = 32;
  constexpr std::size_t for_handshakes_of_shard = 3;
  constexpr std::size_t helper_threads = 8;  // for files, names, certificates and HTTP
  const bool has_tls =
      std::ranges::any_of(settings.security.listeners, [](const auto& each) { return each.tls.has_value(); });
  const auto first = ring::open_port({}, settings.backend);
  if (!first) return std::unexpected(first.error().what);
  const std::uint16_t shards = shard_count(settings.shards);
  const std::vector<int> cores = settings.shards.pin ? cores_to_pin(shards) : std::vector<int>(shards, -1);
  const ring::Backend backend = first->backend == ring::Backend::epoll ? ring::Backend::epoll : settings.backend;
  std::vector<std::unique_ptr<shard::ShardThread>> others;
  try {
    for (std::size_t index = 1; index < shards; ++index) {
      auto thread = shard::ShardThread::start({"shard", cores[index], {}, backend}, [](auto&, auto&) {});
      if (!thread) return std::unexpected(thread.error().what + "; raise the limit, or lower hayward.shards");
      others.push_back(std::move(*thread));
    }
    start_idle_threads(helper_threads + (has_tls ? shards : 0));
  } catch (const std::system_error& error) {
    return std::unexpected(
        fmt::format("cannot start a thread: {}; raise the limit (ulimit -u), or lower hayward.shards", error.what()));
  }
  if (!can_open_descriptors(for_log_and_first_clients + settings.net.listeners.size() +
                            (has_tls ? for_handshakes_of_shard * shards : 0))) {
    return std::unexpected(fmt::format("the limit of {} is too low; raise it to 1024 or more (ulimit -n)",
                                       counted(descriptor_limit(), "open file")));
  }
  return first->backend;
}

}  // namespace

void check_resources(const config::ServerConfig& settings, Findings& findings) {
  raise_descriptor_limit();
  const auto backend = start_shards(settings);
  if (!backend) findings.problem(exit_unavailable, "environment", backend.error());
  else if (*backend == ring::Backend::io_uring) findings.ok("environment", "Hayward would use io_uring");
  else findings.ok("environment", "Hayward would use epoll");

  rlimit file_size{};
  if (::getrlimit(RLIMIT_FSIZE, &file_size) == 0 && std::cmp_less(file_size.rlim_cur, settings.log.segment_bytes)) {
    findings.problem(exit_usage, "environment",
                     fmt::format("a file may have only {}, and a segment of the log has up to {}; remove the "
                                 "limit (ulimit -f)",
                                 counted(file_size.rlim_cur, "byte"), settings.log.segment_bytes));
  }
}

}  // namespace hayward::tools::check
