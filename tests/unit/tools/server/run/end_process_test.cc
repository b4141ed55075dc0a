// The program ends while a thread still uses OpenSSL.
#include "tools/server/process/end_process.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <atomic>
#include <chrono>
#include <thread>

namespace hayward::tools {
namespace {

// Uses OpenSSL until the process ends, like a login that is still running on another thread.
void use_openssl(std::atomic<bool>& running) {
  while (true) {
    EVP_MD* hash = EVP_MD_fetch(nullptr, "SHA256", nullptr);
    if (hash == nullptr) std::abort();
    EVP_MD_free(hash);
    running = true;
  }
}

[[noreturn]] void end_with_a_running_thread() {
  // end_process() must not call exit(), because OpenSSL's exit handler would destroy data that the thread still uses.
  // If exit() were called, the handler below would run after OpenSSL's handler, and sleep. During this time, the thread
  // would certainly use the destroyed data.
  std::atexit([] { std::this_thread::sleep_for(std::chrono::milliseconds(200)); });
  std::atomic<bool> running = false;
  std::thread([&running] { use_openssl(running); }).detach();
  while (!running) std::this_thread::yield();
  std::printf("printed");
  end_process(3);
}

TEST(EndProcess, TheProcessCanEndWhileThreadsAreRunning) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(end_with_a_running_thread(), testing::ExitedWithCode(3), "");
}

}  // namespace
}  // namespace hayward::tools
