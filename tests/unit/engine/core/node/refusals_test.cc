// A refusal never looks like a success. Each API is refused in each way, directly and in an Envelope, and in each
// version. The client must find an error in the response, or get no response. The test fails for an API without a row.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <set>

#include "engine/core/control/request/error_responses.h"
#include "engine/core/node/requests/response_errors.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/node/envelope.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core {
namespace {

// Who may send an API, and which nodes answer it.
enum class Served : std::uint8_t { by_the_leader, by_all_nodes, to_anyone };

struct RefusedApi {
  Served served;
  std::function<std::uint64_t(Bytes response, std::int16_t version)> count_errors;
  // Returns the request with `items` copies of its first item. Empty if the response has no result for each item.
  std::function<Buffer(const Sample&, std::size_t items)> with_items{};
  std::function<Buffer(const Sample&)> without_time{};  // empty if the request cannot be late
};

template <class Request>
Buffer changed_request(const Sample& sample, auto&& change) {
  Arena arena;
  Request request;
  Reader reader(sample.body);
  EXPECT_TRUE(decode(reader, sample.version, arena, request));
  change(request, arena);
  Buffer body(encoded_size(request, sample.version));
  Writer writer(body);
  encode(writer, request, sample.version);
  return body;
}

template <class Response>
std::uint64_t errors_in_response(Bytes bytes, std::int16_t version) {
  Reader reader(bytes);
  reader.read_i32();
  if (version >= Response::first_flexible_version && Response::api_key != api_versions_key) skip_tagged_fields(reader);
  Arena arena;
  Response response;
  EXPECT_TRUE(decode(reader, version, arena, response));
  ErrorCounts counts;
  counts.add_errors_of(response);
  std::uint64_t errors = 0;
  for (const auto& count : counts.all()) errors += count.times;
  return errors;
}

template <class Request>
using ResponseTo = decltype(error_response(Request{}, ErrorCode::none, std::declval<Arena&>()));

// For an API whose response has one error for the whole request.
template <class Request>
std::pair<const std::int16_t, RefusedApi> one_error(Served served = Served::by_the_leader) {
  static_assert(has_single_error<Request>);
  return {Request::api_key, {served, errors_in_response<ResponseTo<Request>>}};
}

// For an API whose response has a result for each item of `lists`.
template <class Request, auto... lists>
std::pair<const std::int16_t, RefusedApi> listed_errors(Served served = Served::by_the_leader) {
  RefusedApi api{served, errors_in_response<ResponseTo<Request>>};
  api.with_items = [](const Sample& sample, std::size_t items) {
    return changed_request<Request>(sample, [&](Request& request, Arena& arena) {
      const auto grow = [&](auto& list) {
        while (!list.empty() && list.size() < items) list.push_back(arena, list[0]);
      };
      (grow(request.*lists), ...);
    });
  };
  if constexpr (requires { Request::timeout_ms; }) {
    api.without_time = [](const Sample& sample) {
      return changed_request<Request>(sample, [](Request& request, Arena&) { request.timeout_ms = 0; });
    };
  }
  return {Request::api_key, api};
}

const std::map<std::int16_t, RefusedApi>& refused_apis() {
  static const std::map<std::int16_t, RefusedApi> apis = {
      {FetchRequest::api_key, {Served::by_the_leader, errors_in_response<FetchResponse>}},
      {FetchSnapshotRequest::api_key, {Served::by_the_leader, errors_in_response<FetchSnapshotResponse>}},
      listed_errors<AlterClientQuotasRequest, &AlterClientQuotasRequest::entries>(),
      listed_errors<AlterConfigsRequest, &AlterConfigsRequest::resources>(),
      listed_errors<AlterPartitionReassignmentsRequest, &AlterPartitionReassignmentsRequest::topics>(),
      listed_errors<AlterUserScramCredentialsRequest, &AlterUserScramCredentialsRequest::deletions>(),
      listed_errors<CreateAclsRequest, &CreateAclsRequest::creations>(),
      listed_errors<CreatePartitionsRequest, &CreatePartitionsRequest::topics>(),
      listed_errors<CreateTopicsRequest, &CreateTopicsRequest::topics>(),
      listed_errors<DeleteAclsRequest, &DeleteAclsRequest::filters>(),
      listed_errors<DeleteTopicsRequest, &DeleteTopicsRequest::topics, &DeleteTopicsRequest::topic_names>(),
      listed_errors<DescribeConfigsRequest, &DescribeConfigsRequest::resources>(Served::by_all_nodes),
      listed_errors<ElectLeadersRequest, &ElectLeadersRequest::topic_partitions>(),
      listed_errors<IncrementalAlterConfigsRequest, &IncrementalAlterConfigsRequest::resources>(),
      one_error<AddRaftVoterRequest>(),
      one_error<AllocateProducerIdsRequest>(),
      one_error<AlterPartitionRequest>(),
      one_error<ApiVersionsRequest>(Served::to_anyone),
      one_error<AssignReplicasToDirsRequest>(),
      one_error<BeginQuorumEpochRequest>(Served::by_all_nodes),
      one_error<BrokerHeartbeatRequest>(),
      one_error<BrokerRegistrationRequest>(),
      one_error<ControllerRegistrationRequest>(),
      one_error<CreateDelegationTokenRequest>(),
      one_error<DescribeAclsRequest>(Served::by_all_nodes),
      one_error<DescribeClusterRequest>(Served::by_all_nodes),
      one_error<DescribeQuorumRequest>(),
      one_error<EndQuorumEpochRequest>(Served::by_all_nodes),
      one_error<EnvelopeRequest>(),
      one_error<ExpireDelegationTokenRequest>(),
      one_error<HaywardBrokerAddressesRequest>(Served::by_all_nodes),
      one_error<HaywardStatusRequest>(Served::by_all_nodes),
      one_error<HaywardTransferRequest>(),
      one_error<ListPartitionReassignmentsRequest>(),
      one_error<RemoveRaftVoterRequest>(),
      one_error<RenewDelegationTokenRequest>(),
      one_error<SaslAuthenticateRequest>(),
      one_error<SaslHandshakeRequest>(),
      one_error<UnregisterBrokerRequest>(),
      one_error<UnregisterControllerRequest>(),
      one_error<UpdateFeaturesRequest>(),
      one_error<UpdateRaftVoterRequest>(),
      one_error<VoteRequest>(Served::by_all_nodes),
  };
  return apis;
}

// The parameter says whether a broker forwards the requests.
class Refusals : public ::testing::TestWithParam<bool> {
 protected:
  // What a client gets if there is no response, or only an error of the Envelope.
  static constexpr std::uint64_t no_response = UINT64_MAX;

