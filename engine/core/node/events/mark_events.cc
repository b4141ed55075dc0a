// See mark_events.h.
#include "engine/core/node/events/mark_events.h"

#include <string>
#include <utility>

#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/node/events/event_text.h"
#include "schemas/messages/api_keys.h"
#include "schemas/records/config_record.h"

namespace hayward::core::events {
namespace {

struct MarkWords {
  std::string_view mark;
  const char* command;  // of `hayward replicas`
  const char* effect;
};
constexpr MarkWords mark_words[] = {
    {drain_mark, "drain", "gets no new partitions while enough other brokers exist"},
    {demote_mark, "demote", "leads only where no other replica can"},
};

constexpr const char* why_marks_get_lost =
    ", because AlterConfigs deletes all cluster-wide configs that it does not name";
constexpr const char* why_marks_end = ", because the broker is unregistered, and a new one may get its id";

void add_mark_event(NodeState& node, Kind kind, Offset offset, const Caller& by, std::string text) {
  node.events.add(kind, offset, by, [&]() -> Text { return [own = std::move(text)](std::size_t) { return own; }; });
}

// Returns who has asked for the unregistration of `broker`, if that is the cause of the present change. The last of
// several slices has no caller of its own.
const Caller* unregistering_caller(const EventLog& log, NodeId broker) {
  if (log.caller.api_key == static_cast<std::int16_t>(messages::ApiKey::unregister_broker)) return &log.caller;
  const auto asked = log.unregistering.find(broker);
  return log.caller.api_key < 0 && asked != log.unregistering.end() ? &asked->second : nullptr;
}

// An unregistration changes only one config of the broker itself, which is the cordon.
void note_removed_cordon(NodeState& node, const records::ConfigRecord& record, Offset offset) {
  const auto id = parse_number<std::int32_t>(record.resource_name);
  const Caller* by = id ? unregistering_caller(node.events, NodeId{*id}) : nullptr;
  if (by == nullptr) return;
  add_mark_event(node, Kind::mark, offset, *by,
                 "the cordon of the drain of broker " + std::to_string(*id) + " was removed" + why_marks_end);
}

}  // namespace

void note_changed_mark(NodeState& node, const records::Frame& frame, Offset offset) {
  // All versions begin with the type, so the many configs of topics are not decoded.
  if (Reader(frame.body).read_i8() != static_cast<std::int8_t>(ConfigResourceType::broker)) return;
  Arena arena;
  const auto record = decoded<records::ConfigRecord>(frame, arena);
  if (!record.resource_name.empty()) return note_removed_cordon(node, record, offset);
  const bool existed = node.image.configs().value(ConfigResourceType::broker, "", record.name) != nullptr;
  if (existed == record.value.has_value()) return;
  const Caller& by = node.events.caller;
  const bool is_lost = existed && by.api_key == static_cast<std::int16_t>(messages::ApiKey::alter_configs);
  const auto add = [&](std::string text) {
    add_mark_event(node, is_lost ? Kind::lost_mark : Kind::mark, offset, by, std::move(text));
  };
  const std::string mark = "the mark " + std::string(record.name);
  if (is_lost && record.name == moving_mark)
    add("the cluster lost " + mark + why_marks_get_lost + ": look for throttles with `hayward replicas status`");
  for (const MarkWords& words : mark_words) {
    const auto broker = marked_broker(words.mark, record.name);
    if (!broker) continue;
    const std::string id = std::to_string(broker->value);
    if (is_lost) {
      add("broker " + id + " lost " + mark + why_marks_get_lost + ": to set it again, run `hayward replicas " +
          words.command + " " + id + "`");
    } else if (existed) {
      const Caller* unregisters = unregistering_caller(node.events, *broker);
      add_mark_event(node, Kind::mark, offset, unregisters != nullptr ? *unregisters : by,
                     mark + " of broker " + id + " was removed" + (unregisters != nullptr ? why_marks_end : ""));
    } else {
      add("broker " + id + " got " + mark + ", so it " + words.effect);
    }
  }
}

void note_inherited_marks(NodeState& node, const records::Frame& frame, Offset offset) {
  const NodeId broker{Reader(frame.body).read_i32()};  // all versions begin with the id
  for (const MarkWords& words : mark_words) {
    if (!MarkedBrokers(node.image.configs(), words.mark).has(broker)) continue;
    const std::string id = std::to_string(broker.value);
    add_mark_event(node, Kind::inherited_mark, offset, {},
                   "broker " + id + " registered with the mark " + mark_name(words.mark, broker) + ", so it " +
                       words.effect + ": if that is not wanted, run `hayward replicas restore " + id + "`");
  }
}

void note_kept_marks(NodeState& node, NodeId broker, Offset offset, const Caller& by) {
  for (const MarkWords& words : mark_words) {
    if (!MarkedBrokers(node.image.configs(), words.mark).has(broker)) continue;
    const std::string id = std::to_string(broker.value);
    add_mark_event(node, Kind::mark, offset, by,
                   "broker " + id + " keeps the mark " + mark_name(words.mark, broker) +
                       ", because it was unregistered while it was active and had replicas: to remove the mark, run "
                       "`hayward replicas restore " +
                       id + "`");
  }
}

}  // namespace hayward::core::events
