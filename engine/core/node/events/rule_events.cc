// See rule_events.h.
#include "engine/core/node/events/rule_events.h"

#include <string>

#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "engine/core/node/events/event_text.h"
#include "schemas/records/config_record.h"

namespace hayward::core::events {
namespace {

constexpr std::size_t refusal_lines_per_request = 10;

// Returns what holds after `record`, for the end of a sentence.
std::string rule_after(const Scene& scene, const records::ConfigRecord& record) {
  if (record.value) return "it was set to " + quote(trim(*record.value));
  const auto in_file = scene.file.find(std::string(record.name));
  if (in_file == scene.file.end()) return "it was deleted, and the setting is off";
  return "it was deleted, and the file has " + quote(in_file->second);
}

}  // namespace

void RuleRefusals::add(std::string_view error_text) {
  if (only_validates || ++count_ > refusal_lines_per_request) return;
  // The value of the setting is other people's text. The rest is ours, with the name of a valid topic.
  const std::size_t value = error_text.find('=') + 1, reason = error_text.rfind(": topic '");
  note_request(node_, request_, Kind::rule_refusal, no_offset, [&] {
    std::string text = std::string(error_text.substr(0, value)) + quote(error_text.substr(value, reason - value));
    text.front() = 'r';
    return text.append(error_text.substr(reason, error_text.size() - reason - 1));
  });
}

void RuleRefusals::finish() {
  if (count_ <= refusal_lines_per_request) return;
  note_request(node_, request_, Kind::rule_refusal, no_offset, [&] {
    return counted(count_ - refusal_lines_per_request, "more change of the same request was",
                   "more changes of the same request were") +
           " refused by a protection or a rule";
  });
}

void note_lost_rule(const Scene& scene, const records::Frame& frame, Offset offset) {
  if (static_cast<ConfigResourceType>(Reader(frame.body).read_i8()) != ConfigResourceType::broker) return;
  Arena arena;
  const auto record = decoded<records::ConfigRecord>(frame, arena);
  if (!record.resource_name.empty() || !is_topic_rule(record.name)) return;
  if (!record.value && scene.image.configs().value(ConfigResourceType::broker, "", record.name) == nullptr) return;
  const TopicRule* before = scene.topic_rules.in_force(record.name, scene.file, scene.image.configs());
  if (before == nullptr || (record.value && trim(*record.value) == before->value)) return;
  scene.events.add(Kind::rule_change, offset, scene.events.caller, [&]() -> Text {
    return [text = std::string(record.name) + " was " + quote(before->value) + " until " +
                   rule_after(scene, record)](std::size_t) { return text; };
  });
}

}  // namespace hayward::core::events
