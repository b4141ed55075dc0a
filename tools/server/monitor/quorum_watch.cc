// See quorum_watch.h.
#include "tools/server/monitor/quorum_watch.h"

#include <utility>

#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::tools {
namespace {

using messages::DescribeQuorumRequest;
using messages::DescribeQuorumResponse;

constexpr std::int16_t version = 2;

// DescribeQuorum requests are not part of the Raft protocol, so the metrics about other controllers do not count them.
net::PeersConfig without_metrics(net::PeersConfig config) {
  config.metrics = nullptr;
  return config;
}

constexpr std::string_view metadata_topic = "__cluster_metadata";

// Sets the address of each voter in `view`. A voter can have several listeners; the address is that of the listener to
// which this node connects.
void add_addresses(const core::Report& report, QuorumView& view) {
  for (auto& voter : view.voters) {
    for (const auto& known : report.voters) {
      if (known.id == voter.id) voter.address = known.address;
    }
  }
}

QuorumView own_view(const core::Report& report) {
  Arena arena;
  DescribeQuorumResponse response;
  auto& topic = response.topics.push_back(arena);
  topic.topic_name = metadata_topic;
  auto& partition = topic.partitions.push_back(arena);
  partition.leader_id = report.leader;
  partition.leader_epoch = report.epoch;
  partition.high_watermark = report.high_watermark;
  const auto state_of = [](const core::Report::Replica& replica) {
    DescribeQuorumResponse::ReplicaState state;
    state.replica_id = replica.id;
    state.log_end_offset = replica.log_end;
    state.last_fetch_timestamp = replica.last_fetch_wall_ms;
    state.last_caught_up_timestamp = replica.last_caught_up_wall_ms;
    return state;
  };
  for (const auto& voter : report.voters) partition.current_voters.push_back(arena, state_of(voter));
  for (const auto& observer : report.observers) partition.observers.push_back(arena, state_of(observer));
  QuorumView view = make_view(response, quorum_patience_ms);
  add_addresses(report, view);
  return view;
}

}  // namespace

QuorumWatch::QuorumWatch(ring::Port& port, net::Resolver& resolver, net::PeersConfig config)
    : peers_(port, resolver, without_metrics(std::move(config)),
             {.replied = [this](const core::PeerReply& r) { on_reply(r); }}) {}

std::optional<QuorumView> QuorumWatch::update(const core::Report& report) {
  if (report.state == "leader") {
    of_leader_.reset();
    return own_view(report);
  }
  if (!asking_ && report.leader_endpoint) ask_leader(report);
  if (of_leader_ && of_leader_->leader != report.leader) of_leader_.reset();
  if (!of_leader_) return std::nullopt;
  QuorumView view = *of_leader_;
  add_addresses(report, view);
  return view;
}

void QuorumWatch::ask_leader(const core::Report& report) {
  Arena arena;
  const auto request = describe_quorum_request(arena);
  Buffer body(encoded_size(request, version));
  Writer writer(body);
  encode(writer, request, version);
  asking_ = true;
  peers_.send({.peer = report.leader,
               .endpoint = *report.leader_endpoint,
               .api_key = DescribeQuorumRequest::api_key,
               .api_version = version,
               .body = std::move(body)});
}

void QuorumWatch::on_reply(const core::PeerReply& reply) {
  asking_ = false;
  of_leader_.reset();
  Arena arena;
  Reader reader(reply.body);
  DescribeQuorumResponse response;
  if (reply.failed || !decode(reader, reply.api_version, arena, response)) return;
  QuorumView view = make_view(response, quorum_patience_ms);
  if (!view.voters.empty()) of_leader_ = std::move(view);
}

}  // namespace hayward::tools
