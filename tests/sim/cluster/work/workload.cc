#include "tests/sim/cluster/work/workload.h"

#include <algorithm>
#include <fstream>
#include <map>
#include <string>
#include <utility>

#include "engine/core/effect.h"
#include "engine/core/image/emptied_replicas.h"
#include "schemas/records/feature_level_record.h"
#include "tests/sim/cluster/work/admin.h"
#include "tests/sim/cluster/work/derived_state.h"
#include "tests/sim/cluster/work/mark_rules.h"
#include "tests/sim/cluster/work/replicas.h"
#include "tests/sim/cluster/work/topic_rule_judge.h"

namespace hayward::sim {
namespace {

// Saves the committed log of a simulated cluster, and the snapshots of its controllers, as real files. So Kafka's code
// can read them (tests/differential/test_simulated_logs.py).
class SavedLog {
 public:
  explicit SavedLog(const std::string& folder) : folder_(folder), log_(folder + "/log", std::ios::binary) {}

  void committed(const EncodedBatch& batch) { log_ << as_text(batch.bytes); }
  // A snapshot is saved as END_OFFSET.checkpoint.
  void stepped(std::int32_t controller, const core::Effects& effects) {
    for (const core::Effect& effect : effects) {
      const auto* part = std::get_if<core::WriteSnapshot>(&effect);
      if (part == nullptr) continue;
      std::string& content = snapshots_[controller];
      if (part->begins) content.clear();
      for (const Buffer& batch : part->batches) content += as_text(batch);
      if (part->ends)
        std::ofstream(folder_ + "/" + std::to_string(part->id.end.value) + ".checkpoint", std::ios::binary) << content;
    }
  }

 private:
  const std::string folder_;
  std::ofstream log_;
  std::map<std::int32_t, std::string> snapshots_;  // what each controller has written so far
};

}  // namespace

void configure_for_workload(std::uint64_t seed, Work work, std::int16_t metadata_version, core::NodeConfig& config) {
  Prng prng(seed ^ 0x3011);
  config.authorizer = {.enabled = prng.chance(1, 2), .super_users = {"User:ANONYMOUS", "User:admin"}};
  if (work == Work::topic_rules) choose_topic_rules(seed, config);
  config.delegation_token_secret_key = "a key";
  config.delegation_token_expiry_check_interval_ms = 20'000;
  config.unclean_election_interval_ms = 10'000;
  if (prng.chance(1, 2)) config.max_batch_bytes = static_cast<std::int32_t>(600 + prng.below(1000));
  if (!core::MetadataVersion{metadata_version}.elr() || (work != Work::min_isr && prng.chance(1, 4))) return;
  records::FeatureLevelRecord level;
  level.name = core::elr_feature;
  level.feature_level = 1;
  records::append_frame(config.bootstrap_records.emplace_back(), level, 0);
}

struct Workload::Parts {
  Prng prng;
  Story& story;
  FreshReplay fresh;
  DerivedState derived;
  MarkRules marks;
  PartitionRules rules;
  Replicas replicas;
  std::vector<std::unique_ptr<Admin>> admins;
  std::optional<SavedLog> saved;
  std::optional<TopicRuleJudge> topic_rules;
  std::uint64_t rounds = 0;
  std::uint64_t round_of_huge_request = 0;  // 0: never

