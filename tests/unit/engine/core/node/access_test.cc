// The access right that each API needs. A client with only this right gets the same response as a super user. A client
// with all other rights gets an error, and its request changes nothing. The test fails for an API without an entry in
// `expected_rights`.
#include "engine/core/control/request/access.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/image/image.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core {
namespace {

using namespace messages;

struct Right {
  AclOperation operation;
  ResourceType type = ResourceType::cluster;
};

// The right that each sample request needs, by API key. The sample requests for configs are about the configs of a
// broker, so they need a right on the cluster. To create and delete topics, a right on the cluster is enough.
const std::map<std::int16_t, std::optional<Right>> expected_rights = {
    {1, Right{AclOperation::cluster_action}},
    {17, std::nullopt},
    {18, std::nullopt},
    {19, Right{AclOperation::create}},
    {20, Right{AclOperation::remove}},
    {29, Right{AclOperation::describe}},
    {30, Right{AclOperation::alter}},
    {31, Right{AclOperation::alter}},
    {32, Right{AclOperation::describe_configs}},
    {33, Right{AclOperation::alter_configs}},
    {36, std::nullopt},
    {37, Right{AclOperation::alter, ResourceType::topic}},
    {38, std::nullopt},
    {39, std::nullopt},
    {40, std::nullopt},
    {43, Right{AclOperation::alter}},
    {44, Right{AclOperation::alter_configs}},
    {45, Right{AclOperation::alter}},
    {46, Right{AclOperation::describe}},
    {49, Right{AclOperation::alter_configs}},
    {51, Right{AclOperation::alter}},
    {52, Right{AclOperation::cluster_action}},
    {53, Right{AclOperation::cluster_action}},
    {54, Right{AclOperation::cluster_action}},
    {55, Right{AclOperation::describe}},
    {56, Right{AclOperation::cluster_action}},
    {57, Right{AclOperation::alter}},
    {58, Right{AclOperation::cluster_action}},
    {59, Right{AclOperation::cluster_action}},
    {60, Right{AclOperation::alter}},
    {62, Right{AclOperation::cluster_action}},
    {63, Right{AclOperation::cluster_action}},
    {64, Right{AclOperation::alter}},
    {67, Right{AclOperation::cluster_action}},
    {70, Right{AclOperation::cluster_action}},
    {73, Right{AclOperation::cluster_action}},
    {80, Right{AclOperation::alter}},
    {81, Right{AclOperation::alter}},
    {82, Right{AclOperation::cluster_action}},
    {94, Right{AclOperation::alter}},
    {hayward_status_key, Right{AclOperation::describe}},
    {30001, Right{AclOperation::alter}},
    {30002, Right{AclOperation::cluster_action}},
};

// Whether the right to `operation` includes the right to `wanted`.
bool implies(AclOperation operation, AclOperation wanted) {
  if (operation == wanted) return true;
  if (wanted == AclOperation::describe) {
    return operation == AclOperation::read || operation == AclOperation::write || operation == AclOperation::remove ||
           operation == AclOperation::alter;
  }
  return wanted == AclOperation::describe_configs && operation == AclOperation::alter_configs;
}

void allow(Arena& arena, const Right& right, CreateAclsRequest& request) {
  const std::string_view name = right.type == ResourceType::cluster ? cluster_resource_name : acl_wildcard;
  request.creations.push_back(arena, {static_cast<std::int8_t>(right.type), name, 3, "User:ANONYMOUS", "*",
                                      static_cast<std::int8_t>(right.operation), 3});
}

CreateAclsRequest only(Arena& arena, const Right& right) {
  CreateAclsRequest request;
  allow(arena, right, request);
  return request;
}

CreateAclsRequest all_but(Arena& arena, const Right& right) {
  CreateAclsRequest request;
  for (const auto type : {ResourceType::topic, ResourceType::group, ResourceType::cluster, ResourceType::user}) {
    for (std::int8_t code = 3; code <= 15; ++code) {
      const auto operation = static_cast<AclOperation>(code);
      // The sample request deletes a topic that does not exist. A client that may describe topics gets the error
      // UNKNOWN_TOPIC_OR_PARTITION instead of an authorization error.
      const bool sees = right.operation == AclOperation::remove && implies(operation, AclOperation::describe);
      if (!sees && !implies(operation, right.operation)) allow(arena, {operation, type}, request);
    }
  }
  return request;
}

// A restarted controller with these ACLs in its log.
std::unique_ptr<Machine> with_acls(const CreateAclsRequest& acls, bool super_user) {
  auto machine = std::make_unique<Machine>();
  machine->config.authorizer = {true, {"User:ANONYMOUS"}, false};
  machine->boot_and_start();
  machine->asked<CreateAclsResponse>(acls);
  if (!super_user) machine->config.authorizer.super_users.clear();
  machine->restart_and_start();
  return machine;
}

Buffer answer(Machine& machine, const Sample& sample) {
  machine.send_encoded_request(1, sample.api_key, sample.version, sample.body);
  machine.finish_all_writes();
  machine.advance_time_ms(500);  // a Fetch may wait for new records
  machine.finish_all_writes();
  const Machine::Answer* found = machine.find_answer(1);
  EXPECT_TRUE(found != nullptr && found->answered) << sample.name << " v" << sample.version;
  return found == nullptr ? Buffer{} : found->bytes;
}

bool holds_code(const Buffer& bytes, ErrorCode code) {
  const auto number = static_cast<std::int16_t>(code);
  const std::byte wanted[] = {static_cast<std::byte>(number >> 8), static_cast<std::byte>(number)};
  return std::search(bytes.begin(), bytes.end(), std::begin(wanted), std::end(wanted)) != bytes.end();
}

TEST(ApiAccess, TheExpectedRightIsKnownForEveryApi) {
  for (const ServedApi& api : served_apis()) EXPECT_TRUE(expected_rights.contains(api.key)) << api.key;
}

TEST(ApiAccess, TheExpectedRightIsEnoughForEachRequest) {
  for (const Sample& sample : sample_requests(1, 1)) {
    const auto& right = expected_rights.at(sample.api_key);
    if (!right) continue;
    Arena arena;
    const CreateAclsRequest acls = only(arena, *right);
    EXPECT_EQ(answer(*with_acls(acls, false), sample), answer(*with_acls(acls, true), sample))
        << sample.name << " v" << sample.version;
  }
}

TEST(ApiAccess, AllOtherRightsTogetherDoNotAllowARequest) {
  for (const Sample& sample : sample_requests(1, 1)) {
    const auto& right = expected_rights.at(sample.api_key);
    if (!right) continue;
    Arena arena;
    const auto machine = with_acls(all_but(arena, *right), false);
    const std::uint64_t before = machine->node().image().hash();
    const Buffer refused = answer(*machine, sample);
    EXPECT_TRUE(holds_code(refused, ErrorCode::cluster_authorization_failed) ||
                holds_code(refused, ErrorCode::topic_authorization_failed) || is_replica_api(sample.api_key))
        << sample.name << " v" << sample.version;
    EXPECT_EQ(machine->node().image().hash(), before) << sample.name;
  }
}

// As in Kafka, the right to change the configs of a node is not enough.
TEST(ApiAccess, ChangingALogLevelNeedsTheRightToClusterActions) {
  Arena arena;
  IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.push_back(arena);
  resource.resource_type = 8;
  resource.resource_name = "1";
  auto& config = resource.configs.push_back(arena);
  config.name = "root";
  config.value = "ERROR";
  for (const bool allowed : {false, true}) {
    const Right right{AclOperation::cluster_action};
    const auto machine = with_acls(allowed ? only(arena, right) : all_but(arena, right), false);
    EXPECT_EQ(machine->asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code,
              allowed ? ErrorCode::none : ErrorCode::cluster_authorization_failed);
    EXPECT_EQ(machine->node().view().log_level, allowed ? LogLevel::error : LogLevel::info);
  }
}

// A client that gets NOT_CONTROLLER looks for the active controller. Tokens need a login, so test_login_changes.py has
// them.
TEST(ApiAccess, OnlyTheActiveControllerChangesMetadata) {
  const std::set<std::int16_t> changes = {19, 20, 30, 31, 33, 37, 43, 44, 45, 46, 49,
                                          51, 56, 57, 62, 63, 64, 67, 70, 73, 94};
  Machine machine({.voters = 3});
  machine.config.authorizer = {true, {"User:ANONYMOUS"}, false};
  machine.boot_and_start();
  for (const Sample& sample : sample_requests(1, 1)) {
    if (!changes.contains(sample.api_key)) continue;
    machine.send_encoded_request(1, sample.api_key, sample.version, sample.body);
    for (int second = 0; second < 10 && !machine.answered(1); ++second) machine.advance_time_ms(1000);
    EXPECT_TRUE(holds_code(machine.find_answer(1)->bytes, ErrorCode::not_controller))
        << sample.name << " v" << sample.version;
  }
  EXPECT_TRUE(machine.disk.batches.empty());
  EXPECT_EQ(machine.failure(), "");
}

// cases.md row P2: a Java broker or controller exits when it receives CLUSTER_AUTHORIZATION_FAILED. So the response
// contains another error, and the log names the reason, once a minute.
TEST(ApiAccess, ADeniedReplicaGetsAnErrorThatDoesNotStopIt) {
  Arena arena;
  const auto machine = with_acls(only(arena, {AclOperation::describe}), false);
  const std::uint64_t before = machine->node().image().hash();
  const Offset end = machine->disk.end();
  std::set<std::int16_t> apis;
  std::vector<std::string> lines;
  for (const Sample& sample : sample_requests(1, 1)) {
    if (!is_replica_api(sample.api_key)) continue;
    apis.insert(sample.api_key);
    machine->send_encoded_request(1, sample.api_key, sample.version, sample.body);
    for (const Effect& effect : machine->effects()) {
      if (const auto* line = std::get_if<LogLine>(&effect)) lines.push_back(line->text);
    }
    ASSERT_TRUE(machine->answered(1)) << sample.name << " v" << sample.version << ": immediately";
    const Buffer refused = machine->find_answer(1)->bytes;
    EXPECT_TRUE(holds_code(refused, ErrorCode::unknown_server_error)) << sample.name << " v" << sample.version;
    EXPECT_FALSE(holds_code(refused, ErrorCode::cluster_authorization_failed)) << sample.name << " v" << sample.version;
  }
  EXPECT_EQ(apis, (std::set<std::int16_t>{1, 52, 53, 54, 59}));
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_NE(lines[0].find("User:ANONYMOUS"), std::string::npos) << lines[0];
  EXPECT_EQ(machine->node().image().hash(), before);
  EXPECT_EQ(machine->disk.end(), end);
}

// Without ACLs and super users the controller runs, but refuses all requests that need a right.
TEST(ApiAccess, WithoutAclsAllRequestsAreDenied) {
  Machine machine;
  machine.config.authorizer = {true, {}, false};
  machine.boot_and_start();
  const std::uint64_t before = machine.node().image().hash();
  for (const Sample& sample : sample_requests(1, 1)) answer(machine, sample);
  EXPECT_EQ(machine.node().image().hash(), before);
}

// The committed ACLs are unknown until the high watermark is known.
TEST(ApiAccess, DeniesAllRequestsUntilTheAclsAreKnown) {
  Arena arena;
  const auto machine = with_acls(only(arena, {AclOperation::describe}), true);
  machine->config.authorizer.super_users.clear();
  ASSERT_TRUE(machine->restart());
  machine->start();
  for (const Sample& sample : sample_requests(1, 1)) {
    if (sample.api_key != 55 || sample.version != 2) continue;
    machine->send_encoded_request(2, sample.api_key, sample.version, sample.body);
    machine->persist();
    ASSERT_TRUE(machine->answered(2));
    EXPECT_EQ(machine->find_answer(2)->bytes[5], std::byte{0xff}) << "the error -1 at the top of the response";
  }
}

}  // namespace
}  // namespace hayward::core
