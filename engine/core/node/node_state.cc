// See node_state.h.
#include "engine/core/node/node_state.h"

#include <utility>

namespace hayward::core {
namespace {

constexpr std::uint64_t raft_seed = 0x72616674;  // so that election timeouts and ids use different random numbers

}  // namespace

RaftState::RaftState(const NodeConfig& config, const LogState& recovered)
    : log(recovered),
      voters(config.static_voters),
      quorum({config.node_id, config.directory_id}, voters, recovered.quorum_state, log.last_epoch()),
      empty_start(log.end() == Offset{0}),
      prng(config.random_seed ^ raft_seed) {}

Offset RaftState::high_watermark() const {
  if (quorum.leading() != nullptr) return quorum.leading()->high_watermark();
  return knows_high_watermark ? committed : no_offset;
}

NodeState::NodeState(const NodeConfig& node_config, const LogState& recovered)
    : config(node_config),
      raft(config, recovered),
      image(config.unstable_feature_versions),
      switches{config.crash_detection, config.fast_failover},
      brokers(image.cluster()),
      snapshots{Snapshotter(config), nullptr},
      published{PublishedBrokers(ms_to_ns(config.fetch_timeout_ms)), {}, {}},
      authorizer(config.authorizer),
      mutation_buckets(static_cast<double>(config.mutation_quota_samples) * config.mutation_quota_sample_s),
      prng(config.random_seed),
      bootstrap_records(config.bootstrap_records) {}

raft::Context NodeState::raft_context(const Time& now, Effects& out) {
  return {config,
          raft.quorum,
          raft.log,
          raft.voters,
          raft.peer_requests,
          raft.leader_search,
          raft.history,
          raft.empty_start,
          raft.uncommitted,
          raft.committed,
          raft.prng,
          arena,
          now,
          out,
          raft.may_join,
          stopping};
}

void NodeState::reply_without_epoch(Reply reply, Effects& out) {
  if (raft.quorum.durable()) out.push_back(std::move(reply));
  else replies_without_epoch.push_back(std::move(reply));
}

void NodeState::fail(std::string reason, Effects& out) {
  failed = true;
  out.push_back(Fail{std::move(reason)});
}

}  // namespace hayward::core
