// The committed log, replayed once into an image that is never undone, restarted or loaded from a snapshot. The other
// checks compare the controllers with this image, and the clients choose their requests from it.
#pragma once

#include <functional>

#include "engine/core/image/image.h"
#include "schemas/records/frame.h"
#include "tests/sim/cluster/judge.h"

namespace hayward::sim {

class FreshReplay {
 public:
  FreshReplay(Judge& judge, Story& story) : judge_(judge), story_(story) {}

  // Applies the next committed batch. Returns false if it has only NoOp records or control records.
  bool apply(const EncodedBatch& batch);
  const core::Image& image() const { return image_; }
  const core::Partition* partition(const PartitionKey& key) const {
    return image_.topics().partition(key.topic, key.index);
  }

  std::function<void(const records::Frame& frame)> applying;  // is called before a record is applied; may be empty
  // These are called after a record has been applied. `before` is null for a new partition.
  std::function<void(const PartitionKey& key, const core::Partition* before, const core::Partition& after)> changed;
  std::function<void(const core::BrokerRegistration& broker)> registered;

 private:
  void apply_record(const records::Frame& frame, Bytes value, Offset offset);

  Judge& judge_;
  Story& story_;
  core::Image image_;
};

}  // namespace hayward::sim
