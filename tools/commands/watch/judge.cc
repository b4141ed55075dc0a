// See judge.h.
#include "tools/commands/watch/judge.h"

#include <algorithm>
#include <tuple>

#include "engine/core/authorizer/authorizer.h"
#include "engine/core/control/brokers/broker_change_records.h"
#include "engine/core/control/brokers/broker_life.h"
#include "engine/core/control/brokers/unregister_broker.h"
#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/image/emptied_replicas.h"
#include "engine/core/image/replay.h"
#include "schemas/records/partition_change_record.h"

namespace hayward::tools::watch {
namespace {

using core::Image;
using core::Partition;
using records::Frame;

constexpr core::WorkLimits usual_limits;

// What a decision depends on besides the log.
struct Assumptions {
  bool clean_shutdown = false;
  bool unclean_elections = false;
  bool spread_leaders = false;
};

core::RecordList decide(const Image& image, const Operation& operation, Assumptions assumed) {
  core::NodeConfig config;
  config.node_id = operation.author.id;
  config.spread_leaders = assumed.spread_leaders;
  if (assumed.unclean_elections) config.static_configs["unclean.leader.election.enable"] = "true";
  // Slices only spread the same changes over time. But an unfence that is too large leaves some elections out.
  if (operation.cause != Cause::unfence) config.partitions_per_slice = SIZE_MAX;
  const core::RequestContext request;
  const core::Authorizer authorizer(config.authorizer);
  Arena arena;
  Prng prng(0);
  const core::HandlerContext context{image, config, request, operation.at.offset, arena, prng, authorizer};
  core::RecordList records(context.next_offset, image.features());
  const core::BrokerIncarnation broker = operation.brokers.front();
  messages::UnregisterBrokerRequest unregistration;
  unregistration.broker_id = broker.id;
  switch (operation.cause) {
    case Cause::fence: core::fence(context, operation.brokers, records); break;
    case Cause::registration: core::remove_old_incarnation(context, broker.id, assumed.clean_shutdown, records); break;
    case Cause::unfence: core::unfence(context, broker, operation.failed_directories, records); break;
    case Cause::shutdown: core::remove_from_isrs(context, {&broker.id, 1}, records); break;
    case Cause::unregistration: core::unregister_broker(context, unregistration, records); break;
    case Cause::count_: break;
  }
  return records;
}

// A record that does not fit its partition changes nothing here, because its replay ends the command.
Partition after(const Partition& before, const Frame* frame) {
  if (frame == nullptr) return before;
  Arena arena;
  const auto record = records::decode_body<records::PartitionChangeRecord>(*frame, arena);
  return record ? core::merge(before, *record).value_or(before) : before;
}

Roles roles_of(const Partition& partition) {
  Roles roles{partition.leader,
              {partition.isr().begin(), partition.isr().end()},
              {partition.elr().begin(), partition.elr().end()}};
  std::ranges::sort(roles.isr);
  std::ranges::sort(roles.elr);
  return roles;
}

// One partition whose roles differ.
struct Mismatch {
  const Image& image;
  const Operation& operation;
  const Partition &before, &written, &decided;

  NodeId broker() const { return operation.brokers.front().id; }
  bool is_unchanged(const Partition& next) const { return next.partition_epoch == before.partition_epoch; }

