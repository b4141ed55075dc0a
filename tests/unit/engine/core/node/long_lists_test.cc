// Requests that list very many items. As in Kafka, the limits count only what changes.
#include <gtest/gtest.h>

#include <map>

#include "engine/core/control/configs/long_config_request.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/request/error_responses.h"
#include "schemas/batch/format.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class LongLists : public BrokerSlices {
 protected:
  using Counts = std::map<ErrorCode, std::size_t>;
  using Configs = std::vector<CreateTopicsRequest::CreatableTopicConfig>;
  static constexpr std::int8_t topic_type = 2;

  LongLists() {
    machine.config.authorizer = {true, {"User:ANONYMOUS"}, false};
    machine.restart_and_start();
    start_brokers(1);
  }

  std::string_view name(std::size_t i) { return arena.copy(std::string(85, 't') + std::to_string(10'000 + i)); }
  static Configs configs(std::size_t count) {
    const Configs all = {{"retention.ms", "1000"},        {"segment.ms", "1000"},      {"cleanup.policy", "delete"},
                         {"delete.retention.ms", "1000"}, {"retention.bytes", "1000"}, {"max.message.bytes", "1000"},
                         {"compression.type", "lz4"}};
    return {all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count)};
  }

  // Returns how many results in `list` have each error code.
  template <class Request, class Response, class List>
  Counts results(const Request& request, List Response::* list) {
    machine.ask(1, request);
    for (int steps = 0; !machine.answered(1) && !machine.closed(1) && steps < 100'000; ++steps) {
      machine.step(Tick{});
      machine.flush();
    }
    const Response response = machine.answer<Response>(1).value();
    Counts counts;
    for (const auto& result : response.*list) ++counts[result.error_code];
    return counts;
  }
  Counts create(std::size_t from, std::size_t to, const Configs& each) {
    CreateTopicsRequest request;
    for (std::size_t i = from; i < to; ++i)
      request.topics.push_back(arena, {name(i), 1, 1, {}, {each.data(), each.size()}});
    return results(request, &CreateTopicsResponse::topics);
  }
  void create_in_parts(std::size_t topics, const Configs& each) {
    for (std::size_t i = 0; i < topics; i += 1000)
      ASSERT_EQ(create(i, i + 1000, each), (Counts{{ErrorCode::none, 1000}}));
  }
  Counts remove(std::size_t topics) {
    DeleteTopicsRequest request;
    request.timeout_ms = 5000;
    for (std::size_t i = 0; i < topics; ++i) request.topics.push_back(arena).name = name(i);
    return results(request, &DeleteTopicsResponse::responses);
  }
  // The number of records that `action` appends.
  std::int64_t records_of(auto&& action) {
    const Offset before = machine.disk.end();
    action();
    return machine.disk.end().value - before.value;
  }
};

TEST_F(LongLists, EachTopicOfATooLargeCreationHasItsError) {
  EXPECT_EQ(create(0, 4000, configs(3)), (Counts{{ErrorCode::policy_violation, 4000}}));
  EXPECT_EQ(create(0, 3000, configs(3)), (Counts{{ErrorCode::policy_violation, 3000}}));
  EXPECT_EQ(image().topics().all().size(), 0u);
}

TEST_F(LongLists, ExistingTopicsDoNotCountForACreation) {
  create_in_parts(4000, configs(3));
  EXPECT_EQ(create(0, 4001, configs(7)), (Counts{{ErrorCode::none, 1}, {ErrorCode::topic_already_exists, 4000}}));
}

TEST_F(LongLists, AProtectionOfOtherTopicsDoesNotShortenALongDeletion) {
  machine.config.static_configs["hayward.topics.protected"] = R"(.*-prod-.*,.*\.audit\..*,.*-changelog,.*critical.*)";
  machine.restart_and_start();
  create_in_parts(10'000, {});
  EXPECT_EQ(remove(10'000), (Counts{{ErrorCode::none, 10'000}}));
}

