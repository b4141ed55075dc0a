// A storm of one kind of event does not push the other kinds off the status page.
#include "tools/server/monitor/recent_events.h"

#include <gtest/gtest.h>

namespace hayward::tools {
namespace {

TEST(RecentEventsTest, AStormReplacesOnlyItsOwnLines) {
  RecentEvents recent;
  recent.add({1, "info", "orders was created", "topics", "topic_created"});
  recent.add({2, "error", "a disk is full"});
  recent.add({3, "warning", "broker 1 was fenced", "brokers", "fenced"});
  for (int i = 0; i < 5000; ++i) {
    recent.add({4, "warning", "offline " + std::to_string(i), "partitions", "offline"});
    recent.add({4, "info", "closed " + std::to_string(i)});
  }
  const std::vector<LogEvent> events = recent.all();
  ASSERT_EQ(events.size(), RecentEvents::capacity);
  EXPECT_EQ(events[0].text, "orders was created");
  EXPECT_EQ(events[1].text, "a disk is full");
  EXPECT_EQ(events[2].text, "broker 1 was fenced");
  EXPECT_EQ(events[198].text, "offline 4999");
  EXPECT_EQ(events[199].text, "closed 4999");
}

TEST(RecentEventsTest, OneKindAloneGetsAllTheRoom) {
  RecentEvents recent;
  for (int i = 0; i < 250; ++i) recent.add({i, "info", "line"});
  EXPECT_EQ(recent.all().size(), RecentEvents::capacity);
  EXPECT_EQ(recent.all().front().wall_ms, 50);
}

}  // namespace
}  // namespace hayward::tools
