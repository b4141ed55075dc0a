// What the surveys of topics find, and that each step keeps to its budget. The tests count work, not time.
#include <gtest/gtest.h>

#include "tests/unit/engine/core/image/image_fixture.h"
#include "tools/server/monitor/topics/offline_causes.h"
#include "tools/server/monitor/topics/topic_details.h"
#include "tools/server/monitor/topics/topic_list.h"

namespace hayward::tools {
namespace {

class TopicViews : public core::testing::ImageTest {
 protected:
  using Ids = std::initializer_list<std::int32_t>;
  using Texts = std::vector<std::string>;

  // The brokers 1 to 3 are fenced, 4 and 5 are active, and all others are not registered.
  TopicViews() {
    set_metadata_version(core::latest_metadata_version(false).level);
    for (std::int32_t id = 1; id <= 5; ++id) apply(broker(id, 0, id <= 3));
  }
  void add(const std::string& topic_name, std::int32_t partitions, Ids replicas, Ids isr, std::int32_t leader) {
    apply(topic(topic_name, ++topics_));
    auto record = partition(topics_, 0, replicas, leader);
    record.isr = ids(isr);
    for (; record.partition_id.value < partitions; ++record.partition_id.value) apply(record);
  }
  bool step(core::Survey& survey, std::size_t units) {
    core::WalkBudget budget(units);
    return survey.advance(image_, budget);
  }
  // Returns the number of steps.
  std::size_t complete(core::Survey& survey, std::size_t units = 1) {
    std::size_t steps = 1;
    while (!step(survey, units)) ++steps;
    return steps;
  }
  static Texts names_in(const TopicList& list) {
    Texts names;
    for (const auto& [topic_name, row] : list.rows()) names.push_back(topic_name);
    return names;
  }
  Texts found(TopicList::Question question) {
    TopicList list(std::move(question));
    complete(list);
    return names_in(list);
  }

