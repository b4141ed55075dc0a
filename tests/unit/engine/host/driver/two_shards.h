// Shard 0 and one other shard, both on the test's thread.
#pragma once

#include "engine/host/driver/broker_shard.h"
#include "engine/host/driver/shard_set.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/fetch_request.h"
#include "tests/unit/engine/host/driver/fakes.h"

namespace hayward::driver {

inline core::ConnectionId connection(std::uint16_t shard, std::uint32_t slot) {
  return {.slot = slot, .generation = 1, .shard = shard};
}

class ShardsTest : public ::testing::Test {
 protected:
  ShardsTest() : net_0_(calls_0_), net_1_(calls_1_) {
    set_.attach(net_0_);
    shard_.attach(net_1_);
    events_ = shard_.net_events();
    start();
  }

  void start() {
    set_.set_log_end(Offset{100});
    set_.send(core::PublishClusterAccess{std::make_shared<const core::AccessRules>(core::AuthorizerConfig{})});
    set_.send(core::ResetLeases{Epoch{3}});
    deaf_time_.leases_reset({Epoch{3}}, {port_.now});
    set_.send(core::GrantLease{broker, no_offset, {port_.now}});
    set_.send(core::PublishBroker{broker, false, Offset{0}, {}, std::nullopt});
    set_.send(core::SignOfLife{{port_.now}});
    run_both();
  }
  // Runs shard 1, then `in_between`, then shard 0.
  void run_both(const std::function<void()>& in_between = [] {}) {
    set_.flush();
    shard_.run_once(true);
    in_between();
    run_controller(0);
  }
  void run_controller(unsigned completions) {
    const MonoTime now{port_.now};
    set_.receive(now, {.event = [this](const core::Event& event) { record(event); },
                       .request =
                           [this](const core::Request& request) {
                             log_.push_back("request " + std::to_string(request.api_key) + " " +
                                            std::string(*request.client_id) + " " +
                                            std::to_string(request.body.size()));
                           },
                       .paused = [this](core::Pause pause) { deaf_time_.add(pause); }});
    for (const auto& expired : set_.take_expired(completions, now, deaf_time_)) record(expired);
    set_.flush();
  }
  void record(const core::Event& event) {
    if (std::holds_alternative<core::BrokerContacts>(event)) log_.push_back("contacts");
    if (std::holds_alternative<core::ObserverContacts>(event)) log_.push_back("observers");
    if (std::holds_alternative<core::LeasesExpired>(event)) log_.push_back("expired");
    if (std::holds_alternative<core::ConnectionClosed>(event)) log_.push_back("closed");
  }
  core::Request heartbeat(core::ConnectionId from, bool want_fence = false) {
    messages::BrokerHeartbeatRequest message;
    message.broker_id = broker.id;
    message.broker_epoch = broker.epoch;
    message.current_metadata_offset = Offset{50};
    message.want_fence = want_fence;
    body_.resize(encoded_size(message, 2));
    Writer writer(body_);
    encode(writer, message, 2);
    core::Request request;
    request.connection = from;
    request.api_key = 63;
    request.api_version = 2;
    request.client_id = "seven";
    request.body = body_;
    request.arrival = {port_.now};
    return request;
  }
  // Returns a Fetch request from `replica` in epoch 3. The replica already knows the high watermark `known`.
  core::Request fetch(core::ConnectionId from, std::int64_t offset, NodeId replica = broker.id,
                      std::int64_t known = 100) {
    Arena arena;
    messages::FetchRequest message;
    message.replica_state.replica_id = replica;
    message.max_wait_ms = 500;
    messages::FetchRequest::FetchPartition partition;
    partition.current_leader_epoch = partition.last_fetched_epoch = Epoch{3};
    partition.fetch_offset = Offset{offset};
    partition.high_watermark = Offset{known};
    messages::FetchRequest::FetchTopic topic;
    topic.topic_id = metadata_topic_id;
    topic.partitions.push_back(arena, partition);
    message.topics.push_back(arena, topic);
    body_.resize(encoded_size(message, 18));
    Writer writer(body_);
    encode(writer, message, 18);
    core::Request request;
    request.connection = from;
    request.api_key = 1;
    request.api_version = 18;
    request.client_id = "seven";
    request.body = body_;
    request.arrival = {port_.now};
    request.listener = "CONTROLLER";
    return request;
  }
  void publish_up_to(std::int64_t high_watermark) {
    set_.send(core::PublishLog{leader_, Offset{high_watermark}, Offset{0}});
  }
  void append(std::int64_t offset, std::string_view text) {
    EncodedBatch batch;
    batch.base = batch.last = Offset{offset};
    batch.epoch = Epoch{3};
    batch.bytes.assign(as_bytes(text).begin(), as_bytes(text).end());
    EXPECT_FALSE(set_.send(core::Append{std::make_shared<const EncodedBatch>(std::move(batch))}))
        << "the log needs the batch, too";
    set_.set_log_end(Offset{offset + 1});
  }
  std::size_t responses_with(std::string_view records) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        calls_1_, [&](const std::string& call) { return call.find(records) != std::string::npos; }));
  }
  void receive(const core::Request& request) {
    events_.arrived(request);
    events_.request(request);
  }
  // Runs only shard 1, for the given time.
  void run_shard_1(std::int64_t ms) {
    for (const std::int64_t end = port_.now + ms_to_ns(ms); port_.now < end; port_.now += ms_to_ns(10)) {
      shard_.run_once(true);
    }
  }

  const Settings settings_{.session_timeout_ms = session_ms, .fetch_timeout_ms = 60'000, .shards = 2};
  FakePort port_;
  core::DeafTime deaf_time_{session_ms};
  ShardLink link_;
  SharedLogEnd log_end_{0};
  int wakes_0_ = 0, wakes_1_ = 0;
  std::vector<std::string> calls_0_, calls_1_, log_;
  FakeNet net_0_, net_1_;
  ShardSet set_{settings_, {{link_, [this] { ++wakes_1_; }}}, log_end_};
  BrokerShard shard_{
      port_, settings_, 1, link_, log_end_, [this] { ++wakes_0_; }, [](core::LogLevel, const std::string&) {}};
  NetEvents events_;
  Buffer body_;
  const std::shared_ptr<const core::LeaderFacts> leader_ =
      std::make_shared<const core::LeaderFacts>(core::LeaderFacts{.id = NodeId{3000},
                                                                  .epoch = Epoch{3},
                                                                  .cluster_id = "c",
                                                                  .endpoints = {{"CONTROLLER", "localhost", 9093, 0}},
                                                                  .voters = {NodeId{3000}, NodeId{3001}},
                                                                  .max_bytes = 1 << 20});
};

}  // namespace hayward::driver
