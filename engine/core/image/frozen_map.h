// A view of one map at one moment, which can be walked in slices while the map changes. If an entry changes before the
// walk has visited it, its old value is saved here. So memory use depends only on how much changes during the walk.
// Owner: a FrozenImage, or a request that lists ACLs. Runs on shard 0.
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <optional>

#include "engine/core/image/map_entries.h"
#include "engine/core/image/walk_budget.h"

namespace hayward::core {

// `Entries` is MapEntries or NestedEntries.
template <class Entries>
class FrozenMap {
 public:
  using Key = typename Entries::Key;
  using Value = typename Entries::Value;

  // Freezes the present state. The map must outlive this object.
  explicit FrozenMap(Entries entries) : entries_(entries) {}

  // Must be called before an entry is added, changed or removed.
  void save_before_change(const Key& key) {
    if (done_ || (next_ && key < *next_)) return;
    const auto [at, is_first] = saved_.try_emplace(key);
    if (!is_first) return;
    if (const Value* now = entries_.find(key)) at->second = *now;
  }

  // Continues the walk in ascending order of keys and calls visit(key, value) until the budget is spent. Returns true
  // when everything has been visited.
  template <class Visit>
  bool walk(WalkBudget& budget, Visit&& visit) {
    if (done_) return true;
    auto now = next_ ? entries_.at_or_after(*next_) : entries_.begin();
    auto saved = saved_.begin();
    for (;; budget.charge(1)) {
      const std::weak_ordering order = order_of(now, saved);
      if (entries_.is_end(now) && saved == saved_.end()) {
        done_ = true;
        saved_.clear();
        return true;
      }
      if (budget.spent()) {
        next_ = order < 0 ? Key(entries_.key(now)) : saved->first;
        saved_.erase(saved_.begin(), saved);
        return false;
      }
      if (order < 0) {
        visit(entries_.key(now), entries_.value(now));
      } else {
        if (saved->second) visit(saved->first, *saved->second);
        ++saved;
      }
      if (order <= 0) entries_.advance(now);
    }
  }

  std::size_t saved_value_count() const { return saved_.size(); }

 private:
  using Saved = std::map<Key, std::optional<Value>>;

  // Compares the next key in the map (at `now`) with the next key in the saved values (at `saved`). The walk visits the
  // lower one first. If both are equal, it visits only the saved value.
  std::weak_ordering order_of(const typename Entries::Iterator& now,
                              const typename Saved::const_iterator& saved) const {
    if (saved == saved_.end()) return std::weak_ordering::less;
    if (entries_.is_end(now)) return std::weak_ordering::greater;
    return entries_.order(now, saved->first);
  }

  const Entries entries_;
  std::optional<Key> next_;  // the walk has visited all lower keys; nullopt before the first slice
  bool done_ = false;        // the walk has visited everything
  Saved saved_;  // old values of changed entries that the walk has not visited yet; nullopt if the entry did not exist
};

}  // namespace hayward::core
