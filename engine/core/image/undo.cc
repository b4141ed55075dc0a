// UndoLog: each change swaps a value with the image. Undoing swaps the values back, the newest first. See undo.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/undo.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/core/image/frozen_image.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

struct Exchanger {
  ImageParts& parts;
  void operator()(PartitionChange& c) { parts.topics.exchange_partition(c.topic, c.index, c.other); }
  void operator()(PartitionGroupChange& group) {
    for (PartitionChange& c : group.changes) (*this)(c);
    std::ranges::reverse(group.changes);
  }
  void operator()(std::unique_ptr<BrokerChange>& c) { parts.cluster.exchange_broker(c->id, c->other); }
  void operator()(std::unique_ptr<ControllerChange>& c) { parts.cluster.exchange_controller(c->id, c->other); }
  void operator()(TopicChange& c) {
    parts.topics.exchange_topic(c.ordinal, c.other);
    // The log can have the configs of a topic before the topic. A snapshot has all of them after the topics.
    if (c.other != nullptr || parts.configs.all().empty()) return;
    parts.topics.read_min_isr(parts.configs, {ConfigResourceType::topic, parts.topics.all().at(c.ordinal).name});
  }
  void operator()(ConfigChange& c) {
    parts.configs.exchange(c.resource, c.key, c.other);
    if (c.resource.type == ConfigResourceType::broker) ++parts.node_setting_changes;
    if (c.key == min_isr_key) parts.topics.read_min_isr(parts.configs, c.resource);
  }
  void operator()(FeatureChange& c) { parts.features.exchange(c.name, c.other, c.changed_at); }
  void operator()(AclChange& c) { parts.acls.exchange(c.id, c.other); }
  void operator()(ScramChange& c) { parts.scram.exchange(c.key, c.other); }
  void operator()(std::unique_ptr<TokenChange>& c) { parts.delegation_tokens.exchange(c->token_id, c->other); }
  void operator()(QuotaChange& c) {
    parts.client_quotas.exchange(c.entity, c.key, c.other);
    if (c.entity.contains("ip")) ++parts.node_setting_changes;
  }
  void operator()(ProducerIdsChange& c) { std::swap(parts.producer_ids, c.other); }
  void operator()(TransactionChange& c) { std::swap(parts.transaction_start, c.other); }
  void operator()(std::unique_ptr<AbortedRecords>&) {
    HAYWARD_ASSERT(false, "UndoLog::undo_newest handles AbortedRecords itself");
  }
};

}  // namespace

void UndoLog::set_frozen_image(FrozenImage* frozen) {
  HAYWARD_ASSERT(frozen == nullptr || frozen_ == nullptr, "only one snapshot is written at a time");
  frozen_ = frozen;
}

void UndoLog::exchange(ImageParts& parts, Change& change) {
  if (frozen_ != nullptr) frozen_->save_before_change(change);
  if (auto* usual = std::get_if<PartitionChange>(&change)) return Exchanger{parts}(*usual);
  std::visit(Exchanger{parts}, change);
}

void UndoLog::apply(ImageParts& parts, Offset offset, Change&& change) {
  const Offset start = parts.transaction_start;
  exchange(parts, change);
  if (offset <= committed_ && parts.transaction_start == no_offset) {
    note_committed(change);
    // If this record ends a transaction, the old values of the transaction are no longer needed.
    if (!entries_.empty()) trim(parts);
    return;
  }
  if (start != no_offset && parts.transaction_start == no_offset) ended_.push_back({start, offset});
  entries_.emplace_back(offset, std::move(change));
}

void UndoLog::set_committed(const ImageParts& parts, Offset offset) {
  if (offset <= committed_) return;
  committed_ = offset;
  trim(parts);
}

// Removes the old values that committed records have replaced. But it keeps the old values of a transaction until the
// EndTransactionRecord is committed: if this record is undone, the transaction is open again and may still be aborted.
void UndoLog::trim(const ImageParts& parts) {
  while (!ended_.empty() && ended_.front().end <= committed_) ended_.pop_front();
  const Offset keep_from = ended_.empty() ? parts.transaction_start : ended_.front().start;
  while (!entries_.empty() && entries_.front().offset <= committed_ &&
         (keep_from == no_offset || entries_.front().offset < keep_from)) {
    note_committed(entries_.front().change);
    if (auto* group = std::get_if<PartitionGroupChange>(&entries_.front().change))
      garbage_.add(std::move(group->changes));
    entries_.pop_front();
  }
}

