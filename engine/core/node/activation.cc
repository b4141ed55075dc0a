// See activation.h.
#include "engine/core/node/activation.h"

#include <string>
#include <vector>

#include "engine/base/counted.h"
#include "engine/core/control/brokers/complete_unfinished_changes.h"
#include "engine/core/control/quorum/self_registration.h"
#include "engine/core/node/append.h"
#include "engine/core/node/bootstrap.h"
#include "engine/core/node/periodic_work.h"
#include "engine/core/node/unversioned_log.h"
#include "engine/core/raft/state/control_records.h"
#include "schemas/records/abort_transaction_record.h"

namespace hayward::core {
namespace {

void abort_open_transaction(NodeState& node, const Time& now, Effects& out) {
  if (!node.image.in_transaction()) return;
  const auto version = node.image.features().metadata_version();
  if (version && !version->transactions()) {
    node.fail("a metadata transaction is open at offset " + std::to_string(node.image.transaction_start().value) +
                  ", but metadata.version " + std::string(version->name()) + " has no transactions",
              out);
    return;
  }
  records::AbortTransactionRecord abort;
  abort.reason = "Controller failover";
  Buffer frame;
  records::append_frame(frame, abort, 0);
  const Bytes frames[] = {frame};
  append_own_records(node, frames, now, out);
  out.push_back(LogLine{LogLevel::warn, "aborted the open metadata transaction"});
}

void write_bootstrap_records(NodeState& node, const Time& now, Effects& out) {
  if (node.image.features().metadata_version()) return;
  if (const auto refusal = refuse_unversioned_log(node)) {  // this node has fetched such a log after its start
    node.fail(*refusal, out);
    return;
  }
  const auto bootstrap = make_bootstrap(node.config, node.bootstrap_records);
  if (!bootstrap) {
    node.fail("bootstrap records: " + bootstrap.error(), out);
    return;
  }
  const std::vector<Bytes> frames(bootstrap->begin(), bootstrap->end());
  append_own_records(node, frames, now, out);
  out.push_back(LogLine{LogLevel::info,
                        "the metadata log is empty: wrote " + counted(frames.size(), "bootstrap record") + " of " +
                            (node.bootstrap_records.empty() ? "the default" : node.config.bootstrap_source)});
}

}  // namespace

void begin_epoch(NodeState& node, const Time& now, Effects& out) {
  BatchBuilder batch(node.raft.log.end(), node.raft.quorum.epoch(), now.wall_ms, BatchKind::control);
  raft::add_epoch_start(batch, raft::self_voter(node.config), node.raft.quorum.leading()->granting(), node.raft.voters,
                        node.arena);
  append_control_batch(node, std::move(batch), now, out);
  node.arena.reset();
}

void activate(NodeState& node, const Time& now, Effects& out) {
  if (node.migration.is_unfinished()) return node.fail(unfinished_migration, out);
  const auto steps = {
      abort_open_transaction,
      write_bootstrap_records,
      +[](NodeState& n, const Time& t, Effects& o) { append_records_without_request(n, t, o, register_self); },
      +[](NodeState& n, const Time& t, Effects& o) {
        append_records_without_request(n, t, o, [&](const HandlerContext& context, RecordList& records) {
          complete_unfinished_changes(context, n.brokers.work, records);
        });
      },
  };
  for (const auto step : steps) {
    step(node, now, out);
    if (node.failed) return;
  }
  node.brokers.last_change_end = node.raft.log.end();
  // Brokers do not find this node sooner because it was elected early, so their leases must not end sooner.
  node.brokers.lives.activate(node.image.cluster(), node.raft.quorum.epoch(), now.mono, out,
                              node.raft.quorum.watch().time_gained_ns(now.mono));
  node.brokers.watch.activate();
  node.published.brokers.activate(node.image.cluster(), node.raft.log.end());
  node.active = true;
  start_periodic_work(node, now);
  out.push_back(LogLine{LogLevel::info, "active controller in epoch " + std::to_string(node.raft.quorum.epoch().value) +
                                            ", log end offset " + std::to_string(node.raft.log.end().value)});
}

}  // namespace hayward::core
