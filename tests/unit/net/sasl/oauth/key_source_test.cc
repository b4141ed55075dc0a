// The keys of an identity provider are read at the start, and again when a token names an unknown key.
#include "net/sasl/oauth/key_source.h"

#include <gtest/gtest.h>

#include <fstream>
#include <functional>

#include "tests/unit/net/sasl/oauth/signer.h"
#include "tests/unit/stall.h"
#include "tests/unit/temporary_folder.h"

namespace hayward::net::sasl {
namespace {

bool wait_until(const std::function<bool()>& condition, int ms = 60'000) {
  for (int i = 0; i < ms / 10 && !condition(); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return condition();
}

TEST(KeySource, ReadsTheKeysAgainWhenATokenNamesAnUnknownKey) {
  const TemporaryFolder folder;
  const std::string path = folder.path_of("keys.json");
  const std::string first = test::Signer("ES256", "1").key(), second = test::Signer("ES256", "2").key();
  std::ofstream(path) << R"({"keys":[)" << first << "]}";
  std::vector<std::string> warnings;
  std::mutex mutex;
  auto source = KeySource::start({.url = "file://" + path, .warn = [&](const std::string& line) {
                                    const std::lock_guard lock(mutex);
                                    warnings.push_back(line);
                                  }});
  ASSERT_TRUE(source) << source.error();
  EXPECT_EQ((*source)->keys()->size(), 1u);

  std::ofstream(path) << "no keys";
  (*source)->report_unknown_key("2");
  EXPECT_TRUE(wait_until([&] {
    const std::lock_guard lock(mutex);
    return !warnings.empty();
  }));
  EXPECT_EQ((*source)->keys()->size(), 1u) << "the old keys stay until there are new ones";
  std::ofstream(path) << R"({"keys":[)" << first << "," << second << "]}";
  EXPECT_TRUE(wait_until([&] { return (*source)->keys()->size() == 2; }));
}

// Whether keys that return after more than one refresh interval are read before the next interval has passed.
bool reads_returned_keys_soon() {
  const TemporaryFolder folder;
  const std::string path = folder.path_of("later_keys.json");
  const std::string key = test::Signer("ES256", "1").key();
  std::ofstream(path) << R"({"keys":[)" << key << "]}";
  const std::chrono::milliseconds refresh(1000), pause(1);
  auto source = KeySource::start(
      {.url = "file://" + path, .refresh = refresh, .retry_backoff = pause, .retry_backoff_max = pause});
  if (!source) return false;
  std::ofstream(path) << "no keys";
  (*source)->report_unknown_key("2");
  std::this_thread::sleep_for(refresh * 1.1);
  std::ofstream(path) << R"({"keys":[)" << key << "," << key << "]}";
  return wait_until([&] { return (*source)->keys()->size() == 2; }, 600);
}

TEST(KeySource, KeepsTryingToReadTheKeysAfterTheRefreshInterval) {
  EXPECT_TRUE(repeat_after_stall(std::chrono::milliseconds(100), reads_returned_keys_soon));
}

TEST(KeySource, DoesNotStartWithoutKeys) {
  const auto source = KeySource::start({.url = "file:///no/such/file"});
  ASSERT_FALSE(source);
  EXPECT_TRUE(source.error().starts_with("the keys at file:///no/such/file cannot be read: ")) << source.error();
}

}  // namespace
}  // namespace hayward::net::sasl
