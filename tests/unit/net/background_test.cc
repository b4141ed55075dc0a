// The class Background runs work on new threads, never on the thread of the shard. If the system allows no more
// threads, it refuses the work.
#include "net/system/background.h"

#include <pthread.h>

#include <thread>

#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

TEST_F(NetTest, BackgroundWorkNeverRunsOnTheEventLoopThread) {
  Background background(*port_);
  pthread_attr_t usual, too_large;
  ASSERT_EQ(::pthread_getattr_default_np(&usual), 0);
  ::pthread_attr_init(&too_large);
  ::pthread_attr_setstacksize(&too_large, std::size_t{1} << 50);  // more than the address space
  ASSERT_EQ(::pthread_setattr_default_np(&too_large), 0);
  int calls = 0;
  EXPECT_FALSE(background.run([&] { ++calls; }, [&] { ++calls; }));
  ::pthread_setattr_default_np(&usual);
  EXPECT_EQ(calls, 0);

  const std::thread::id shard = std::this_thread::get_id();
  std::thread::id worker = shard;
  bool done = false;
  EXPECT_TRUE(background.run([&] { worker = std::this_thread::get_id(); }, [&] { done = true; }));
  EXPECT_TRUE(until([&] { return done; }));
  EXPECT_NE(worker, shard);
  port_.reset();  // destroy the ring before `background`, which it uses
}

}  // namespace
}  // namespace hayward::net
