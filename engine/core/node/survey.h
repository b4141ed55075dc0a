// A question of the status page whose answer needs a walk over the image, such as a search among all topics. The walk
// is a job (jobs.h), and nearly all other jobs are more urgent.
//
// Anybody can open the page, so a survey holds nothing: the image goes on changing between its steps, and can even be
// replaced by a snapshot. A survey therefore keeps only numbers and copies, and its result does not show one moment.
// advance() runs on shard 0.
#pragma once

namespace hayward::core {

class Image;
class WalkBudget;

class Survey {
 public:
  virtual ~Survey() = default;

  // Continues until the budget is spent. Returns true if the result is complete.
  bool advance(const Image& image, WalkBudget& budget) {
    is_complete_ = walk(image, budget);
    return is_complete_;
  }
  bool is_complete() const { return is_complete_; }

 private:
  virtual bool walk(const Image& image, WalkBudget& budget) = 0;

  bool is_complete_ = false;
};

}  // namespace hayward::core
