// Host names are resolved on threads, and the results return through a real ring. Most tests use a fake name server,
// which can be slow.
#include "net/system/resolver.h"

#include <condition_variable>
#include <map>
#include <mutex>

#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

// Returns one address for each letter of the name. The name "slow" gets its result only after release().
// "fading" is found only once. Then the name server fails, except that its fourth answer says that the name is gone.
class NameServer {
 public:
  NameRecord look_up(const std::string& host, std::uint16_t port) {
    std::unique_lock lock(mutex_);
    ++asked_[host];
    if (host == "slow") released_.wait(lock, [&] { return open_; });
    Addresses addresses;
    while (addresses.size() < host.size()) addresses.push_back(numeric_address("127.0.0.1", port).front());
    if (host == "fading" && asked_[host] > 1) return {.error = "failed", .name_server_failed = asked_[host] != 4};
    return {.addresses = addresses};
  }
  void release() {
    const std::lock_guard lock(mutex_);
    open_ = true;
    released_.notify_all();
  }
  int asked(const std::string& host) {
    const std::lock_guard lock(mutex_);
    return asked_[host];
  }

 private:
  std::mutex mutex_;
  std::condition_variable released_;
  bool open_ = false;
  std::map<std::string, int> asked_;
};

class ResolverTest : public testing::Test {
 protected:
  void TearDown() override {
    names->release();
    ring.reset();  // destroy the ring before the memory into which it reads
  }
  void ask(const std::string& host) {
    resolver->resolve(host, 9093,
                      [this, host](const Addresses& addresses) { found[host].push_back(addresses.size()); });
  }
  bool run_until(const std::function<bool()>& ready) {
    const std::int64_t until_ns = ring->now_ns() + 60'000'000'000;
    while (!ready() && ring->now_ns() < until_ns) {
      if (ring->run_once(/*wait=*/false) == 0) sched_yield();
    }
    return ready();
  }

  std::shared_ptr<NameServer> names = std::make_shared<NameServer>();
  std::unique_ptr<ring::Port> ring = open_real_port();
  // The threads may run longer than the test, so they share the ownership of `names`.
  std::unique_ptr<Resolver> resolver = make_resolver(
      *ring, [names = names](const std::string& host, std::uint16_t port) { return names->look_up(host, port); });
  std::map<std::string, std::vector<std::size_t>> found;
};

TEST_F(ResolverTest, ASlowNameDoesNotDelayOthers) {
  ask("slow");
  ask("quick");
  ASSERT_TRUE(run_until([&] { return found.contains("quick"); }));
  EXPECT_EQ(found["quick"], std::vector<std::size_t>{5});
  EXPECT_FALSE(found.contains("slow"));
}

TEST_F(ResolverTest, RepeatedRequestsForANameShareOneLookup) {
  ask("slow");
  ASSERT_TRUE(run_until([&] { return names->asked("slow") == 1; }));
  ask("slow");
  ask("slow");
  names->release();
  ASSERT_TRUE(run_until([&] { return found["slow"].size() == 3; }));
  EXPECT_EQ(names->asked("slow"), 1);
  ask("slow");
  ASSERT_TRUE(run_until([&] { return found["slow"].size() == 4; }));
  EXPECT_EQ(names->asked("slow"), 2) << "a later request needs a new lookup";
}

TEST_F(ResolverTest, ANameKeepsItsAddressesUntilTheNameServerSaysThatItIsGone) {
  for (std::size_t count = 1; count <= 5; ++count) {
    ask("fading");
    ASSERT_TRUE(run_until([&] { return found["fading"].size() == count; }));
  }
  EXPECT_EQ(found["fading"], (std::vector<std::size_t>{6, 6, 6, 0, 0}));
  EXPECT_EQ(resolver->last_result("fading", 9093).error, "failed");
}

TEST_F(ResolverTest, ANumericAddressNeedsNoLookup) {
  ask("127.0.0.1");
  ask("::1");
  EXPECT_EQ(found["127.0.0.1"], std::vector<std::size_t>{1});
  EXPECT_EQ(found["::1"], std::vector<std::size_t>{1});
}

TEST(SystemLookUp, FindsLocalhostAndReturnsIpv4AddressesFirst) {
  const Addresses addresses = system_look_up("localhost", 9093);
  ASSERT_FALSE(addresses.empty());
  bool six = false;
  for (const ResolvedAddress& address : addresses) {
    EXPECT_FALSE(six && address.storage.ss_family == AF_INET);
    six = address.storage.ss_family == AF_INET6;
  }
  EXPECT_TRUE(system_look_up("no-such-name.invalid", 9093).empty());
}

TEST(NameOfHost, OnlyAddressesAreTranslatedToHostNames) {
  EXPECT_EQ(name_of_host("127.0.0.1"), "localhost");
  EXPECT_EQ(name_of_host("some-name"), "some-name");
}

}  // namespace
}  // namespace hayward::net
