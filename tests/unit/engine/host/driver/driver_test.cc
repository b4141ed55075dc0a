// The driver carries out effects in order, delays events that arrive while another event is being handled, reads
// waiting heartbeats before it lets leases expire, tolerates pauses of the process, and shuts down in order.
#include "tests/unit/engine/host/driver/fakes.h"

namespace hayward::driver {
namespace {

class DriverTest : public ::testing::Test {
 protected:
  DriverTest() : log_(calls_), net_(calls_) {
    driver_ =
        std::make_unique<Driver>(port_, Settings{.session_timeout_ms = session_ms}, Offset{100},
                                 Controller{.start = [this](const Time&, core::Effects& out) { run(start_, out); },
                                            .step =
                                                [this](const Time& now, const core::Event& event, core::Effects& out) {
                                                  events_handled_.push_back(event.index());
                                                  event_times_.push_back(now);
                                                  if (const auto* expired = std::get_if<core::LeasesExpired>(&event))
                                                    expired_.push_back(*expired);
                                                  if (on_event_) on_event_(event, out);
                                                },
                                            .queue_is_full = [this] { return queue_is_full_; },
                                            .only_surveys = [this] { return only_surveys_; }},
                                 [this](core::LogLevel, const std::string& text) { lines_.push_back(text); });
    events_ = driver_->net_events();
    log_events_ = driver_->log_events();
    net_.closed = events_.closed;
    driver_->attach({.log = log_, .net = net_});
  }

  static void run(const std::vector<core::Effect>& effects, core::Effects& out) {
    out.insert(out.end(), effects.begin(), effects.end());
  }
  // Sets the effects of the next event. Later events have no effects.
  void set_next_effects(std::vector<core::Effect> effects) {
    on_event_ = [this, effects](const core::Event&, core::Effects& out) {
      run(effects, out);
      on_event_ = nullptr;  // destroys this lambda
    };
  }
  void run_iteration(std::int64_t after_ms) {
    port_.now += ms_to_ns(after_ms);
    driver_->run_once(true);
  }
  // Lets the given time pass. Runs the loop until the driver has handled all input, and then whenever a timer is due.
  void idle(std::int64_t for_ms) {
    const std::int64_t end = port_.now + ms_to_ns(for_ms);
    // The loop does not wait for completions while the driver still has input.
    for (port_.waits = {false}; !port_.waits.back();) driver_->run_once(true);
    while (port_.next_timer() < end) {
      port_.now = std::max(port_.now, port_.next_timer());
      driver_->run_once(true);
    }
    port_.now = end;
    driver_->run_once(true);
  }
  static core::Effect everyone_allowed() {
    return core::PublishClusterAccess{std::make_shared<const core::AccessRules>(core::AuthorizerConfig{})};
  }
  void grant() {
    set_next_effects({everyone_allowed(), core::ResetLeases{.controller_epoch = Epoch{3}},
                      core::GrantLease{.broker = broker, .recorded = Offset{-1}, .from = MonoTime{port_.now}}});
    log_events_.flushed(Offset{1});
    run_iteration(0);
  }
  // Passes a heartbeat to the driver, as the network code does when a heartbeat arrives.
  void heartbeat(std::int64_t offset = 1) {
    Buffer body(20);
    Writer writer(body);
    writer.write_i32(broker.id.value);
    writer.write_i64(broker.epoch.value);
    writer.write_i64(offset);
    core::Request request;
    request.api_key = 63;
    request.body = body;
    request.arrival = MonoTime{port_.now};
    events_.arrived(request);
  }
  static BatchPtr batch(std::int64_t base, std::int64_t last) {
    auto b = std::make_shared<EncodedBatch>();
    b->base = Offset{base};
    b->last = Offset{last};
    return b;
  }
  static Buffer bytes(std::string_view text) { return Buffer(as_bytes(text).begin(), as_bytes(text).end()); }
  static core::ConnectionId connection(std::uint32_t slot) { return {.slot = slot, .generation = 1, .shard = 0}; }

