// See stalled_brokers.h.
#include "engine/core/node/brokers/stalled_brokers.h"

#include <algorithm>
#include <string>

namespace hayward::core {

void note_progress_of_brokers(NodeState& node, const BrokerContacts& contacts, Effects& out) {
  const std::int64_t session_ns = ms_to_ns(node.config.broker_session_timeout_ms);
  for (const BrokerContact& contact : contacts.brokers) {
    const auto tell = [&](LogLevel level, const std::string& text) {
      out.push_back(LogLine{level, "broker " + std::to_string(contact.broker.id.value) + text});
    };
    BrokerLife* life = node.brokers.lives.find(contact.broker);
    if (life == nullptr) continue;
    BrokerLife::Progress& progress = life->progress;
    if (contact.metadata_offset != progress.offset || contact.metadata_offset.value + 1 >= node.raft.committed.value) {
      if (progress.is_stalled) tell(LogLevel::info, " applies new metadata again");
      progress = {.offset = contact.metadata_offset, .heard_at = contact.last_contact};
      continue;
    }
    // A long gap between two heartbeats is a pause of the broker or of this controller, and says nothing about a disk.
    progress.standing_ns += std::clamp<std::int64_t>(contact.last_contact - progress.heard_at, 0, session_ns / 3);
    progress.heard_at = contact.last_contact;
    if (progress.is_stalled || progress.standing_ns < session_ns || progress.offset == no_offset) continue;
    // A broker that starts loads a snapshot, and a tool that only sends heartbeats never reads the log.
    if (!node.image.cluster().is_active(contact.broker.id) || !node.brokers.watch.has_address(contact.broker)) continue;
    progress.is_stalled = true;
    tell(LogLevel::warn, " sends heartbeats, but has not applied new metadata for " +
                             std::to_string(progress.standing_ns / ms_to_ns(1000)) + " s, since offset " +
                             std::to_string(progress.offset.value) +
                             "; if its disk hangs, its partitions wait until you act "
                             "(docs/operating/alerts.md#brokerstalled)");
  }
}

}  // namespace hayward::core
