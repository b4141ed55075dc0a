// Surveys leave the controller its time: one runs at once, with rests between them, and more urgent work goes first.
#include "tools/server/monitor/survey_queue.h"

#include <gtest/gtest.h>

#include "schemas/messages/delete_topics_request.h"
#include "tests/unit/engine/core/node/broker_slices.h"
#include "tools/server/monitor/topics/topic_details.h"
#include "tools/server/monitor/topics/topic_list.h"

namespace hayward::tools {
namespace {

class SurveyQueueTest : public ::testing::Test {
 protected:
  std::shared_ptr<const SurveyQueue::Ticket> ask(const std::string& question, std::uint8_t address = 1) {
    core::ClientAddress client;
    client.bytes[3] = address;
    const auto respond = [question] { return HttpResponse{.body = question}; };
    return queue_.ask({question, std::make_shared<TopicList>(TopicList::Question{}), respond}, client);
  }
  // Both threads take a turn.
  void run_at(std::int64_t now_ms) {
    queue_.update(ms_to_ns(now_ms));
    serve();
  }
  void complete_the_last_survey() {
    core::WalkBudget budget(1);
    ASSERT_TRUE(begun_.back()->advance(core::Image(), budget));
    serve();
  }
  void serve() {
    queue_.serve([this](std::shared_ptr<core::Survey> survey) { begun_.push_back(std::move(survey)); });
  }

  SurveyQueue queue_{[] {}};
  std::vector<std::shared_ptr<core::Survey>> begun_;
};

TEST_F(SurveyQueueTest, OneSurveyRunsAtATimeAndARestFollows) {
  const auto first = ask("first"), second = ask("second"), third = ask("third");
  run_at(0);
  run_at(20);
  EXPECT_EQ(begun_.size(), 1u);
  EXPECT_FALSE(first->response);
  complete_the_last_survey();
  run_at(30);
  EXPECT_EQ(first->response->body, "first");
  run_at(89);
  EXPECT_EQ(begun_.size(), 1u);
  run_at(90);
  EXPECT_EQ(begun_.size(), 2u);
  complete_the_last_survey();
  run_at(60'000);
  run_at(60'250);
  EXPECT_EQ(begun_.size(), 3u) << "a survey that had to wait does not cause a long rest";
}

TEST_F(SurveyQueueTest, OneAddressCannotFillTheQueueAndEqualQuestionsAreShared) {
  std::vector<std::shared_ptr<const SurveyQueue::Ticket>> tickets;
  for (std::uint8_t address = 1; address < 10; ++address) {
    for (int i = 0; i < 100; ++i) {
      if (auto ticket = ask(std::to_string(address * 100 + i), address)) tickets.push_back(std::move(ticket));
    }
    EXPECT_EQ(tickets.size(), std::min(address * SurveyQueue::most_of_one_address, SurveyQueue::most_open));
  }
  EXPECT_EQ(ask("100", 77), tickets[0]);
  tickets.clear();
  run_at(0);
  EXPECT_TRUE(begun_.empty()) << "nobody waits for them any more";
  EXPECT_NE(ask("new"), nullptr);
}

class SurveyInANode : public core::BrokerSlices {
 protected:
  SurveyInANode() {
    machine.config.partitions_per_scan = machine.config.records_per_step = machine.config.surveyed_per_step = 10;
    machine.restart_and_start();
    start_brokers(2);
    create_topic("orders", 300, {1, 2});
    finish();
    machine.node().begin_survey(survey);
    machine.step(core::Tick{});
  }

  const std::shared_ptr<TopicDetails> survey = std::make_shared<TopicDetails>("orders", PartitionFilter::all, 1);
};

TEST_F(SurveyInANode, EachStepDoesALittleAndRequestsAreAnsweredInBetween) {
  EXPECT_EQ(survey->counts().all, 10u);
  EXPECT_TRUE(machine.node().only_surveys());
  EXPECT_EQ(beat(1).error_code, ErrorCode::none);
  create_topic("payments", 1, {1});
  EXPECT_FALSE(survey->is_complete());
  finish();
  EXPECT_TRUE(survey->is_complete());
  EXPECT_EQ(survey->counts().all, 300u);
}

TEST_F(SurveyInANode, AFenceGoesFirst) {
  expire({1});
  EXPECT_FALSE(machine.node().only_surveys());
  for (int step = 0; step < 100 && !broker(1).fenced; ++step) {
    machine.step(core::Tick{});
    machine.flush();
  }
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_FALSE(survey->is_complete()) << "alone, it needs 30 steps, and the fence needs 75";
}

TEST_F(SurveyInANode, DoesNotReadHalfOfAChange) {
  messages::DeleteTopicsRequest request;
  request.timeout_ms = 5000;
  request.topics.push_back(arena).name = "orders";
  machine.ask(1, request);
  finish();
  EXPECT_TRUE(survey->is_complete());
  EXPECT_FALSE(survey->id());
  EXPECT_EQ(survey->counts().all, 10u);
}

}  // namespace
}  // namespace hayward::tools
