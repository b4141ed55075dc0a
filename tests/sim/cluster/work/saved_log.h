// Saves the committed log of a simulated cluster, and the snapshots of its controllers, as real files. So Kafka's code
// can read them (tests/differential/test_simulated_logs.py).
#pragma once

#include <fstream>
#include <map>
#include <string>

#include "engine/core/effect.h"

namespace hayward::sim {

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

}  // namespace hayward::sim