  void start(bool is_allowed, int voters = 1) {
    machine.emplace(MachineOptions{.voters = voters});
    machine->config.authorizer = {true, {"User:ANONYMOUS", "User:alice"}, false};
    machine->boot_and_start();
    if (voters == 1) broker_epoch = start_broker(*machine);
    if (is_allowed) return;
    machine->config.authorizer.super_users.clear();
    if (GetParam()) machine->config.authorizer.super_users = {"User:ANONYMOUS"};  // the broker
    machine->restart_and_start();
  }
  std::vector<Sample> samples() const { return sample_requests(broker_epoch.value, 1); }
  static const RefusedApi& row(const Sample& sample) { return refused_apis().at(sample.api_key); }
  static std::string label(const Sample& sample) { return sample.name + " v" + std::to_string(sample.version); }

  static Buffer in_envelope(const Sample& sample, Bytes body) {
    const RequestHeader header{sample.api_key, sample.version, 4711, "client"};
    const std::int16_t header_version = find_api(sample.api_key)->request_header_version(sample.version);
    Buffer data(encoded_size(header, header_version));
    Writer writer(data);
    encode(writer, header, header_version);
    data.insert(data.end(), body.begin(), body.end());
    const Buffer user = principal(), address(4);
    const EnvelopeRequest request{data, user, address};
    Buffer bytes(encoded_size(request, 0));
    Writer outer(bytes);
    encode(outer, request, 0);
    return bytes;
  }

