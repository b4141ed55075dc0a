// See quorum_watch.h.
#include "tools/server/monitor/quorum_watch.h"

#include <algorithm>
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

// Sets the address of each voter in `view`. A voter can have several listeners; the address is that of the listener to
// which this node connects.
void add_addresses(const core::Report& report, QuorumView& view) {
  for (auto& voter : view.voters) {
    for (const auto& known : report.voters) {
      if (known.id == voter.id) voter.address = core::listener_of(known);
    }
  }
}

}  // namespace

QuorumView view_of(const core::Report& report) {
  QuorumView view;
  view.leader = report.leader_id;
  view.epoch = report.epoch;
  view.high_watermark = report.high_watermark.value;
  view.log_end = report.log_end_offset.value;
  for (const core::Report::Voter& voter : report.voters) {
    const bool leads = voter.id == view.leader;
    ReplicaView& row = view.voters.emplace_back();
    row.id = voter.id;
    row.voter = true;
    row.address = core::listener_of(voter);
    row.log_end = voter.log_end_offset.value;
    row.lag = std::max<std::int64_t>(0, view.log_end - std::max<std::int64_t>(0, row.log_end));
    if (leads || voter.last_fetch_age_ms >= 0) row.fetched_ago_ms = leads ? 0 : voter.last_fetch_age_ms;
    if (voter.caught_up_age_ms >= 0) row.caught_up_ago_ms = voter.caught_up_age_ms;
    row.state = leads ? ReplicaState::leader : state_of(row, quorum_patience_ms);
  }
  return view;
}

QuorumWatch::QuorumWatch(ring::Port& port, net::Resolver& resolver, net::PeersConfig config)
    : peers_(port, resolver, without_metrics(std::move(config)),
             {.replied = [this](const core::PeerReply& r) { on_reply(r); }}) {}

std::optional<QuorumView> QuorumWatch::update(const core::Report& report) {
  if (report.state == "leader") {
    of_leader_.reset();
    return view_of(report);
  }
  if (!asking_ && report.leader_endpoint) ask_leader(report);
  if (of_leader_ && of_leader_->leader != report.known_leader) of_leader_.reset();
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
  peers_.send({.peer = report.known_leader,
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
