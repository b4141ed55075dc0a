// Limits how much work one slice of a walk over the image does.
// Owner: the job that does the work. Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

namespace hayward::core {

class WalkBudget {
 public:
  explicit WalkBudget(std::size_t entries) : left_(entries) {}

  bool spent() const { return left_ == 0; }
  std::size_t left() const { return left_; }
  // Spends all that is left and returns it, for work that takes a number instead of a budget.
  std::size_t take_all() { return std::exchange(left_, 0); }
  void charge(std::size_t entries) { left_ -= std::min(left_, entries); }

 private:
  std::size_t left_;
};

}  // namespace hayward::core