  // Sends `body`, and returns the number of errors that the client sees.
  std::uint64_t errors(const Sample& sample, Bytes body, bool cut = false) {
    ++slot;
    if (GetParam()) machine->send_encoded_request(slot, EnvelopeRequest::api_key, 0, in_envelope(sample, body), cut);
    else machine->send_encoded_request(slot, sample.api_key, sample.version, body, cut);
    machine->finish_all_writes();
    for (int i = 0; i < 1000 && !machine->answered(slot) && !machine->closed(slot); ++i) {
      machine->advance_time_ms(10);
      machine->finish_all_writes();
    }
    if (machine->closed(slot)) {
      EXPECT_FALSE(GetParam()) << "a broker would repeat " << label(sample) << " for a minute";
      return no_response;
    }
    EXPECT_TRUE(machine->answered(slot)) << label(sample);
    if (!GetParam()) return row(sample).count_errors(machine->find_answer(slot)->bytes, sample.version);
    const EnvelopeResponse envelope = machine->answer<EnvelopeResponse>(slot).value();
    if (envelope.error_code != ErrorCode::none) return no_response;
    return row(sample).count_errors(envelope.response_data.value(), sample.version);
  }

  std::optional<Machine> machine;
  BrokerEpoch broker_epoch{1};
  std::uint32_t slot = 0;
};

TEST(RefusalTable, EveryApiHasARow) {
  for (const ServedApi& api : served_apis()) EXPECT_TRUE(refused_apis().contains(api.key)) << api.key;
}

TEST_P(Refusals, OfAClientWithoutAccess) {
  start(false);
  for (const Sample& sample : samples()) {
    if (row(sample).served == Served::to_anyone) continue;
    EXPECT_GT(errors(sample, sample.body), 0u) << label(sample);
  }
}

TEST_P(Refusals, ByANodeThatDoesNotLead) {
  for (const Sample& sample : samples()) {
    if (row(sample).served != Served::by_the_leader) continue;
    start(true, 3);
    EXPECT_GT(errors(sample, sample.body), 0u) << label(sample);
  }
}

TEST_P(Refusals, OfALateRequest) {
  start(true);
  for (const Sample& sample : samples()) {
    if (!row(sample).without_time) continue;
    EXPECT_GT(errors(sample, row(sample).without_time(sample)), 0u) << label(sample);
  }
}

TEST_P(Refusals, OfARequestWithTooManyBytes) {
  start(true);
  for (const Sample& sample : samples())
    EXPECT_GT(errors(sample, Bytes(sample.body).first(sample.body.size() / 2), true), 0u) << label(sample);
}

// The first number is above the limit of items, and the second one above that of the memory for decoding.
TEST_P(Refusals, OfARequestWithTooManyItems) {
  start(true);
  for (const Sample& sample : samples()) {
    const ServedApi& api = *find_served(sample.api_key);
    if (!row(sample).with_items || (sample.version != api.min_version && sample.version != api.max_version)) continue;
    for (const std::size_t items : {max_listed_resources + 1, 3 * max_listed_resources})
      EXPECT_GT(errors(sample, row(sample).with_items(sample, items)), 0u) << label(sample) << ", " << items;
  }
}

TEST_P(Refusals, OfALongRequestHaveAResponse) {
  start(false);
  for (const Sample& sample : samples()) {
    if (!row(sample).with_items || (GetParam() && sample.name == "DescribeConfigs")) continue;  // it is not forwarded
    const std::uint64_t found = errors(sample, row(sample).with_items(sample, 20'000));
    EXPECT_TRUE(found > 0 && found != no_response) << label(sample);
  }
}

TEST_P(Refusals, OfRecordsThatExceedABatch) {
  std::set<std::string> refused;
  for (const Sample& sample : samples()) {
    start(true);
    machine->config.max_batch_bytes = 62;  // enough for the header of a batch
    machine->restart_and_start();
    const std::uint64_t found = errors(sample, sample.body);
    if (machine->node().take_reached_limits().empty()) continue;
    EXPECT_GT(found, 0u) << label(sample);
    refused.insert(sample.name);
  }
  EXPECT_GE(refused.size(), 5u);
}

TEST_P(Refusals, OfElectionsEverywhere) {
  start(false);
  for (const Sample& sample : samples()) {
    if (sample.api_key != ElectLeadersRequest::api_key) continue;
    const Buffer body = changed_request<ElectLeadersRequest>(sample, [](ElectLeadersRequest& request, Arena&) {
      request.topic_partitions = decltype(request.topic_partitions)::null();
    });
    EXPECT_EQ(errors(sample, body), 1u) << label(sample);
  }
}

INSTANTIATE_TEST_SUITE_P(Forwarded, Refusals, ::testing::Bool());

}  // namespace
}  // namespace hayward::core
