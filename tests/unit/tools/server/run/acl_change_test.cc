// An ACL is created and deleted repeatedly while brokers on every shard send heartbeats (cases.md row 95). Each
// response must match the state with this ACL or the state without it. After the last change, the responses must soon
// match the last state. ThreadSanitizer checks the authorizer with this test.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <thread>
#include <vector>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/metadata_version.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_acls_response.h"
#include "tests/unit/tools/server/run/running_server.h"

namespace hayward::tools {
namespace {

using namespace messages;
using core::AclOperation;

constexpr std::uint8_t admins_host = 1, brokers_host = 2;
constexpr std::int8_t cluster_type = static_cast<std::int8_t>(core::ResourceType::cluster);
constexpr std::int8_t literal = 3, allow = 3;

// Creates and deletes the ACL that allows CLUSTER_ACTION for the host of the brokers. The admin connects from another
// host, for which a second ACL allows every operation.
class Admin {
 public:
  explicit Admin(std::uint16_t port) : socket_(port, admins_host) {
    EXPECT_TRUE(create("127.0.0.1", AclOperation::all)) << "without any ACL, every request is allowed";
  }
  bool create(std::string_view host, AclOperation operation) {
    Arena arena;
    Buffer frame;
    CreateAclsRequest request;
    request.creations.push_back(arena, {cluster_type, core::cluster_resource_name, literal, "User:ANONYMOUS", host,
                                        static_cast<std::int8_t>(operation), allow});
    CreateAclsResponse response;
    return ask(socket_, request, 3, ++id_, arena, frame, response, never_) &&
           response.results[0].error_code == ErrorCode::none;
  }
  bool allow_brokers() { return create("127.0.0.2", AclOperation::cluster_action); }
  bool forbid_brokers() {
    Arena arena;
    Buffer frame;
    DeleteAclsRequest request;
    request.filters.push_back(arena,
                              {cluster_type, core::cluster_resource_name, literal, std::nullopt, "127.0.0.2", 1, 1});
    DeleteAclsResponse response;
    return ask(socket_, request, 3, ++id_, arena, frame, response, never_) &&
           response.filter_results[0].matching_acls.size() == 1;
  }

 private:
  FrameSocket socket_;
  std::int32_t id_ = 0;
  std::atomic<bool> never_ = false;
};

class HeartbeatingBroker {
 public:
  HeartbeatingBroker(std::uint16_t port, std::int32_t id) : socket_(port, brokers_host), id_(id) {}

  void register_broker() {
    Arena arena;
    Buffer frame;
    BrokerRegistrationRequest request;
    request.broker_id = NodeId{id_};
    request.cluster_id = cluster_id;
    request.incarnation_id = IncarnationId{Uuid{1, static_cast<std::uint64_t>(id_)}};
    request.features.push_back(arena, {"metadata.version", 7, core::latest_metadata_version(false).level});
    request.log_dirs.push_back(arena, DirectoryId{Uuid{3, 1000 + static_cast<std::uint64_t>(id_)}});
    BrokerRegistrationResponse response;
    ASSERT_TRUE(ask(socket_, request, 4, ++correlation_id_, arena, frame, response, never_));
    ASSERT_EQ(response.error_code, ErrorCode::none);
    epoch_ = response.broker_epoch;
  }
  ErrorCode send_heartbeat() {
    Arena arena;
    Buffer frame;
    BrokerHeartbeatRequest request;
    request.broker_id = NodeId{id_};
    request.broker_epoch = epoch_;
    request.current_metadata_offset = Offset{1'000'000};
    BrokerHeartbeatResponse response;
    if (!ask(socket_, request, 1, ++correlation_id_, arena, frame, response, never_))
      return ErrorCode::unknown_server_error;
    return response.error_code;
  }
  void run(const std::atomic<bool>& stop) {
    while (!stop.load()) {
      const ErrorCode code = send_heartbeat();
      if (code == ErrorCode::none) ++allowed;
      else if (code == ErrorCode::cluster_authorization_failed) ++refused;
      else ++wrong;
    }
  }

  std::atomic<int> allowed = 0, refused = 0, wrong = 0;

 private:
  FrameSocket socket_;
  std::int32_t id_;
  std::int32_t correlation_id_ = 0;
  BrokerEpoch epoch_{};
  std::atomic<bool> never_ = false;
};

// Committed ACLs reach the other shards by messages, so wait for the response to change.
bool response_becomes(HeartbeatingBroker& broker, ErrorCode code) {
  for (int i = 0; i < 30'000; ++i) {
    if (broker.send_heartbeat() == code) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return false;
}

TEST(AclChange, EveryResponseMatchesACommittedState) {  // cases.md row 95
  // Refused heartbeats renew no lease, so the leases are long.
  RunningServer server(4, {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                           {"super.users", "User:admin"},
                           {"allow.everyone.if.no.acl.found", "true"},
                           {"broker.session.timeout.ms", "60000"}});
  Admin admin(server.port());
  ASSERT_TRUE(admin.allow_brokers());
  std::vector<std::unique_ptr<HeartbeatingBroker>> brokers;
  for (std::int32_t id = 1; id <= 4; ++id) {  // one broker for each shard
    brokers.push_back(std::make_unique<HeartbeatingBroker>(server.port(), id));
    ASSERT_TRUE(response_becomes(*brokers.back(), ErrorCode::stale_broker_epoch))
        << "the ACL must be known on every shard";
    brokers.back()->register_broker();
  }
  std::atomic<bool> stop = false;
  std::vector<std::thread> threads;
  for (const auto& broker : brokers) threads.emplace_back([&stop, &broker] { broker->run(stop); });
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  int changes = 0;
  const auto has_seen_both = [](const auto& broker) { return broker->allowed > 0 && broker->refused > 0; };
  const auto deadline = [&] {
    const bool enough = changes > 10 && std::ranges::all_of(brokers, has_seen_both);
    return until + std::chrono::seconds(enough ? 0 : 120);
  };
  while (std::chrono::steady_clock::now() < deadline()) {
    if (!admin.forbid_brokers() || !admin.allow_brokers()) {
      ADD_FAILURE() << "after " << changes << " changes";
      break;
    }
    changes += 2;
  }
  stop = true;
  for (std::thread& thread : threads) thread.join();
  EXPECT_GT(changes, 10);
  for (const auto& broker : brokers) {
    EXPECT_EQ(broker->wrong.load(), 0);
    EXPECT_GT(broker->allowed.load(), 0);
    EXPECT_GT(broker->refused.load(), 0);
    EXPECT_TRUE(response_becomes(*broker, ErrorCode::none));
  }
  ASSERT_TRUE(admin.forbid_brokers());
  for (const auto& broker : brokers) EXPECT_TRUE(response_becomes(*broker, ErrorCode::cluster_authorization_failed));
}

}  // namespace
}  // namespace hayward::tools
