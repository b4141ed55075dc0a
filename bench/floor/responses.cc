// See responses.h.
#include "bench/floor/responses.h"

#include <algorithm>
#include <utility>

#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/request_header.h"
#include "schemas/messages/response_header.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::bench {
namespace {

constexpr std::int16_t api_versions = 18, create_topics = 19, describe_quorum = 55, alter_partition = 56,
                       describe_cluster = 60, registration = 62, heartbeat = 63;
constexpr std::size_t correlation_at = 4;  // position of the correlation id in a frame, after the 4-byte size

// Sizes in a real log, with the frame of each record. tests/interop/kafka/quorum/test_bench.py compares them with
// Hayward's.
constexpr std::uint64_t batch_bytes = 61, registration_bytes = 229, unfencing_bytes = 26, topic_bytes = 28,
                        partition_bytes = 50, replica_bytes = 24, isr_change_bytes = 35, isr_member_bytes = 4;

// Each API that this server answers, with its only version.
using Version = std::pair<std::int16_t, std::int16_t>;
constexpr Version versions[] = {{api_versions, 3}, {create_topics, 7}, {describe_quorum, 2}, {describe_cluster, 1},
                                {registration, 4}, {heartbeat, 2},     {alter_partition, 3}};

template <std::int16_t api_key>
constexpr std::int16_t version_of = std::ranges::find(versions, api_key, &Version::first)->second;

template <class Response>
void append_frame(Buffer& out, std::int32_t correlation_id, const Response& response,
                  std::int16_t version = version_of<Response::api_key>) {
  // The header of an ApiVersions response never has tagged fields.
  const std::int16_t header_version = Response::api_key == api_versions ? 0 : 1;
  messages::ResponseHeader header;
  header.correlation_id = correlation_id;
  const std::size_t size = encoded_size(header, header_version) + encoded_size(response, version);
  const std::size_t at = out.size();
  out.resize(at + 4 + size);
  Writer writer(MutableBytes(out).subspan(at));
  writer.write_i32(static_cast<std::int32_t>(size));
  encode(writer, header, header_version);
  encode(writer, response, version);
}

template <class Request>
bool decode_request(Bytes frame, Arena& arena, Request& request) {
  messages::RequestHeader header;
  Reader reader(frame);
  return decode(reader, 2, arena, header) && decode(reader, version_of<Request::api_key>, arena, request);
}

// The load tool sends only the requests that a server lists here.
messages::ApiVersionsResponse supported_versions(Arena& arena) {
  messages::ApiVersionsResponse response;
  for (const auto& [api_key, version] : versions) response.api_keys.push_back(arena, {api_key, version, version});
  return response;
}

}  // namespace

// `versions` does not list Fetch, because the load tool would then look for fences in a log that has no records.
void append_fetched(Buffer& out, std::int32_t correlation_id, Bytes records) {
  static Arena arena;
  arena.reset();
  messages::FetchResponse response;
  response.responses.push_back(arena).partitions.push_back(arena).records = records;
  append_frame(out, correlation_id, response, 17);
}

Responses::Responses(std::uint16_t port, DurableLog& log) : port_(port), log_(log) {
  messages::BrokerHeartbeatResponse response;
  response.is_caught_up = true;
  response.is_fenced = false;
  append_frame(heartbeat_, 0, response);
}

bool Responses::append(Buffer& out, Bytes request) {
  Reader reader(request);
  const std::int16_t api_key = reader.read_i16();
  reader.read_i16();
  const std::int32_t correlation_id = reader.read_i32();
  if (!reader.ok()) return false;
  if (api_key == replicate_key) {
    log_.append(request.size() - 8);  // any frame will do as the response
  } else if (api_key != heartbeat) {
    return append_rare(out, request, api_key, correlation_id);
  } else if (fenced_ > 0) {
    --fenced_;
    ++log_end_;
    log_.append(batch_bytes + unfencing_bytes);
  }
  const std::size_t at = out.size();
  out.insert(out.end(), heartbeat_.begin(), heartbeat_.end());
  Writer(MutableBytes(out).subspan(at + correlation_at, 4)).write_i32(correlation_id);
  return true;
}

bool Responses::append_rare(Buffer& out, Bytes request, std::int16_t api_key, std::int32_t correlation_id) {
  arena_.reset();
  if (api_key == registration) {
    messages::BrokerRegistrationResponse response;
    response.broker_epoch = BrokerEpoch{++log_end_};
    ++fenced_;
    log_.append(batch_bytes + registration_bytes);
    append_frame(out, correlation_id, response);
  } else if (api_key == create_topics) {
    return append_created(out, request, correlation_id);
  } else if (api_key == alter_partition) {
    return append_altered(out, request, correlation_id);
  } else if (api_key == describe_quorum) {
    messages::DescribeQuorumResponse response;
    response.topics.push_back(arena_).partitions.push_back(arena_).high_watermark = Offset{log_end_ + 1};
    append_frame(out, correlation_id, response);
  } else if (api_key == describe_cluster) {
    messages::DescribeClusterResponse response;
    response.cluster_id = "floor";
    response.controller_id = NodeId{3000};
    auto& node = response.brokers.push_back(arena_);
    node.broker_id = NodeId{3000};
    node.host = "127.0.0.1";
    node.port = port_;
    append_frame(out, correlation_id, response);
  } else if (api_key == api_versions) {
    append_frame(out, correlation_id, supported_versions(arena_));
  } else {
    return false;
  }
  return true;
}

bool Responses::append_created(Buffer& out, Bytes request, std::int32_t correlation_id) {
  messages::CreateTopicsRequest asked;
  if (!decode_request(request, arena_, asked)) return false;
  messages::CreateTopicsResponse response;
  log_.append(batch_bytes);
  for (const auto& topic : asked.topics) {
    response.topics.push_back(arena_).name = topic.name;
    log_.append(topic_bytes + topic.name.size());
    for (const auto& assigned : topic.assignments)
      log_.append(partition_bytes + replica_bytes * assigned.broker_ids.size());
    if (topic.num_partitions <= 0 || topic.replication_factor <= 0) continue;
    log_.append(static_cast<std::uint64_t>(topic.num_partitions) *
                (partition_bytes + replica_bytes * static_cast<std::uint64_t>(topic.replication_factor)));
  }
  append_frame(out, correlation_id, response);
  return true;
}

bool Responses::append_altered(Buffer& out, Bytes request, std::int32_t correlation_id) {
  messages::AlterPartitionRequest asked;
  if (!decode_request(request, arena_, asked)) return false;
  messages::AlterPartitionResponse response;
  log_.append(batch_bytes);
  for (const auto& topic : asked.topics) {
    auto& answered = response.topics.push_back(arena_);
    answered.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      answered.partitions.push_back(arena_).partition_index = partition.partition_index;
      log_.append(isr_change_bytes + isr_member_bytes * partition.new_isr_with_epochs.size());
    }
  }
  append_frame(out, correlation_id, response);
  return true;
}

}  // namespace hayward::bench