TEST_F(LongLists, MirrorMakerRepeatsAllConfigsOfAllTopics) {
  create_in_parts(10'000, configs(1));
  std::vector<IncrementalAlterConfigsRequest::AlterableConfig> same;
  for (const ConfigKey& key : topic_config_keys()) {
    if (key.name != "retention.ms") same.push_back({key.name, 1, std::nullopt});
  }
  auto other = same;
  same.push_back({"retention.ms", 0, "1000"});
  other.push_back({"retention.ms", 0, "2000"});
  IncrementalAlterConfigsRequest request;
  for (std::size_t i = 0; i < 10'000; ++i)
    request.resources.push_back(arena, {topic_type, name(i), {(i == 77 ? other : same).data(), same.size()}});
  ASSERT_GT(encoded_size(request, 1), static_cast<std::size_t>(max_request_bytes));
  const auto sync = [&] {
    EXPECT_EQ(results(request, &IncrementalAlterConfigsResponse::responses), (Counts{{ErrorCode::none, 10'000}}));
  };
  request.validate_only = true;
  EXPECT_EQ(records_of(sync), 0);
  request.validate_only = false;
  EXPECT_EQ(records_of(sync), 1);
  EXPECT_EQ(image().configs().of(ConfigResourceType::topic, name(77)).at("retention.ms"), "2000");
}

TEST_F(LongLists, AnOlderMirrorMakerReplacesTheConfigsOfAllTopics) {
  create_in_parts(6000, configs(2));
  AlterConfigsRequest request;
  for (std::size_t i = 0; i < 6000; ++i) {
    auto& resource = request.resources.push_back(arena, {topic_type, name(i)});
    resource.configs.push_back(arena, {"retention.ms", i == 77 ? "2000" : "1000"});
    resource.configs.push_back(arena, {"segment.ms", "1000"});
  }
  const auto sync = [&] {
    EXPECT_EQ(results(request, &AlterConfigsResponse::responses), (Counts{{ErrorCode::none, 6000}}));
  };
  EXPECT_EQ(records_of(sync), 1);
}

TEST_F(LongLists, TheConfigsOfTopicsDoNotMakeTheirDeletionTooLarge) {
  create_in_parts(10'000, configs(7));
  const std::size_t batches = machine.disk.batches.size();
  const auto records = records_of([&] { EXPECT_EQ(remove(10'000), (Counts{{ErrorCode::none, 10'000}})); });
  EXPECT_GT(records, 50'000) << "the room that is left removes configs";
  ASSERT_EQ(machine.disk.batches.size(), batches + 1);
  EXPECT_LE(machine.disk.batches.back()->bytes.size(), max_batch_bytes);
  EXPECT_EQ(image().topics().all().size(), 0u);
  EXPECT_TRUE(image().configs().of(ConfigResourceType::topic, name(9999)).empty());
}

TEST_F(LongLists, ADeletionEndsAfterTenThousandTopics) {
  create_in_parts(11'000, {});
  EXPECT_EQ(remove(11'000), (Counts{{ErrorCode::none, 10'000}, {ErrorCode::policy_violation, 1000}}));
  EXPECT_EQ(remove(13'000), (Counts{{ErrorCode::none, 1000}, {ErrorCode::unknown_topic_or_partition, 12'000}}));
}

TEST_F(LongLists, ALongDeletionObeysTheMutationQuota) {
  create_in_parts(2000, {});
  AlterClientQuotasRequest quota;
  auto& entry = quota.entries.push_back(arena);
  entry.entity.push_back(arena, {"user", "ANONYMOUS"});
  entry.ops.push_back(arena, {"controller_mutation_rate", 100});
  ASSERT_EQ(results(quota, &AlterClientQuotasResponse::entries), (Counts{{ErrorCode::none, 1}}));
  EXPECT_EQ(remove(2000), (Counts{{ErrorCode::none, 1101}, {ErrorCode::throttling_quota_exceeded, 899}}));
  EXPECT_EQ(machine.answer<DeleteTopicsResponse>(1)->throttle_time_ms, 10);
}

TEST_F(LongLists, UnchangedQuotasDoNotCount) {
  AlterClientQuotasRequest request;
  const auto set = [&](std::size_t users) {
    while (request.entries.size() < users) {
      auto& entry = request.entries.push_back(arena);
      entry.entity.push_back(arena, {"user", name(request.entries.size())});
      entry.ops.push_back(arena, {"producer_byte_rate", 1024});
    }
    return results(request, &AlterClientQuotasResponse::entries);
  };
  EXPECT_EQ(set(6000), (Counts{{ErrorCode::none, 6000}}));
  EXPECT_EQ(set(12'000), (Counts{{ErrorCode::none, 12'000}}));
  EXPECT_EQ(records_of([&] { EXPECT_EQ(set(12'001), (Counts{{ErrorCode::none, 12'001}})); }), 1);
  EXPECT_EQ(records_of([&] { EXPECT_EQ(set(23'000), (Counts{{ErrorCode::policy_violation, 23'000}})); }), 0);
}

