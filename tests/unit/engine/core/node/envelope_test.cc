// Envelope requests: every possible result.
#include "tests/unit/engine/core/node/envelope.h"

#include <gtest/gtest.h>

#include "engine/core/encode_response.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

using namespace messages;

class Envelope : public ::testing::Test {
 protected:
  Envelope() { machine.boot_and_start(); }

  EnvelopeResponse asked(const Buffer& request_data, const std::optional<Buffer>& who = principal(),
                         const Buffer& address = Buffer(4)) {
    EnvelopeRequest request;
    request.request_data = request_data;
    if (who) request.request_principal = Bytes(*who);
    request.client_host_address = address;
    return machine.asked<EnvelopeResponse>(request);
  }
  void expect_refused(const EnvelopeResponse& response, ErrorCode error) {
    EXPECT_EQ(response.error_code, error);
    EXPECT_FALSE(response.response_data.has_value());
  }

  Machine machine;
};

TEST_F(Envelope, ContainsTheInnerResponse) {
  UnregisterBrokerRequest request;
  request.broker_id = NodeId{5};
  const EnvelopeResponse response = asked(inner(request));
  EXPECT_EQ(response.error_code, ErrorCode::none);
  ASSERT_TRUE(response.response_data.has_value());
  Reader reader(*response.response_data);
  EXPECT_EQ(reader.read_i32(), 4711);
  reader.read_uvarint();
  Arena arena;
  UnregisterBrokerResponse answer;
  ASSERT_TRUE(decode(reader, 0, arena, answer));
  EXPECT_EQ(answer.error_code, ErrorCode::broker_id_not_registered);  // the envelope itself has no error
}

TEST_F(Envelope, TheResponseWaitsForTheCommitOfEarlierRecords) {
  Arena arena;
  CreateTopicsRequest create;
  create.topics.push_back(arena, {});
  EnvelopeRequest request;
  const Buffer data = inner(create);
  const Buffer who = principal();
  const Buffer address(16);
  request.request_data = data;
  request.request_principal = Bytes(who);
  request.client_host_address = address;
  machine.advance_time_ms(500);  // the node appends a no-op record, which is not committed yet
  machine.ask(1, request);
  EXPECT_FALSE(machine.answered(1));
  machine.flush();
  EXPECT_TRUE(machine.answered(1));
}

TEST_F(Envelope, AnInvalidPrincipalIsRefused) {
  const Buffer data = inner(UnregisterBrokerRequest{});
  expect_refused(asked(data, std::nullopt), ErrorCode::principal_deserialization_failure);
  expect_refused(asked(data, Buffer{}), ErrorCode::principal_deserialization_failure);
  expect_refused(asked(data, principal(1)), ErrorCode::principal_deserialization_failure);
  const Buffer whole = principal();
  for (std::size_t length = 0; length < whole.size(); ++length) {
    const Buffer cut(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(length));
    expect_refused(asked(data, cut), ErrorCode::principal_deserialization_failure);
  }
}

TEST_F(Envelope, AnInvalidClientAddressIsRefused) {
  const Buffer data = inner(UnregisterBrokerRequest{});
  for (const std::size_t size : {0, 3, 5, 15, 17})
    expect_refused(asked(data, principal(), Buffer(size)), ErrorCode::invalid_request);
}

TEST_F(Envelope, AnInnerRequestThatCannotBeDecodedIsRefused) {
  const Buffer whole = inner(UnregisterBrokerRequest{});
  for (std::size_t length = 0; length < whole.size(); ++length) {
    const Buffer cut(whole.begin(), whole.begin() + static_cast<std::ptrdiff_t>(length));
    expect_refused(asked(cut), ErrorCode::unsupported_version);
  }
  expect_refused(asked(inner(UnregisterBrokerRequest{}, 0, 999)), ErrorCode::unsupported_version);  // no such API
  expect_refused(asked(inner(UnregisterBrokerRequest{}, 9)), ErrorCode::unsupported_version);
}

TEST_F(Envelope, RequestsThatCannotBeForwardedAreRefused) {
  expect_refused(asked(inner(FetchRequest{})), ErrorCode::invalid_request);
  expect_refused(asked(inner(EnvelopeRequest{})), ErrorCode::invalid_request);
  expect_refused(asked(inner(UnregisterBrokerRequest{}, 0, 3)),
                 ErrorCode::invalid_request);  // an API of Kafka that Hayward does not support
}

TEST_F(Envelope, AnInactiveControllerReturnsTheErrorNotController) {  // cases.md row 47
  const auto before_it_leads = [&](const Buffer& data) {
    EXPECT_TRUE(machine.restart());
    machine.start();
    EnvelopeRequest request;
    const Buffer who = principal();
    const Buffer address(4);
    request.request_data = data;
    request.request_principal = Bytes(who);
    request.client_host_address = address;
    machine.ask(1, request);
    machine.persist();  // R3: the node sends no response before quorum-state is durable
    return machine.answer<EnvelopeResponse>(1).value();
  };
  Arena arena;
  DescribeQuorumRequest describe;
  DescribeQuorumRequest::TopicData topic;
  topic.topic_name = "__cluster_metadata";
  topic.partitions.push_back(arena, {});
  describe.topics.push_back(arena, topic);
  AddRaftVoterRequest add;
  RemoveRaftVoterRequest remove;
  add.cluster_id = remove.cluster_id = std::nullopt;
  for (const Buffer& request : {inner(UnregisterBrokerRequest{}), inner(describe), inner(add), inner(remove)}) {
    expect_refused(before_it_leads(request), ErrorCode::not_controller);
  }
}

}  // namespace
}  // namespace hayward::core