void UndoLog::note_committed(const Change& change) {
  if (const auto* acl = std::get_if<AclChange>(&change)) committed_acls_.push_back(acl->id);
}

// The committed value of an ACL is the old value in its oldest uncommitted change, or the present value if there is no
// such change. Aborted transactions can be ignored, because the abort has restored the old values.
std::vector<std::pair<Uuid, std::optional<Acl>>> UndoLog::take_committed_acls(const ImageParts& parts) {
  std::vector<Uuid> ids = std::exchange(committed_acls_, {});
  if (ids.empty()) return {};
  std::ranges::sort(ids);
  ids.erase(std::ranges::unique(ids).begin(), ids.end());
  std::vector<std::pair<Uuid, std::optional<Acl>>> changed;
  changed.reserve(ids.size());
  for (const Uuid& id : ids) {
    const Acl* present = parts.acls.find(id);
    changed.emplace_back(id, present == nullptr ? std::nullopt : std::optional(*present));
  }
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
    const auto* acl = std::get_if<AclChange>(&entry->change);
    if (acl == nullptr) continue;
    const auto at = std::ranges::lower_bound(ids, acl->id);
    if (at != ids.end() && *at == acl->id) changed[static_cast<std::size_t>(at - ids.begin())].second = acl->other;
  }
  return changed;
}

std::pair<Scram, DelegationTokens> UndoLog::committed_logins(const ImageParts& parts) const {
  Scram scram = parts.scram;
  DelegationTokens tokens = parts.delegation_tokens;
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
    if (const auto* changed = std::get_if<ScramChange>(&entry->change)) {
      std::optional<ScramCredential> before = changed->other;
      scram.exchange(changed->key, before);
    } else if (const auto* token = std::get_if<std::unique_ptr<TokenChange>>(&entry->change)) {
      std::optional<DelegationToken> before = (*token)->other;
      tokens.exchange((*token)->token_id, before);
    }
  }
  return {std::move(scram), std::move(tokens)};
}

void UndoLog::undo_newest(ImageParts& parts) {
  UndoEntry entry = std::move(entries_.back());
  entries_.pop_back();
  if (auto* aborted = std::get_if<std::unique_ptr<AbortedRecords>>(&entry.change)) {
    std::vector<UndoEntry>& records = (*aborted)->entries;
    for (auto record = records.rbegin(); record != records.rend(); ++record) {
      exchange(parts, record->change);
      entries_.push_back(std::move(*record));
    }
  } else {
    exchange(parts, entry.change);
  }
}

bool UndoLog::revert_to(ImageParts& parts, Offset offset, WalkBudget& budget) {
  HAYWARD_ASSERT(offset >= committed_, "C13: committed records are never undone");
  while (!entries_.empty() && entries_.back().offset > offset) {
    if (budget.spent()) return false;
    const auto* group = std::get_if<PartitionGroupChange>(&entries_.back().change);
    budget.charge(group == nullptr ? 1 : group->changes.size());
    undo_newest(parts);
  }
  while (!ended_.empty() && ended_.back().end > offset) ended_.pop_back();
  return true;
}

void UndoLog::replace_by(UndoLog&& other) {
  for (UndoEntry& entry : entries_) {
    if (auto* group = std::get_if<PartitionGroupChange>(&entry.change)) garbage_.add(std::move(group->changes));
  }
  garbage_.add(std::move(entries_));
  other.garbage_ = std::move(garbage_);
  *this = std::move(other);
}

void UndoLog::abort_from(ImageParts& parts, Offset start, Offset offset) {
  auto aborted = std::make_unique<AbortedRecords>();
  while (!entries_.empty() && entries_.back().offset >= start) {
    exchange(parts, entries_.back().change);
    aborted->entries.push_back(std::move(entries_.back()));
    entries_.pop_back();
  }
  if (offset > committed_) entries_.push_back({offset, std::move(aborted)});
  trim(parts);
}

}  // namespace hayward::core
