// See observed_fences.h.
#include "engine/core/node/brokers/observed_fences.h"

#include <string>

#include "engine/core/effect.h"

namespace hayward::core {

void ObservedFences::add(const CrashEvidence& evidence, MonoTime now) {
  const auto [at, is_new] = open_.try_emplace(evidence.broker, Case{evidence.kind, now});
  if (is_new) ++counts_of(at->second).fences;
}

void ObservedFences::note(const BrokerContacts& contacts, Effects& out) {
  if (open_.empty()) return;
  for (const BrokerContact& contact : contacts.brokers) {
    const auto found = open_.find(contact.broker);
    if (found == open_.end() || contact.last_contact <= found->second.at) continue;
    ++counts_of(found->second).mistakes;
    open_.erase(found);
    out.push_back(LogLine{LogLevel::warn, "an early fence of broker " + std::to_string(contact.broker.id.value) +
                                              " would have been a mistake: the same process has sent a heartbeat"});
  }
}

void ObservedFences::note(const LeasesExpired& expired, MonoTime now, Effects& out) {
  for (const BrokerIncarnation& broker : expired.brokers) {
    const auto found = open_.find(broker);
    if (found == open_.end()) continue;
    const std::int64_t saved_ns = now - found->second.at;
    counts_of(found->second).saved_ns += saved_ns;
    open_.erase(found);
    out.push_back(LogLine{LogLevel::info, "an early fence of broker " + std::to_string(broker.id.value) +
                                              " would have saved " + std::to_string(saved_ns / ms_to_ns(1)) + " ms"});
  }
}

}  // namespace hayward::core