  std::optional<Reason> reason_under_java() const {
    const core::Cluster& cluster = image.cluster();
    const bool may_be_kafka_3 = !image.features().metadata_version().value_or(core::minimum_metadata_version).elr();
    if (operation.cause == Cause::registration && operation.changes.empty() && may_be_kafka_3) return Reason::restarted;
    // Java's controller lets such a broker back into an ISR, and later operations then find it there.
    const auto is_back_while_stopping = [&](NodeId node) {
      const core::BrokerRegistration* member = cluster.broker(node);
      if (member == nullptr || !member->in_controlled_shutdown) return false;
      return node == broker() ? operation.cause == Cause::unfence : !member->fenced;
    };
    if (std::ranges::any_of(written.isr(), is_back_while_stopping)) return Reason::stopping;
    const bool is_clean = written.in_isr(written.leader) &&
                          (before.in_isr(written.leader) || before.in_elr(written.leader)) &&
                          written.in_isr(broker()) == decided.in_isr(broker());
    if (written.is_reassigning() && !decided.is_reassigning() && (is_clean || is_unchanged(written)))
      return Reason::reassignment;
    if (written.leader == decided.leader) {
      Roles without_outdated = roles_of(written);
      const bool needs_elr = image.features().elr_enabled() || written.isr().empty();
      std::erase_if(without_outdated.elr, [&](NodeId node) { return !needs_elr || !written.is_replica(node); });
      return without_outdated == roles_of(decided) ? std::optional(Reason::outdated_elr) : std::nullopt;
    }
    if (core::MarkedBrokers(image.configs(), core::demote_mark).has(written.leader)) return Reason::demoted;
    const auto is_emptied = [&](NodeId node) {
      return core::is_emptied(cluster.broker(node), *before.directory_of(node));
    };
    if (!before.has_leader() && std::ranges::any_of(before.replicas(), is_emptied)) return Reason::new_disk;
    if (operation.cause != Cause::unfence) return std::nullopt;
    if (written.leader == broker() && !operation.failed_directories.empty()) return Reason::failed_directory;
    if (!before.is_replica(broker()) && image.topics().leaderless().size() > usual_limits.partitions_per_slice)
      return Reason::many_offline;
    return std::nullopt;
  }

  std::optional<Reason> reason_under_hayward() const {
    if (is_unchanged(written) && needs_slices(image, operation)) return Reason::slices;
    // A new leader passes over the brokers of its predecessor until they have found it (invariant L15).
    const Stamp elected = operation.author.elected;
    const std::int64_t longest_ms = core::longest_first_lease(core::NodeConfig().broker_session_timeout_ms);
    const bool is_as_good = (before.in_isr(written.leader) || before.in_elr(written.leader)) &&
                            written.leader != decided.leader && written.leader != before.leader;
    if (is_as_good && decided.has_leader() && operation.at.time_ms - elected.time_ms < longest_ms &&
        image.cluster().broker(decided.leader)->epoch.value < elected.offset.value)
      return Reason::failover;
    return std::nullopt;
  }

  Reason reason() const {
    std::optional<Reason> found;
    if (operation.may_be_cut && is_unchanged(written)) found = Reason::interrupted;
    if (!found && operation.author.may_be_hayward) found = reason_under_hayward();
    if (!found && operation.author.may_be_java) found = reason_under_java();
    return found.value_or(Reason::unexplained);
  }
};

struct Comparison {
  std::uint64_t equal = 0, foreign = 0;
  Counts<Reason> unequal;
  std::vector<Difference> differences;