TEST_F(LongLists, AbsentUsersDoNotCount) {
  AlterUserScramCredentialsRequest request;
  for (std::size_t i = 0; i < 12'000; ++i) request.deletions.push_back(arena, {name(i), 1});
  request.upsertions.push_back(arena, {"new", 1, 4096, as_bytes("salt"), as_bytes("password")});
  EXPECT_EQ(results(request, &AlterUserScramCredentialsResponse::results),
            (Counts{{ErrorCode::none, 1}, {ErrorCode::resource_not_found, 12'000}}));
  EXPECT_NE(image().scram().find("new", 1), nullptr);
}

TEST_F(LongLists, RepeatedInvalidAndAbsentAclsDoNotCount) {
  CreateAclsRequest creation;
  DeleteAclsRequest deletion;
  for (std::size_t i = 0; i < 12'000; ++i) {
    for (const char* principal : {"User:a", "no colon"})
      creation.creations.push_back(arena, {topic_type, name(i % 100), 3, principal, "*", 3, 3});
    deletion.filters.push_back(arena, {topic_type, name(i), 3, "User:a", "*", 3, 3});
  }
  EXPECT_EQ(results(creation, &CreateAclsResponse::results),
            (Counts{{ErrorCode::none, 12'000}, {ErrorCode::invalid_request, 12'000}}));
  EXPECT_EQ(image().acls().all().size(), 100u);
  EXPECT_EQ(results(deletion, &DeleteAclsResponse::filter_results), (Counts{{ErrorCode::none, 12'000}}));
  EXPECT_EQ(image().acls().all().size(), 0u);
}

// LongConfigDecoder repeats a part of the generated decoder, so they must agree, also after a new version of the API.
TEST(LongConfigDecoder, AgreesWithTheGeneratedDecoder) {
  using Request = IncrementalAlterConfigsRequest;
  Arena arena;
  Request request{.validate_only = true};
  const Request::AlterableConfig configs[] = {{"a", 0, "1"}, {"", 1, std::nullopt}};
  for (std::size_t i = 0; i < 3; ++i) request.resources.push_back(arena, {2, "t", {configs, i}});
  for (std::int16_t version = Request::min_version; version <= Request::max_version; ++version) {
    Buffer body(encoded_size(request, version));
    Writer writer(body);
    encode(writer, request, version);
    for (std::size_t size = 0; size <= body.size(); ++size) {
      LongConfigDecoder decoder(Bytes(body).first(size), version);
      WalkBudget unlimited(SIZE_MAX);
      using enum LongConfigDecoder::Progress;
      ASSERT_EQ(decoder.step(unlimited), size == body.size() ? complete : malformed) << size;
      if (size < body.size()) continue;
      Request decoded{.validate_only = decoder.request().validate_only};
      for (const auto& resource : decoder.request().resources)
        decoded.resources.push_back(arena, decoder.request().with_configs(resource, arena));
      EXPECT_EQ(decoded, request);
    }
  }
}

}  // namespace
}  // namespace hayward::core