  Parts(SimPort& port, const std::vector<std::unique_ptr<BrokerHost>>& brokers, const std::vector<Host>& controllers,
        const core::NodeConfig& config, std::uint64_t seed, Judge& judge, Story& told)
      : prng(seed),
        story(told),
        fresh(judge, told),
        derived(fresh, config.authorizer, judge, told),
        marks(fresh, judge, told),
        rules(fresh, judge, told),
        replicas(fresh, rules, brokers, port, controllers, prng.next(), judge, told) {}
};

Workload::Workload(const SimClock& clock, SimPort& port, const std::vector<std::unique_ptr<BrokerHost>>& brokers,
                   const std::vector<Host>& controllers, const core::NodeConfig& config, Work work, std::uint64_t seed,
                   Judge& judge, Story& story)
    : parts_(std::make_unique<Parts>(port, brokers, controllers, config, seed, judge, story)) {
  Parts& parts = *parts_;
  if (work == Work::topic_rules) parts.topic_rules.emplace(parts.fresh, config, judge, story);
  if (work == Work::marks)
    parts.fresh.applying = [&parts](const records::Frame& frame) { parts.marks.applying(frame); };
  constexpr std::size_t admins = 2;
  while (parts.admins.size() < admins) {
    parts.admins.push_back(std::make_unique<Admin>(clock, parts.fresh, parts.rules, port, controllers, work,
                                                   parts.prng.next(), judge, story));
  }
  // With tiny slices, the huge request would take minutes.
  if (config.partitions_per_slice == core::WorkLimits{}.partitions_per_slice && parts.prng.chance(1, 2))
    parts.round_of_huge_request = 1 + parts.prng.below(300);
  parts.fresh.changed = [&parts](const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
    parts.marks.changed(key, before, after);
    parts.rules.changed(key, before, after);
    parts.replicas.changed(key, before, after);
  };
  parts.fresh.registered = [&parts](const core::BrokerRegistration& broker) { parts.replicas.registered(broker); };
  judge.commits = [&parts](const EncodedBatch& batch) {
    if (parts.saved) parts.saved->committed(batch);
    parts.marks.commits(batch);
    if (!parts.fresh.apply(batch)) return;
    parts.derived.committed();
    parts.rules.committed();
  };
  judge.stepped = [&parts](Machine& machine, bool is_start, const core::Effects& effects) {
    if (parts.saved) parts.saved->stepped(machine.id(), effects);
    parts.derived.stepped(machine, is_start, effects);
  };
  judge.registers = [&parts](NodeId broker, Offset log_end) { parts.rules.registers(broker, log_end); };
}

Workload::~Workload() = default;

void Workload::run_round(bool calm) {
  if (++parts_->rounds == parts_->round_of_huge_request) parts_->replicas.send_huge_request();
  parts_->replicas.run_round();
  if (!parts_->prng.chance(1, 2)) return;
  for (const auto& admin : parts_->admins) admin->act(calm);
}

void Workload::save_to(const std::string& folder) { parts_->saved.emplace(folder); }

void Workload::heal() { parts_->replicas.heal(); }

std::optional<std::string> Workload::why_not_healthy() const {
  const core::Image& image = parts_->fresh.image();
  const auto is_active = [&](NodeId node) { return image.cluster().is_active(node); };
  for (const auto& [ordinal, topic] : image.topics().all()) {
    for (const std::uint32_t slot : topic.slots) {
      const core::Partition& partition = image.topics().at_slot(slot);
      const std::string which = name_of(parts_->fresh, {topic.id, partition.index});
      if (!partition.has_leader()) {
        const auto can_lead = [&](NodeId node) {
          return is_active(node) && !core::is_placeholder(*partition.directory_of(node));
        };
        if (std::ranges::any_of(partition.elr(), can_lead))
          return "V5: " + which + " has a live ELR member, but no leader";
        continue;
      }
      bool has_target = true;
      for (const NodeId node : partition.replicas()) {
        if (partition.in_isr(node)) continue;
        if (is_active(node)) return "V10: a live replica of " + which + " does not join the ISR";
        has_target = has_target && core::Partition::contains(partition.removing_replicas(), node);
      }
      if (has_target && partition.is_reassigning()) return "V10: the reassignment of " + which + " does not end";
    }
  }
  if (image.topics().partition_count() > 0) parts_->story.count("V10");
  return parts_->marks.why_not_healthy();
}

std::int64_t Workload::last_unanswered_ns() const {
  std::int64_t last_ns = 0;
  for (const auto& admin : parts_->admins) last_ns = std::max(last_ns, admin->last_unanswered_ns());
  return last_ns;
}

}  // namespace hayward::sim
