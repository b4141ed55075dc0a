// See oracle.h. R1, C12, P3 and so on are the ids in docs/internals/invariants.md and tests/cases.md.
#include "tests/sim/oracle/oracle.h"

#include <algorithm>
#include <string_view>

#include "schemas/batch/format.h"

namespace hayward::sim {
namespace {

// The first batch in the log whose base offset is `offset` or higher.
std::vector<BatchPtr>::const_iterator first_batch_from(const DiskView& disk, Offset offset) {
  if (disk.batches->empty() || disk.batches->back()->base < offset) return disk.batches->end();
  return std::lower_bound(disk.batches->begin(), disk.batches->end(), offset,
                          [](const BatchPtr& batch, Offset base) { return batch->base < base; });
}

}  // namespace

void Oracle::report_violation(const std::string& what) {
  if (!violation_) violation_ = what;
}

void Oracle::note_leader(Id node, Epoch epoch, const char* who_says) {
  const auto [at, fresh] = leaders_.try_emplace(epoch.value, node);
  if (!fresh && at->second != node) {
    report_violation("R1: " + text(node) + " and " + text(at->second) + " both lead" + in_epoch(epoch) + " (" +
                     who_says + ")");
  }
}

void Oracle::persisted(Id id, const PersistedState& state) {
  Node& node = nodes_[id];
  if (state.epoch < node.persisted.epoch) {
    report_violation("R4: " + text(id) + " persisted epoch " + std::to_string(state.epoch.value) + " after " +
                     std::to_string(node.persisted.epoch.value));
  }
  if (state.voted != no_node) {
    const auto [at, fresh] = node.votes.try_emplace(state.epoch.value, state.voted.value);
    if (!fresh && at->second != state.voted.value) {
      report_violation("R2: " + text(id) + " voted for " + text(at->second) + " and " + text(state.voted.value) +
                       in_epoch(state.epoch));
    }
  }
  if (state.leader != no_node) note_leader(state.leader.value, state.epoch, "quorum-state");
  node.persisted = state;
}

void Oracle::truncated(Id id, bool is_leader, Offset end, const DiskView& disk) {
  if (is_leader) report_violation("R8: the leader " + text(id) + " truncates its log at " + std::to_string(end.value));
  for (const BatchPtr& batch : *disk.batches) {
    if (batch->base < end || batch->last.value >= log_.end()) continue;
    if (!log_.contradicts(batch->bytes)) {
      report_violation("R8: " + text(id) + " truncates its log at " + std::to_string(end.value) +
                       ", below the committed end " + std::to_string(log_.end()));
      return;
    }
  }
  Node& node = nodes_[id];
  node.checked = std::min(node.checked, end);
}

bool Oracle::is_flushed(const DiskView& disk, const EncodedBatch& wanted) const {
  if (disk.start > wanted.last) return true;  // the batch is in a snapshot
  const auto at = first_batch_from(disk, wanted.base);
  return at != disk.batches->end() && (*at)->base == wanted.base && (*at)->last < disk.flushed &&
         (*at)->bytes == wanted.bytes;
}

std::vector<Id> Oracle::voters_of(const DiskView& disk) const {
  VoterSearch& search = voter_searches_[disk.batches];
  const std::vector<BatchPtr>& batches = *disk.batches;
  const bool has_grown = search.size > 0 && search.size <= batches.size() && batches[search.size - 1] == search.last;
  if (!has_grown) search = {};
  for (; search.size < batches.size(); ++search.size) {
    search.last = batches[search.size];
    if (!search.last->control) continue;
    if (auto voters = voters_in(search.last->bytes)) search.voters = std::move(*voters);
  }
  if (search.voters) return *search.voters;
  const std::vector<Id>* known = log_.voters_before(disk.start.value);
  return known == nullptr ? voters_ : *known;
}

void Oracle::fetch_received(Id leader, Id voter, std::int64_t now_ns) { nodes_[leader].last_fetch_ns[voter] = now_ns; }

void Oracle::restarted(Id id) {
  Node& node = nodes_[id];
  node.checked = Offset{0};
  node.checked_situation = {};
  node.high_watermark = no_offset;
  node.epoch = Epoch{0};
  node.leads_since_ns = -1;
}

void Oracle::disk_replaced(Id id) {
  Node& node = nodes_[id];
  node.persisted = {};
  node.votes.clear();
}

bool Oracle::is_up_to_date(const DiskView& disk) const {
  if (disk.flushed.value != log_.end()) return false;
  if (disk.batches->empty()) return true;
  const EncodedBatch& last = *disk.batches->back();
  return last.last.value + 1 == log_.end() && !log_.contradicts(last.bytes);
}

void Oracle::check_high_watermark(const ObservedNode& observed, const std::map<Id, DiskView>& disks) {
  Node& node = nodes_[observed.id];
  // A new leader does not know the high watermark until a record of its epoch is committed.
  if (observed.epoch != node.epoch || observed.is_leader != node.was_leader) {
    node.epoch = observed.epoch;
    node.was_leader = observed.is_leader;
    node.high_watermark = no_offset;
  }
  if (observed.high_watermark < node.high_watermark) {
    report_violation("R7: " + text(observed.id) + "'s high watermark fell to " +
                     std::to_string(observed.high_watermark.value));
  }
  node.high_watermark = observed.high_watermark;
  if (observed.high_watermark.value <= log_.end()) return;
  // The node has committed records. Check that a majority has them on disk. (Do not expect that the node is still the
  // leader: it may have resigned in the same event.)
  std::optional<std::int32_t> last_epoch;
  const DiskView& disk = disks.at(observed.id);
  const std::vector<Id> voters = voters_of(disk);
  for (auto at = first_batch_from(disk, Offset{log_.end()}); at != disk.batches->end(); ++at) {
    const BatchPtr& batch = *at;
    if (batch->base >= observed.high_watermark) break;
    std::size_t holders = 0;
    for (const Id voter : voters) holders += is_flushed(disks.at(voter), *batch) ? 1 : 0;
    if (holders < voters.size() / 2 + 1) {
      const auto votes = [&](Id id) { return std::ranges::find(voters, id) != voters.end(); };
      const bool counts_observers = votes(observed.id) && std::ranges::any_of(disks, [&](const auto& entry) {
                                      return !votes(entry.first) && is_flushed(entry.second, *batch);
                                    });
      report_violation((counts_observers ? "R17: " : "R10: ") + text(observed.id) + " commits offset " +
                       std::to_string(batch->base.value) + ", which " + std::to_string(holders) + " of " +
                       std::to_string(voters.size()) + " voters have on disk");
    }
    log_.commit(batch->bytes);
    last_epoch = read_head(batch->bytes).epoch;
    const std::string_view records = as_text(Bytes(batch->bytes).subspan(batch_format::records_at));
    std::erase_if(expected_, [&](const Buffer& mark) {
      const bool is_committed = records.contains(as_text(mark));
      if (is_committed) committed_marks_.insert(mark);
      return is_committed;
    });
  }
  if (last_epoch && *last_epoch != observed.epoch.value) {
    report_violation("R9: " + text(observed.id) + " commits a record of epoch " + std::to_string(*last_epoch) +
                     in_epoch(observed.epoch));
  }
}

// R5 and R6: the log below a node's high watermark must be equal to the committed log. The newest leader must have the
// whole committed log.
void Oracle::check_log(const ObservedNode& observed, const DiskView& disk) {
  Node& node = nodes_[observed.id];
  const bool newest = observed.is_leader && observed.epoch.value == leaders_.rbegin()->first;
  const Offset upto = newest ? Offset{log_.end()} : observed.high_watermark;
  if (observed.high_watermark.value > log_.end()) {
    report_violation("R5: " + text(observed.id) + "'s high watermark " + std::to_string(observed.high_watermark.value) +
                     " is above the committed end " + std::to_string(log_.end()));
  }
  if (newest && observed.log_end.value < log_.end()) {
    report_violation("R6: " + text(observed.id) + " leads" + in_epoch(observed.epoch) +
                     ", but its log lacks committed records");
  }
  auto at = first_batch_from(disk, node.checked);
  for (; at != disk.batches->end() && (*at)->last < upto; ++at) {
    if ((*at)->last.value >= log_.end()) break;
    if (auto why = log_.contradicts((*at)->bytes)) report_violation("R5: " + text(observed.id) + ": " + *why);
    node.checked = Offset{(*at)->last.value + 1};
  }
}

void Oracle::check_image(const ObservedNode& observed) {
  if (observed.is_leader || observed.image_offset < Offset{0}) return;
  if (observed.high_watermark >= Offset{0} && observed.image_offset >= observed.high_watermark) {
    report_violation("C15: the image of " + text(observed.id) + " includes offset " +
                     std::to_string(observed.image_offset.value) + ", but its high watermark is " +
                     std::to_string(observed.high_watermark.value));
  }
  const auto [at, fresh] = images_.try_emplace(observed.image_offset.value, observed.image_hash);
  if (!fresh && at->second != observed.image_hash) {
    report_violation("C14: the image of " + text(observed.id) + " at offset " +
                     std::to_string(observed.image_offset.value) +
                     " differs from the image of another node at this offset");
  }
}

// R14: a leader must not change the voters while another change is not committed, even if an earlier leader made it.
void Oracle::check_single_voter_change(const ObservedNode& observed, const DiskView& disk) {
  if (!observed.is_leader) return;
  const std::vector<Id>* voters = log_.voters_before(log_.end());
  if (voters == nullptr) voters = &voters_;
  std::vector<Id> changed;
  int changes = 0;
  for (auto batch = first_batch_from(disk, Offset{log_.end()}); batch != disk.batches->end(); ++batch) {
    if (!(*batch)->control) continue;
    auto next = voters_in((*batch)->bytes);
    if (!next || *next == *voters) continue;
    changed = std::move(*next);
    voters = &changed;
    if (++changes > 1)
      report_violation("R14: the log of the leader " + text(observed.id) +
                       " has two uncommitted changes of the voters");
  }
}

// R16: a leader must resign if no majority fetches for 1.5 fetch timeouts.
void Oracle::check_resigns_without_majority(const ObservedNode& observed, const DiskView& disk, std::int64_t now_ns) {
  Node& node = nodes_[observed.id];
  node.must_resign_ns = INT64_MAX;
  if (!observed.is_leader) {
    node.leads_since_ns = -1;
    return;
  }
  std::vector<Id> voters = voters_of(disk);
  if (node.leads_since_ns < 0) {
    node.leads_since_ns = now_ns;
    node.last_fetch_ns.clear();
  } else if (voters != node.voters) {  // assume that each new voter has fetched just now
    for (const Id voter : voters) {
      if (std::find(node.voters.begin(), node.voters.end(), voter) == node.voters.end())
        node.last_fetch_ns[voter] = now_ns;
    }
  }
  node.voters = std::move(voters);
  std::vector<std::int64_t> fetches;
  for (const Id voter : node.voters) {
    if (voter == observed.id) continue;
    const auto at = node.last_fetch_ns.find(voter);
    fetches.push_back(at == node.last_fetch_ns.end() ? node.leads_since_ns : std::max(at->second, node.leads_since_ns));
  }
  std::sort(fetches.rbegin(), fetches.rend());
  const bool is_voter = fetches.size() < node.voters.size();
  const std::size_t needed = node.voters.size() / 2 + (is_voter ? 0 : 1);
  if (needed == 0) return;
  constexpr std::int64_t slack_ns = 20'000'000;  // time for the leader to react
  node.must_resign_ns = fetches[needed - 1] + fetch_timeout_ns_ * 3 / 2 + slack_ns;
  if (now_ns > node.must_resign_ns) {
    report_violation("R16: " + text(observed.id) + " still leads" + in_epoch(observed.epoch) +
                     ", but no majority fetches any more");
  }
}

void Oracle::event_handled(const ObservedNode& observed, const std::map<Id, DiskView>& disks, std::int64_t now_ns) {
  const DiskView& disk = disks.at(observed.id);
  Situation situation{observed,
                      disk.flushed,
                      disk.start,
                      disk.batches->size(),
                      disk.batches->empty() ? nullptr : disk.batches->back(),
                      log_.end(),
                      leaders_.size()};
  Node& node = nodes_[observed.id];
  const bool has_changed = situation != node.checked_situation;
  if (has_changed) {
    node.checked_situation = std::move(situation);
    check_situation(observed, disks);
  }
  if (has_changed || now_ns > node.must_resign_ns) check_resigns_without_majority(observed, disk, now_ns);
}

void Oracle::check_situation(const ObservedNode& observed, const std::map<Id, DiskView>& disks) {
  if (observed.is_leader) {
    note_leader(observed.id, observed.epoch, "the node itself");
    const auto [at, fresh] = led_by_.try_emplace(observed.epoch.value, observed.id, observed.incarnation);
    if (!fresh && at->second.second != observed.incarnation) {
      report_violation("R12: " + text(observed.id) + " was restarted and leads again" + in_epoch(observed.epoch));
    }
  }
  check_high_watermark(observed, disks);
  check_log(observed, disks.at(observed.id));
  check_image(observed);
  check_single_voter_change(observed, disks.at(observed.id));
}

void Oracle::expect(Bytes mark) {
  // The marks of writes that are never committed would stay in `expected_` forever, so its size is limited.
  constexpr std::size_t max_expected = 5000;
  expected_.emplace_back(mark.begin(), mark.end());
  if (expected_.size() > max_expected) expected_.erase(expected_.begin());
}

void Oracle::stop_expecting(Bytes mark) {
  std::erase_if(expected_, [&](const Buffer& expected) { return std::ranges::equal(expected, mark); });
}

void Oracle::acknowledged(Bytes mark) {
  if (!committed_marks_.contains(Buffer(mark.begin(), mark.end()))) {
    report_violation("C12: a write was acknowledged before it was committed");
  }
}

}  // namespace hayward::sim