  void add(const Image& image, const Operation& operation, const Partition& before, const Frame* theirs,
           const Frame* ours) {
    if (theirs != nullptr && ours != nullptr && std::ranges::equal(theirs->body, ours->body)) return void(++equal);
    const Partition written = after(before, theirs), decided = after(before, ours);
    // An unfence is there to elect, so such a change belongs to what has followed it, for example a registration.
    if (operation.cause == Cause::unfence && ours == nullptr && !written.has_leader()) return void(++foreign);
    if (roles_of(written) == roles_of(decided)) return void(++equal);
    const Reason reason = Mismatch{image, operation, before, written, decided}.reason();
    ++unequal[reason];
    if (!is_judged(reason)) return;
    differences.push_back({reason, operation.cause, operation.brokers.front().id, operation.at,
                           image.topics().topic_of(before).name, before.index, roles_of(before), roles_of(written),
                           roles_of(decided)});
  }
};

Comparison compare(const Image& image, const Operation& operation, Assumptions assumed) {
  const core::RecordList records = decide(image, operation, assumed);
  std::vector<Frame> frames;
  std::vector<Change> decided;
  frames.reserve(records.size());  // so that `decided` can point into it
  decided.reserve(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    const Frame& frame = frames.emplace_back(*records::parse_frame(records[i]));
    if (frame.type == records::RecordType::partition_change) decided.emplace_back(image.topics(), frame);
  }
  sort_by_partition(decided);
  Comparison result;
  auto ours = decided.begin();
  const auto add_ours_before = [&](const Partition* end) {
    for (; ours != decided.end() && (end == nullptr || std::less()(ours->before, end)); ++ours)
      result.add(image, operation, *ours->before, nullptr, ours->frame);
  };
  for (const Change& theirs : operation.changes) {
    add_ours_before(theirs.before);
    const bool is_common = ours != decided.end() && ours->before == theirs.before;
    result.add(image, operation, *theirs.before, theirs.frame, is_common ? (ours++)->frame : nullptr);
  }
  add_ours_before(nullptr);
  return result;
}

// A setting in the controller's file explains differences only if it explains all of them.
Comparison compare_without_file(const Image& image, const Operation& operation, bool clean_shutdown) {
  Comparison result = compare(image, operation, {.clean_shutdown = clean_shutdown});
  const auto try_setting = [&](Reason reason, bool unclean_elections, bool spread_leaders) {
    if (result.unequal[Reason::unexplained] == 0) return;
    if (compare(image, operation, {clean_shutdown, unclean_elections, spread_leaders}).unequal[Reason::unexplained] > 0)
      return;
    result.unequal[reason] += std::exchange(result.unequal[Reason::unexplained], 0);
    std::erase_if(result.differences, [](const Difference& each) { return each.reason == Reason::unexplained; });
  };
  try_setting(Reason::unclean_setting, true, false);
  if (operation.author.may_be_hayward) {
    try_setting(Reason::spread_setting, false, true);
    try_setting(Reason::spread_setting, true, true);
  }
  return result;
}

}  // namespace

Change::Change(const core::Topics& topics, const Frame& record) : frame(&record) {
  Reader reader(record.body);
  const PartitionIndex index{reader.read_i32()};  // all versions begin with the index and the topic
  before = topics.partition(TopicId{reader.read_uuid()}, index);
}

void sort_by_partition(std::vector<Change>& changes) {
  std::ranges::sort(changes, [](const Change& a, const Change& b) {
    return a.before != b.before ? std::less()(a.before, b.before) : a.frame < b.frame;
  });
}

bool needs_slices(const Image& image, const Operation& operation) {
  const NodeId broker = operation.brokers.front().id;
  if (operation.cause == Cause::unfence)
    return image.topics().leaderless_of(broker).size() > usual_limits.partitions_per_slice;
  return operation.cause == Cause::shutdown &&
         image.topics().in_isr_of(broker).size() > usual_limits.partitions_per_slice;
}

void judge(const Image& image, const Operation& operation, Decisions& decisions) {
  // Only the broker's request says whether it was shut down cleanly. Without changes, it must have been.
  const bool registers = operation.cause == Cause::registration;
  Comparison result = compare_without_file(image, operation, registers && operation.changes.empty());
  if (registers && result.unequal[Reason::unexplained] > 0) {
    Comparison after_clean = compare_without_file(image, operation, true);
    if (after_clean.unequal[Reason::unexplained] == 0) result = std::move(after_clean);
  }
  decisions.other_changes -= operation.changes.size() - result.foreign;
  if (!operation.is_news && result.equal + result.unequal.sum() == 0) return;
  decisions.operations[operation.cause] += operation.brokers.size();
  decisions.only_by_java &= !operation.author.may_be_hayward;
  decisions.equal += result.equal;
  std::ranges::sort(result.differences, {},
                    [](const Difference& each) { return std::tie(each.topic, each.partition); });
  for (Difference& difference : result.differences) {
    --result.unequal[difference.reason];
    if (decisions.unequal[difference.reason]++ < decisions.most_listed)
      decisions.listed.push_back(std::move(difference));
  }
  std::ranges::transform(decisions.unequal.numbers, result.unequal.numbers, decisions.unequal.numbers.begin(),
                         std::plus());
}

}  // namespace hayward::tools::watch