  const std::string last_resort =
      "As a last resort, `hayward replicas elect` makes the most complete available replica the leader, and the "
      "messages that it lacks are lost. A plain unclean election would choose broker 4 without comparing the logs.";
  const std::string had_all = " had all committed messages, but a crash can lose the last writes.";
  std::uint64_t topics_ = 0;
};

TEST_F(TopicViews, OfflinePartitionsAreGroupedByWhatKeepsTheirBestReplicaAway) {
  add("healthy", 5, {4, 5}, {4, 5}, 4);
  add("a", 1000, {1, 2, 3}, {3}, -1);
  add("b", 2, {2, 1, 4}, {2, 1}, -1);
  add("c", 1, {1, 2}, {1, 2}, -1);
  add("gone", 1, {1, 9}, {9}, -1);
  add("unclean", 2, {4, 5}, {}, -1);
  OfflineSurvey survey;
  EXPECT_EQ(complete(survey, 100), 11u);
  const auto& causes = survey.causes().all();
  ASSERT_EQ(causes.size(), 3u);
  const OfflineCause& fenced = causes.at(Obstacle::fenced);
  EXPECT_EQ(fenced.text(), "1,003 partitions of 3 topics are offline because brokers 1, 2 and 3 are fenced.");
  EXPECT_EQ(fenced.first_topics, (Texts{"a", "b", "c"}));
  EXPECT_EQ(fenced.advice(), (Texts{"For 1,000 partitions: Start broker 3 with its disks. It" + had_all,
                                    "For 3 partitions: Start brokers 1 and 2 with their disks. They" + had_all,
                                    "For 2 partitions: " + last_resort}));
  EXPECT_EQ(causes.at(Obstacle::unregistered).text(),
            "1 partition of 1 topic is offline because broker 9 is not registered.");
  EXPECT_EQ(causes.at(Obstacle::not_in_sync).text(),
            "2 partitions of 1 topic are offline because no replica that is in sync can lead.");
  EXPECT_EQ(causes.at(Obstacle::not_in_sync).advice().front(), "No replica can be elected cleanly.");
}

TEST_F(TopicViews, ABrokerThatRunsWithoutItsDiskIsNotToBeStarted) {
  const auto advice = [&](const std::string& topic_name, std::int32_t other, Ids isr) {
    apply(topic(topic_name, ++topics_));
    auto record = partition(topics_, 0, {4, other}, -1);
    record.isr = ids(isr);
    record.directories = dirs({99, static_cast<std::uint64_t>(other)});
    apply(record);
    return advice_of(diagnose(image_, at(topics_, 0)).remedy);
  };
  const std::string no_new_disk = " A new, empty disk does not bring the messages back.";
  const std::string disk = "Restart broker 4 with its missing disk. It" + had_all + no_new_disk;
  EXPECT_EQ(advice("other-runs", 5, {4}), disk);
  EXPECT_EQ(advice("other-is-fenced", 1, {4}), disk +
                                                   " If the disk is lost for good, start broker 1 with its disks, so "
                                                   "that an unclean election can choose its older copy.");
  EXPECT_EQ(advice("other-is-in-sync", 1, {4, 1}),
            "Start broker 1 with its disks, and restart broker 4 with its missing disk. They" + had_all + no_new_disk);
}

TEST_F(TopicViews, ACauseWithAThousandBrokersStaysShort) {
  for (std::int32_t id = 100; id < 1100; ++id) add("on-" + std::to_string(id), 1, {id}, {id}, -1);
  OfflineSurvey survey;
  complete(survey);
  const OfflineCause& cause = survey.causes().all().at(Obstacle::unregistered);
  EXPECT_TRUE(cause.text().ends_with("108, 109 and 990 others are not registered.")) << cause.text();
  EXPECT_EQ(cause.remedies.size(), OfflineCause::most_counted_remedies);
  ASSERT_EQ(cause.advice().size(), 6u);
  EXPECT_TRUE(cause.advice()[4].starts_with("For 996 partitions: Other brokers are needed."));
}

TEST_F(TopicViews, TheListFiltersByNameTroubleAndBroker) {
  add("Orders", 3, {4, 5}, {4, 5}, 4);
  add("old-orders", 3, {1, 4}, {4}, 4);
  add("payments", 3, {1, 2}, {2}, -1);
  EXPECT_EQ(found({}), (Texts{"Orders", "old-orders", "payments"}));
  EXPECT_EQ(found({.search = "oRDers"}), (Texts{"Orders", "old-orders"}));
  EXPECT_EQ(found({.filter = PartitionFilter::troubled}), (Texts{"old-orders", "payments"}));
  EXPECT_EQ(found({.filter = PartitionFilter::offline}), (Texts{"payments"}));
  EXPECT_EQ(found({.filter = PartitionFilter::troubled, .broker = NodeId{4}}), (Texts{"old-orders"}));
  EXPECT_EQ(found({.search = ".*"}), Texts{});
}

TEST_F(TopicViews, ThePagesHaveEachTopicOnceInBothDirections) {
  for (int i = 0; i < 130; ++i) {
    const int number = 1000 + i * 37 % 130;  // not in the order of the names
    add(std::to_string(number), 1 + number % 3, {4}, {4}, 4);
  }
  const auto expect_page = [&](TopicList::Question question, std::size_t first, std::size_t size) {
    TopicList list(std::move(question));
    complete(list, 2);
    EXPECT_EQ(list.matches(), 130u);
    EXPECT_EQ(list.skipped(), first);
    EXPECT_EQ(list.rows().size(), size);
    std::size_t number = 1000 + first;
    for (const auto& [topic_name, row] : list.rows()) {
      EXPECT_EQ(topic_name, std::to_string(number));
      EXPECT_EQ(row.counts.all, 1 + number++ % 3);
    }
  };
  expect_page({}, 0, 50);
  expect_page({.after = "1049"}, 50, 50);
  expect_page({.after = "1099"}, 100, 30);
  expect_page({.after = "1129"}, 130, 0);
  expect_page({.before = "1100"}, 50, 50);
  expect_page({.before = "1020"}, 0, 20);
}

TEST_F(TopicViews, AListEndsAlthoughTopicsComeAndGo) {
  for (const char* topic_name : {"a", "b", "c"}) add(topic_name, 10, {4}, {4}, 4);
  TopicList list({});
  ASSERT_FALSE(step(list, 5));
  apply(records::RemoveTopicRecord{core::testing::topic_id(1)});
  for (int i = 0; i < 100 && !step(list, 5); ++i) add("new-" + std::to_string(i), 10, {4}, {4}, 4);
  EXPECT_TRUE(list.is_complete());
  EXPECT_EQ(names_in(list), (Texts{"b", "c"}));
  EXPECT_EQ(list.rows().at("b").counts.all, 10u);
}

TEST_F(TopicViews, SurveysEndIfASnapshotReplacesTheImage) {
  add("orders", 10, {1}, {1}, -1);
  TopicList list({});
  TopicDetails details("orders", PartitionFilter::all, 1);
  OfflineSurvey offline;
  const std::initializer_list<core::Survey*> surveys = {&list, &details, &offline};
  for (core::Survey* survey : surveys) ASSERT_FALSE(step(*survey, 5));
  image_.take(core::Image());
  for (core::Survey* survey : surveys) EXPECT_TRUE(step(*survey, 5));
  EXPECT_TRUE(list.rows().empty());
  EXPECT_FALSE(details.id());
}

TEST_F(TopicViews, FourHundredThousandTopicsTakeManySmallSteps) {
  for (int i = 0; i < 400'000; ++i) add("topic-" + std::to_string(i), 1, {4}, {4}, 4);
  TopicList search({.search = "-399999"}), troubled({.filter = PartitionFilter::troubled});
  EXPECT_EQ(complete(search, 1000), 401u);
  EXPECT_EQ(names_in(search), Texts{"topic-399999"});
  EXPECT_EQ(complete(troubled, 1000), 800u);
  EXPECT_EQ(troubled.total(), 400'000u);
  OfflineSurvey offline;
  EXPECT_EQ(complete(offline, 1000), 1u);
}

TEST_F(TopicViews, ATopicWithTwoHundredThousandPartitionsTakesManySmallSteps) {
  add("huge", 200'000, {1, 4}, {1}, -1);
  TopicDetails details("huge", PartitionFilter::offline, 2000);
  EXPECT_EQ(complete(details, 1000), 200u);
  EXPECT_EQ(details.counts().offline, 200'000u);
  ASSERT_EQ(details.rows().size(), TopicDetails::page_size);
  EXPECT_EQ(details.rows().back().index.value, 199'999);
  EXPECT_EQ(advice_of(details.rows().back().diagnosis),
            (Texts{"Broker 1 is fenced.", "Broker 4 is active, but not in sync.",
                   "Start broker 1 with its disks. It" + had_all, last_resort}));
  TopicList list({});
  EXPECT_EQ(complete(list, 1000), 201u);
}

}  // namespace
}  // namespace hayward::tools