  bool queue_is_full_ = false;
  bool only_surveys_ = false;
  FakePort port_;
  std::vector<std::string> calls_;
  FakeLog log_;
  FakeNet net_;
  std::unique_ptr<Driver> driver_;
  NetEvents events_;
  LogEvents log_events_;
  std::vector<core::Effect> start_;
  std::function<void(const core::Event&, core::Effects&)> on_event_;
  std::vector<std::size_t> events_handled_;
  std::vector<Time> event_times_;
  std::vector<core::LeasesExpired> expired_;
  std::vector<std::string> lines_;
};

template <class Event>
const std::size_t kind = core::Event(Event{}).index();

TEST_F(DriverTest, EffectsAreCarriedOutInOrder) {
  start_ = {
      core::PersistQuorumState{.state = {}, .token = 5},
      core::Append{.batch = batch(100, 104)},
      core::LogLine{.level = core::LogLevel::info, .text = "hello"},
      core::Reply{.connection = connection(1), .bytes = bytes("answer")},
      core::WriteSnapshot{.id = {.end = Offset{50}, .epoch = Epoch{1}}, .last_contained_wall_ms = 0, .batches = {}},
      core::Truncate{.end = Offset{103}}};
  driver_->start();
  EXPECT_EQ(calls_,
            (std::vector<std::string>{"persist 5", "append 100", "reply 1 answer", "snapshot 50", "truncate 103"}));
  EXPECT_EQ(lines_, std::vector<std::string>{"hello"});
}

TEST_F(DriverTest, RequestsAreMarkedForTheQueueAfterALongIteration) {
  std::vector<bool> busy;
  on_event_ = [&](const core::Event& event, core::Effects&) {
    busy.push_back(std::get<core::Request>(event).host_is_busy);
    port_.now += ms_to_ns(3);
  };
  core::Request request;
  request.api_key = 19;
  for (int i = 0; i < 3; ++i) events_.request(request);
  run_iteration(0);
  events_.request(request);
  EXPECT_EQ(busy, (std::vector<bool>{false, false, true, false}));
}

TEST_F(DriverTest, OnlyLargeRequestsStayInTheirConnectionsWhileTheQueueIsFull) {
  const Buffer body(core::small_request_bytes + 1);
  core::Request large;
  large.body = body;
  EXPECT_FALSE(events_.postponed(large, false));
  EXPECT_TRUE(events_.postponed(large, true)) << "older requests are waiting";
  queue_is_full_ = true;
  EXPECT_TRUE(events_.postponed(large, false));
  EXPECT_FALSE(events_.postponed(core::Request{}, true));
}

TEST_F(DriverTest, RepliesWithRecordsAreReadFromTheLog) {
  start_ = {
      core::ReplyWithRecords{.connection = connection(2),
                             .head = bytes("h"),
                             .tail = bytes("t"),
                             .from = Offset{3},
                             .to = Offset{9},
                             .max_bytes = 1000,
                             .compact_length = false},
      core::ReplyWithRecords{.connection = connection(3),
                             .head = bytes("h"),
                             .tail = bytes("t"),
                             .from = Offset{9},
                             .to = Offset{9},
                             .max_bytes = 1000},
      core::ReplyWithSnapshotBytes{
          .connection = connection(4), .head = bytes("h"), .tail = bytes("t"), .id = {}, .position = 10, .length = 20}};
  driver_->start();
  ASSERT_EQ(log_.reads.size(), 2u);
  LogBytes slice;
  slice.parts = {as_bytes("ab"), as_bytes("cd")};
  log_.reads[0](true, slice);
  log_.reads[1](false, {});
  EXPECT_EQ(calls_, (std::vector<std::string>{"read 3-9 1000", "slice 3 h|t compact", "read snapshot 10 20",
                                              "slice 2 h|ab|cd|t classic",
                                              "close 4 the requested part of the log no longer exists"}));
}

TEST_F(DriverTest, AfterAnActivationSessionsCountFromTheEndOfAQueueOfHandshakes) {
  driver_->start();
  grant();
  for (int second = 0; second < 20; ++second) {
    idle(1000);
    events_.crowded();
  }
  idle(session_ms - 100);
  EXPECT_TRUE(expired_.empty());
  idle(200);
  EXPECT_EQ(expired_.size(), 1u);
}

TEST_F(DriverTest, AnEndlessQueueOfHandshakesKeepsNoDeadBrokerAlive) {
  driver_->start();
  grant();
  for (std::int64_t ms = 0; ms <= (core::max_reconnect_sessions + 1) * session_ms; ms += 1000) {
    idle(1000);
    events_.crowded();
  }
  EXPECT_EQ(expired_.size(), 1u);
}

TEST_F(DriverTest, EventsCausedByEffectsAreHandledLater) {
  start_ = {
      core::CloseConnection{.connection = connection(1), .reason = "bad"},
      core::SendToPeer{.peer = NodeId{2}, .endpoint = {}, .api_key = 52, .api_version = 2, .token = 9, .body = {}},
      core::Reply{.connection = connection(2), .bytes = bytes("last")}};
  on_event_ = [this](const core::Event& event, core::Effects&) {
    EXPECT_EQ(calls_.back(), "reply 2 last") << "all effects of the previous event come first";
    if (const auto* reply = std::get_if<core::PeerReply>(&event)) {
      EXPECT_TRUE(reply->failed);
      EXPECT_EQ(reply->token, 9u);
    }
  };
  driver_->start();
  EXPECT_EQ(events_handled_, (std::vector<std::size_t>{kind<core::ConnectionClosed>, kind<core::PeerReply>}));
}

TEST_F(DriverTest, CallbacksOfTheLogBecomeEvents) {
  driver_->start();
  log_events_.flushed(Offset{1});
  log_events_.quorum_state_persisted(4);
  log_events_.snapshot_written({}, true, 10);
  log_events_.log_start_moved(Offset{1});
  EXPECT_EQ(events_handled_, (std::vector<std::size_t>{kind<core::Flushed>, kind<core::QuorumStatePersisted>,
                                                       kind<core::SnapshotWritten>, kind<core::LogStartMoved>}));
}

TEST_F(DriverTest, TheTimerTicksOnceAtTheTimeThatWasSetLast) {
  const std::int64_t begun = port_.now;
  start_ = {core::ArmTimer{.at = MonoTime{begun + ms_to_ns(100)}},
            core::ArmTimer{.at = MonoTime{begun + ms_to_ns(50)}}};
  driver_->start();
  idle(49);
  EXPECT_TRUE(events_handled_.empty());
  idle(1);
  ASSERT_EQ(events_handled_, std::vector<std::size_t>{kind<core::Tick>});
  EXPECT_EQ(event_times_[0].mono.ns, begun + ms_to_ns(50));
  idle(1000);
  EXPECT_EQ(events_handled_.size(), 1u);
}

TEST_F(DriverTest, ShortStepsFollowEachOtherUnlessTheyAreOnlyForTheStatusPage) {
  start_ = {core::ArmTimer{.at = MonoTime{port_.now}}};
  on_event_ = [this](const core::Event&, core::Effects& out) { run({core::ArmTimer{.at = MonoTime{port_.now}}}, out); };
  driver_->start();
  run_iteration(1);
  EXPECT_EQ(events_handled_.size(), core::WorkLimits{}.steps_per_iteration);
  events_handled_.clear();
  only_surveys_ = true;
  run_iteration(1);
  EXPECT_EQ(events_handled_.size(), 1u);
}

TEST_F(DriverTest, AMovedTimerDoesNotTickEarly) {
  const std::int64_t begun = port_.now;
  start_ = {core::ArmTimer{.at = MonoTime{begun + ms_to_ns(50)}},
            core::ArmTimer{.at = MonoTime{begun + ms_to_ns(200)}}};
  driver_->start();
  idle(199);
  EXPECT_TRUE(events_handled_.empty());
  idle(1);
  EXPECT_EQ(events_handled_.size(), 1u);
}

TEST_F(DriverTest, TheLeaseOfASilentBrokerExpiresAfterItsSession) {
  driver_->start();
  grant();
  idle(session_ms - 1);
  EXPECT_TRUE(expired_.empty());
  idle(50);
  ASSERT_EQ(expired_.size(), 1u);
  EXPECT_EQ(expired_[0].controller_epoch, Epoch{3});
  EXPECT_EQ(expired_[0].brokers, std::vector<core::BrokerIncarnation>{broker});
  idle(2 * session_ms);
  EXPECT_EQ(expired_.size(), 1u);
}

TEST_F(DriverTest, AHeartbeatRenewsTheLease) {
  driver_->start();
  grant();
  for (int i = 0; i < 10; ++i) {
    idle(session_ms / 2);
    heartbeat();
  }
  EXPECT_TRUE(expired_.empty());
  idle(session_ms + 50);
  EXPECT_EQ(expired_.size(), 1u);
}

TEST_F(DriverTest, AnOffsetBeyondTheEndOfTheLogIsNotRecorded) {
  start_ = {core::Append{.batch = batch(100, 109)}};
  driver_->start();
  grant();
  heartbeat(109);
  EXPECT_EQ(driver_->leases().leases().find(broker.id)->offset, Offset{109});
  heartbeat(110);  // the log has no record at offset 110, so this offset is not recorded
  EXPECT_EQ(driver_->leases().leases().find(broker.id)->offset, Offset{109});
}

// The process is paused for three times the session timeout. The broker's heartbeat waits in the socket and is only
// read in the third loop iteration after the pause.
TEST_F(DriverTest, ALongPauseDoesNotExpireLeases) {
  driver_->start();
  grant();
  idle(session_ms - 500);
  port_.waits.clear();
  port_.iterations = {[] {}, [] {}, [this] { heartbeat(); }};
  port_.now += ms_to_ns(3 * session_ms);
  driver_->run_once(true);
  port_.now += ms_to_ns(600);  // later than the extended deadline
  driver_->run_once(true);
  driver_->run_once(true);
  EXPECT_TRUE(expired_.empty());
  EXPECT_EQ(port_.waits, (std::vector<bool>{true, false, false})) << "the loop must not wait while it drains input";
  idle(session_ms - 50);
  EXPECT_TRUE(expired_.empty());
  ASSERT_FALSE(lines_.empty());
  EXPECT_NE(lines_[0].find("process was paused for 27000 ms"), std::string::npos) << lines_[0];
  idle(100);
  EXPECT_EQ(expired_.size(), 1u) << "the lease of a silent broker expires later";
}

TEST_F(DriverTest, APauseExtendsALeaseOnlyOnce) {
  driver_->start();
  grant();
  port_.iterations = {[this] { heartbeat(); }};
  port_.now += ms_to_ns(3 * session_ms);
  driver_->run_once(true);
  idle(session_ms + 50);
  EXPECT_EQ(expired_.size(), 1u);
}

// An event takes two seconds. A heartbeat that arrived meanwhile is only read in the next loop iteration.
// cases.md row 1.
TEST_F(DriverTest, ALongEventDoesNotExpireALeaseWhoseHeartbeatIsWaiting) {
  driver_->start();
  grant();
  idle(session_ms - 1000);
  port_.iterations = {[this] {
                        on_event_ = [this](const core::Event&, core::Effects&) { port_.now += ms_to_ns(2000); };
                        log_events_.flushed(Offset{2});
                        on_event_ = nullptr;
                      },
                      [] {}, [this] { heartbeat(); }};
  for (int i = 0; i < 4; ++i) driver_->run_once(true);
  EXPECT_TRUE(expired_.empty());
  idle(session_ms - 100);
  EXPECT_TRUE(expired_.empty());
  idle(200);
  EXPECT_EQ(expired_.size(), 1u);
}

TEST_F(DriverTest, LeasesExpireEvenUnderEndlessInput) {
  driver_->start();
  grant();
  port_.now += ms_to_ns(3 * session_ms);
  for (int i = 0; i < 200; ++i) {
    port_.iterations.push_back([] {});
    port_.now += ms_to_ns(100);
    driver_->run_once(true);
  }
  EXPECT_EQ(expired_.size(), 1u);
}

TEST_F(DriverTest, StopEndsTheControllerThenTheNetThenTheLog) {
  driver_->start();
  on_event_ = [](const core::Event& event, core::Effects& out) {
    if (std::holds_alternative<core::Stop>(event)) out.push_back(core::Stopped{});
  };
  driver_->stop();
  EXPECT_EQ(calls_, std::vector<std::string>{"stop net"});
  EXPECT_TRUE(driver_->run_once(true));
  events_.closed(connection(1));  // the controller gets no more events
  net_.stopped();
  EXPECT_EQ(calls_, (std::vector<std::string>{"stop net", "close"}));
  EXPECT_FALSE(driver_->run_once(true));
  EXPECT_EQ(driver_->outcome(), Driver::Outcome::stopped);
  EXPECT_EQ(events_handled_, std::vector<std::size_t>{kind<core::Stop>});
}

TEST_F(DriverTest, AfterAFailureNoEffectIsCarriedOut) {
  start_ = {core::Append{.batch = batch(100, 100)}, core::Fail{.reason = "offset 7: no such topic"},
            core::Append{.batch = batch(101, 101)}};
  driver_->start();
  EXPECT_EQ(calls_, std::vector<std::string>{"append 100"});
  EXPECT_EQ(driver_->outcome(), Driver::Outcome::failed);
  EXPECT_EQ(driver_->failure(), "offset 7: no such topic");
  EXPECT_EQ(lines_, std::vector<std::string>{"offset 7: no such topic"});
  log_events_.flushed(Offset{101});
  EXPECT_TRUE(events_handled_.empty());
  EXPECT_FALSE(driver_->run_once(true));
}

TEST_F(DriverTest, AFailureOfTheLogStopsTheDriver) {
  driver_->start();
  log_events_.failed("disk full");
  EXPECT_EQ(driver_->outcome(), Driver::Outcome::failed);
  EXPECT_EQ(driver_->failure(), "disk full");
}

}  // namespace
}  // namespace hayward::driver
