// Containers that are no longer needed. Freeing millions of entries takes too long for one step, so they wait here and
// are freed a few at a time. The newest go first, which lets the heap shrink gradually.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "engine/core/image/walk_budget.h"

namespace hayward::core {

class Garbage {
 public:
  // `cost` is what freeing one entry of the container takes from a budget.
  template <class Container>
  void add(Container container, std::size_t cost = 1) {
    if (!container.empty()) piles_.push_back(std::make_unique<PileOf<Container>>(std::move(container), cost));
  }

  bool empty() const { return piles_.empty(); }

  void free(WalkBudget& budget) {
    while (!piles_.empty() && piles_.back()->free(budget)) piles_.pop_back();
  }

 private:
  struct Pile {
    virtual ~Pile() = default;
    // Returns true if nothing is left.
    virtual bool free(WalkBudget& budget) = 0;
  };

  template <class Container>
  struct PileOf final : Pile {
    PileOf(Container container, std::size_t cost_of_one) : entries(std::move(container)), cost(cost_of_one) {}
    bool free(WalkBudget& budget) override {
      for (; !entries.empty() && !budget.spent(); budget.charge(cost)) {
        if constexpr (requires(Container& list) { list.pop_back(); }) entries.pop_back();
        else entries.erase(entries.begin());
      }
      return entries.empty();
    }
    Container entries;
    std::size_t cost;
  };

  std::vector<std::unique_ptr<Pile>> piles_;
};

}  // namespace hayward::core
