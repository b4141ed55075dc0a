// The topics that are created in the intact batches after the damage. Offsets tell an operator little about a loss.
// Runs on shard 0, at start-up only.
#pragma once

#include <map>
#include <string>

#include "schemas/batch/format.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

class LostTopics {
 public:
  void add(const BatchHeader& header, Bytes batch);
  // Sentences about the topics that were created at or after `from`, and not deleted again.
  std::string to_text(Offset from) const;

 private:
  struct Created {
    std::string name;
    Offset offset;
  };
  std::map<TopicId, Created> topics_;
};

}  // namespace hayward::log
