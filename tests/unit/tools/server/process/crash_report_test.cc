// Each kind of crash leaves a report, and ends the process by its own signal.
#include "tools/server/process/crash_report.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <latch>
#include <stdexcept>
#include <string>
#include <thread>

#include "engine/host/shard/shard_thread.h"
#include "schemas/runtime/assert.h"

namespace hayward::tools {
namespace {

using testing::KilledBySignal;

// Runs in the child of a death test. A sanitizer's handlers would have priority, so they are removed.
void begin_to_report() {
  const rlimit no_core{};
  ::setrlimit(RLIMIT_CORE, &no_core);
  for (const int number : {SIGSEGV, SIGABRT, SIGBUS}) std::signal(number, SIG_DFL);
  report_crashes();
}

[[gnu::noinline]] void write_to_a_forbidden_page() {
  *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 1;
}

// NOLINTNEXTLINE(misc-no-recursion): the stack must overflow.
[[gnu::noinline]] int recurse(int depth) { return depth < 0 ? 0 : recurse(depth + 1) + 1; }

std::string report_of(const std::string& cause) {
  return "Hayward [0-9.]+\\+[0-9a-z.]+ crashed: " + cause + ", build ID [0-9a-f]{40}\n  #0 [^\n]+\n(  #[^\n]+\n)*" +
         "  #[0-9]+ hayward\\+0x[0-9a-f]+";
}

TEST(CrashReport, AFaultNamesItsAddressAndBeginsWithTheFunctionThatFailed) {
  EXPECT_EXIT((begin_to_report(), write_to_a_forbidden_page()), KilledBySignal(SIGSEGV),
              "crashed: SIGSEGV at address 0x[0-9a-f]+000, [^\n]+\n  #0 hayward\\+0x[0-9a-f]+\n  #1 hayward");
}

TEST(CrashReport, AFailedAssertionHasItsRuleAndAStack) {
  const auto fail = [] { HAYWARD_ASSERT(::getpid() == 0, "a rule"); };
  EXPECT_EXIT((begin_to_report(), fail()), KilledBySignal(SIGABRT),
              "assertion failed: [^\n]+a rule[^\n]+\n" + report_of("SIGABRT, in thread [^,]+"));
}

TEST(CrashReport, AnUncaughtExceptionHasAStack) {
  const auto fail = [] { std::thread([] { throw std::runtime_error("unexpected"); }).join(); };
  EXPECT_EXIT((begin_to_report(), fail()), KilledBySignal(SIGABRT), report_of("SIGABRT, in thread [^,]+"));
}

TEST(CrashReport, AShardWhoseStackOverflowsWritesAShortReport) {
  const auto overflow = [] {
    const auto thread = shard::ShardThread::start({.name = "shard-7", .ring = {}}, [](auto&, auto&) { recurse(0); });
  };
  EXPECT_EXIT((begin_to_report(), overflow()), KilledBySignal(SIGSEGV), "in thread shard-7, .*  #63 [^#]+$");
}

TEST(CrashReport, OfSeveralThreadsThatCrashAtOnceOneWritesAWholeReport) {
  const auto crash_together = [] {
    std::latch all(4);
    std::array<std::jthread, 4> threads;
    for (auto& thread : threads) thread = std::jthread([&] { all.arrive_and_wait(), write_to_a_forbidden_page(); });
  };
  EXPECT_EXIT((begin_to_report(), crash_together()), KilledBySignal(SIGSEGV),
              "^Hayward [^\n]+\n(  #[^\n]+\n)+  #[0-9]+ libc.so[^H]+$");
}

// Otherwise the other threads would go on, and the quorum might not replace this controller.
TEST(CrashReport, AReaderThatHasStoppedOrGoneDoesNotChangeTheEnd) {
  const auto crash_into_pipe = [](bool has_reader, auto crash) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_NONBLOCK) != 0) return;
    while (::write(ends[1], "x", 1) == 1) continue;
    ::fcntl(ends[1], F_SETFL, 0);
    if (!has_reader) ::close(ends[0]);
    ::dup2(ends[1], STDERR_FILENO);
    crash();
  };
  for (const bool has_reader : {true, false}) {
    EXPECT_EXIT((begin_to_report(), crash_into_pipe(has_reader, write_to_a_forbidden_page)), KilledBySignal(SIGSEGV),
                "");
    EXPECT_EXIT((begin_to_report(), crash_into_pipe(has_reader, std::abort)), KilledBySignal(SIGABRT), "");
  }
}

}  // namespace
}  // namespace hayward::tools
