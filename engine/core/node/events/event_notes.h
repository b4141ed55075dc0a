// Finds the events (event_log.h) in the records that this node writes. Handlers do not report their changes, so none of
// them can forget an event, or report an item that was refused or only validated.
// Runs on shard 0.
#pragma once

#include "engine/core/node/node_state.h"
#include "schemas/messages/broker_registration_request.h"

namespace hayward::core::events {

// Call this before the first record of a change is replayed. `request` is null if the controller acts by itself.
void begin_change(NodeState& node, const RequestContext* request, const Time& now);

// What the events of a record depend on. `hayward watch` has no node, and finds them in the records of others.
struct Scene {
  EventLog& events;
  const Image& image;
  TopicRules& topic_rules;
  const FileSettings& file;
  const BrokerLives* lives;  // null: another controller has written the record, so its cause is not known
};
Scene scene_of(NodeState& node);

// Surrounds the replay of one record. Before it, the image still has the names of the things that it removes. After
// it, the image's counters show what it did to a partition, so ordinary changes of partitions are never decoded here.
class RecordWatch {
 public:
  RecordWatch(const Scene& scene, Bytes record, Offset offset, const ElectionCounts& elections);
  void replayed(const ElectionCounts& elections) const;

 private:
  void note_min_isr() const;

  Scene scene_;
  Bytes record_;
  Offset offset_;
  bool changes_partition_ = false;
  std::size_t offline_ = 0;
  std::size_t reassigning_ = 0;
  std::uint64_t unclean_ = 0;
  MinIsrCounts min_isr_;
};

// For a rare change that no metadata record shows. `offset` is that of an appended control record, or no_offset.
void note_request(NodeState& node, const RequestContext& request, Kind kind, Offset offset,
                  const std::function<std::string()>& describe, std::string_view old_value = {});

void note_refusal(NodeState& node, const RequestContext& context, const messages::BrokerRegistrationRequest& request,
                  ErrorCode error);

}  // namespace hayward::core::events
