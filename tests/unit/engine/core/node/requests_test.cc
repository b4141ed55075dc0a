// Complete, truncated and damaged requests of all supported APIs. Each leads to a response or a closed connection, and
// the controller continues.
#include <gtest/gtest.h>

#include <set>

#include "engine/core/control/request/context.h"
#include "engine/core/image/invariants.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/create_partitions_request.h"
#include "schemas/messages/create_partitions_response.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core {
namespace {

using namespace messages;

// A controller with one broker. The broker has the id 100 and is unfenced.
class Requests : public ::testing::Test {
 protected:
  Requests() {
    machine.boot_and_start();
    broker_epoch = start_broker(machine);
  }

  void expect_unharmed(const std::string& what) {
    ASSERT_EQ(machine.failure(), "") << what;
    ASSERT_TRUE(machine.node().view().active) << what;
    ASSERT_EQ(machine.node().view().epoch, Epoch{1}) << what;
  }

  std::vector<Sample> samples() { return sample_requests(broker_epoch.value, 1); }

  Machine machine;
  BrokerEpoch broker_epoch{};
};

TEST_F(Requests, EverySupportedApiAnswersAValidRequest) {
  std::set<std::int16_t> answered_keys;
  std::uint32_t slot = 0;
  for (const Sample& sample : samples()) {
    machine.send_encoded_request(++slot, sample.api_key, sample.version, sample.body);
    machine.finish_all_writes();
    machine.advance_time_ms(500);  // the response to a Fetch request may wait for new records
    machine.finish_all_writes();
    EXPECT_TRUE(machine.answered(slot)) << sample.name << " v" << sample.version;
    EXPECT_FALSE(machine.closed(slot)) << sample.name << " v" << sample.version;
    expect_unharmed(sample.name);
    answered_keys.insert(sample.api_key);
  }
  for (const ServedApi& api : served_apis()) {
    const bool is_envelope = api.key == 58;
    EXPECT_TRUE(is_envelope || answered_keys.contains(api.key)) << api.key;
  }
}

TEST_F(Requests, ATruncatedRequestClosesTheConnection) {  // cases.md row 97
  std::uint32_t slot = 0;
  for (const Sample& sample : samples()) {
    for (std::size_t length = 0; length < sample.body.size(); ++length) {
      const Buffer cut(sample.body.begin(), sample.body.begin() + static_cast<std::ptrdiff_t>(length));
      machine.send_encoded_request(++slot, sample.api_key, sample.version, cut);
      EXPECT_TRUE(machine.closed(slot)) << sample.name << " v" << sample.version << " at " << length;
      EXPECT_FALSE(machine.answered(slot));
    }
    expect_unharmed(sample.name);
  }
}

// If a request is too large, the controller gets only its beginning, and answers with an error. It closes the
// connection instead after a Fetch or FetchSnapshot request, and if the response would have to list the items of the
// request.
TEST_F(Requests, ARequestThatIsTooLargeIsRefused) {
  const std::set<std::int16_t> unanswered = {1, 19, 20, 30, 31, 32, 33, 37, 43, 44, 45, 49, 51, 59};
  std::uint32_t slot = 0;
  for (const Sample& sample : samples()) {
    machine.send_encoded_request(++slot, sample.api_key, sample.version,
                                 Bytes(sample.body).first(sample.body.size() / 2), true);
    const bool answers = !unanswered.contains(sample.api_key);
    EXPECT_EQ(machine.answered(slot), answers) << sample.name << " v" << sample.version;
    EXPECT_EQ(machine.closed(slot), !answers) << sample.name << " v" << sample.version;
    expect_unharmed(sample.name);
  }
  machine.send_encoded_request(++slot, EnvelopeRequest::api_key, 0, {}, true);
  // After the error NOT_CONTROLLER, the broker would send the Envelope again. After UNSUPPORTED_VERSION, it would close
  // the client's connection, and the client would repeat its request. So the response must not contain these errors.
  EXPECT_EQ(machine.answer<EnvelopeResponse>(slot)->error_code, ErrorCode::policy_violation);
}

TEST_F(Requests, TooManyTopicsGetKafkasTextForTooManyPartitions) {
  const std::size_t count = max_records_per_user_operation + 1;
  const std::vector<CreateTopicsRequest::CreatableTopic> new_topics(count);
  CreateTopicsRequest create;
  create.topics = Array<CreateTopicsRequest::CreatableTopic>(new_topics.data(), count);
  machine.ask(1, create, 7);
  const auto not_created = machine.answer<CreateTopicsResponse>(1);
  ASSERT_EQ(not_created->topics.size(), count);
  EXPECT_EQ(not_created->topics[0].error_message, "Excessively large number of partitions per request.");

  const std::vector<CreatePartitionsRequest::CreatePartitionsTopic> old_topics(count);
  CreatePartitionsRequest grow;
  grow.topics = Array<CreatePartitionsRequest::CreatePartitionsTopic>(old_topics.data(), count);
  machine.ask(2, grow, 3);
  const auto not_grown = machine.answer<CreatePartitionsResponse>(2);
  ASSERT_EQ(not_grown->results.size(), count);
  EXPECT_EQ(not_grown->results[0].error_message, "Excessively large number of additional partitions per request.");
}

TEST_F(Requests, ADamagedRequestDoesNoHarm) {  // cases.md rows 11 and 97
  std::uint32_t slot = 0;
  for (const Sample& sample : samples()) {
    for (std::size_t at = 0; at < sample.body.size(); ++at) {
      for (const int value : {0x00, 0x01, 0x7f, 0x80, 0xff}) {
        Buffer damaged = sample.body;
        damaged[at] = static_cast<std::byte>(value);
        machine.send_encoded_request(++slot, sample.api_key, sample.version, damaged);
        machine.finish_all_writes();
        const bool waits = sample.api_key == 1 && !machine.answered(slot) && !machine.closed(slot);
        EXPECT_TRUE(waits || machine.answered(slot) != machine.closed(slot)) << sample.name << " at " << at;
      }
      expect_unharmed(sample.name + " v" + std::to_string(sample.version) + " byte " + std::to_string(at));
    }
  }
  EXPECT_EQ(check(machine.node().image()), std::nullopt);
  machine.restart_and_start();  // the controller can still replay its log
  EXPECT_TRUE(machine.node().view().active);
}

TEST_F(Requests, AnUnsupportedApiClosesTheConnection) {
  for (const std::int16_t key : {std::int16_t{0}, std::int16_t{3}, std::int16_t{-1}, std::int16_t{32767}}) {
    machine.send_encoded_request(1, key, 0, {});
    EXPECT_TRUE(machine.closed(1)) << key;
  }
  machine.send_encoded_request(1, BrokerHeartbeatRequest::api_key, 99, {});
  EXPECT_TRUE(machine.closed(1));
}

TEST_F(Requests, AResponseWaitsForItsRecords) {
  CreateTopicsRequest create;
  Arena arena;
  CreateTopicsRequest::CreatableTopic topic;
  topic.name = "t";
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  create.topics.push_back(arena, topic);
  machine.ask(1, create);
  EXPECT_FALSE(machine.answered(1));
  // The second response says that the topic already exists, so it must also wait until the topic is committed. The
  // responses to both heartbeats do not wait, because they do not depend on uncommitted changes.
  machine.ask(2, create);
  EXPECT_FALSE(machine.answered(2));
  BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = NodeId{100};
  heartbeat.broker_epoch = BrokerEpoch{broker_epoch.value + 7};
  machine.ask(3, heartbeat);
  EXPECT_EQ(machine.answer<BrokerHeartbeatResponse>(3)->error_code, ErrorCode::stale_broker_epoch);
  heartbeat.broker_epoch = broker_epoch;
  heartbeat.current_metadata_offset = Offset{machine.disk.end().value - 1};
  machine.ask(4, heartbeat);
  EXPECT_TRUE(machine.answered(4));
  machine.flush();
  EXPECT_EQ(machine.answer<CreateTopicsResponse>(1)->topics[0].error_code, ErrorCode::none);
  EXPECT_EQ(machine.answer<CreateTopicsResponse>(2)->topics[0].error_code, ErrorCode::topic_already_exists);
}

TEST_F(Requests, HeartbeatsWaitForTheCommitOfABrokerChange) {
  BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = NodeId{100};
  heartbeat.broker_epoch = broker_epoch;
  heartbeat.current_metadata_offset = Offset{machine.disk.end().value - 1};
  heartbeat.want_fence = true;
  machine.ask(1, heartbeat);
  EXPECT_FALSE(machine.answered(1));
  machine.ask(2, heartbeat);  // this response waits, too: it also shows the fencing, which is not committed yet
  EXPECT_FALSE(machine.answered(2));
  machine.flush();
  EXPECT_TRUE(machine.answer<BrokerHeartbeatResponse>(1)->is_fenced);
  EXPECT_TRUE(machine.answer<BrokerHeartbeatResponse>(2)->is_fenced);
}

TEST_F(Requests, ARequestWithTimeoutZeroGetsTheErrorRequestTimedOut) {
  for (const std::int32_t timeout_ms : {0, -1, INT32_MIN}) {
    Arena arena;
    CreateTopicsRequest create;
    create.timeout_ms = timeout_ms;
    CreateTopicsRequest::CreatableTopic topic;
    topic.name = "late";
    topic.num_partitions = 1;
    topic.replication_factor = 1;
    create.topics.push_back(arena, topic);
    const auto response = machine.asked<CreateTopicsResponse>(create);
    EXPECT_EQ(response.topics[0].error_code, ErrorCode::request_timed_out);
  }
}

TEST_F(Requests, RequestsAreRefusedBeforeTheControllerIsActive) {  // cases.md row 74
  ASSERT_TRUE(machine.restart());
  machine.start();
  BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = NodeId{100};
  heartbeat.broker_epoch = broker_epoch;
  machine.ask(1, heartbeat);
  Arena arena;
  CreateTopicsRequest create;
  create.topics.push_back(arena, {});
  machine.ask(2, create);
  machine.persist();  // R3
  EXPECT_EQ(machine.answer<BrokerHeartbeatResponse>(1)->error_code, ErrorCode::not_controller);
  EXPECT_EQ(machine.answer<CreateTopicsResponse>(2)->topics[0].error_code, ErrorCode::not_controller);
}

TEST_F(Requests, ExpiredLeasesOfAnotherEpochAreIgnored) {
  const std::size_t before = machine.disk.batches.size();
  const BrokerIncarnation expired{NodeId{100}, broker_epoch};
  machine.step(LeasesExpired{Epoch{0}, {expired}});  // ignored, because the controller is in epoch 1
  EXPECT_EQ(machine.disk.batches.size(), before);
  machine.step(LeasesExpired{Epoch{1}, {expired}});
  ASSERT_EQ(machine.disk.batches.size(), before + 1);
  EXPECT_EQ(describe_batch(machine.disk.batches.back()->bytes), "BrokerRegistrationChange v0 100 fenced 1 shutdown 0");
  machine.step(LeasesExpired{Epoch{1}, {expired}});
  EXPECT_EQ(machine.disk.batches.size(), before + 1);
}

}  // namespace
}  // namespace hayward::core
