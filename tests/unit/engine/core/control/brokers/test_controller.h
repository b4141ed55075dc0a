// An active controller without a quorum and without input or output, for tests of the broker handlers: an image, the
// states of the brokers, and a real lease table. The test decides how time passes.
// Owner: the test.
#pragma once

#include <cstdint>
#include <string_view>

#include "engine/core/control/brokers/broker_heartbeat.h"
#include "engine/core/control/brokers/broker_lives.h"
#include "engine/core/control/brokers/describe_cluster.h"
#include "engine/core/control/brokers/register_broker.h"
#include "engine/core/control/brokers/unregister_broker.h"
#include "engine/core/control/quorum/controller_registration.h"
#include "engine/core/effect.h"
#include "engine/core/shards/cluster_access.h"
#include "engine/core/shards/deaf_time.h"
#include "engine/core/shards/lease_table.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {

inline constexpr std::string_view test_cluster_id = "AAAAAAAAAAAAAAAAAAAAAQ";

inline IncarnationId incarnation(std::uint64_t n) { return IncarnationId{Uuid{7, n}}; }

class TestController : public TestCluster {
 public:
  struct Options {
    std::int16_t metadata_version = 33;
    bool elr = false;
    std::int16_t kraft_version = 0;
  };
  explicit TestController(Options options);
  TestController() : TestController(Options{}) {}

  // A valid registration request with one log directory, directory(id). Each test changes the fields that it needs.
  messages::BrokerRegistrationRequest registration(std::int32_t id, std::uint64_t incarnation_number);
  messages::BrokerRegistrationResponse handle(const messages::BrokerRegistrationRequest& request);
  // Registers a broker and returns its epoch.
  BrokerEpoch register_broker(std::int32_t id, std::uint64_t incarnation_number = 1);
  // Registers and unfences a broker.
  BrokerEpoch start_broker(std::int32_t id, std::uint64_t incarnation_number = 1);

  // A heartbeat of the registered incarnation. It reports that the broker has read the whole log, and asks for neither
  // fencing nor shutdown.
  messages::BrokerHeartbeatRequest heartbeat(std::int32_t id);
  messages::BrokerHeartbeatResponse handle(const messages::BrokerHeartbeatRequest& request);
  messages::UnregisterBrokerResponse unregister(std::int32_t id);

  const BrokerRegistration& broker(std::int32_t id) const { return *image.cluster().broker(NodeId{id}); }
  BrokerLife state_of(std::int32_t id) const { return lives.of(incarnation_of(id)); }
  std::int64_t log_end() const { return next_offset().value; }

  // Lets time pass while the controller runs, and fences brokers whose leases expire. Returns the ids of these brokers.
  Ids advance_time_ms(std::int64_t ms);
  // Returns the brokers that must be fenced. None of them shows another sign of life.
  std::vector<BrokerIncarnation> expire(const LeasesExpired& expired) {
    return lives.expire(expired, [](NodeId) { return Expiry{}; }, effects);
  }
  // Lets time pass while the controller does not run.
  void pause_ms(std::int64_t ms) {
    deaf_time_.add({now(), now() + ms_to_ns(ms)});
    now_ms_ += ms;
  }
  // Makes this the active controller of a new epoch: the log stays, but the states of brokers are lost.
  void fail_over();
  // Adds records that change nothing, so that the log becomes longer.
  void write_no_ops(int count);

  // Calls handler(context, records) at the current time and replays the records that it adds.
  template <class Handler>
  auto call(std::int16_t api_version, Handler&& handler) {
    request.listener = "CONTROLLER";
    request.now = {now(), 0};
    request.arrival = now();
    effects.clear();
    return run(handler, api_version);
  }

  Effects effects;  // the effects of the last handler that ran
  BrokerLives lives;
  LeaseTable leases;
  std::int16_t kraft_version;

 private:
  MonoTime now() const { return {now_ms_ * 1'000'000}; }
  void apply_effects();

  DeafTime deaf_time_;
  ClusterAccess access_;
  Epoch epoch_{1};
  std::int64_t now_ms_ = 1000;
};

}  // namespace hayward::core
