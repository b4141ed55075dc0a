// See lost_topics.h.
#include "log/recovery/lost_topics.h"

#include <algorithm>
#include <vector>

#include "schemas/batch/batch_reader.h"
#include "schemas/records/frame.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::log {

void LostTopics::add(const BatchHeader& header, Bytes batch) {
  if (header.is_control()) return;
  Arena arena;
  RecordIterator iterator(header, batch);
  while (const auto record = iterator.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (!frame) continue;
    if (frame->type == records::RecordType::topic) {
      if (const auto topic = records::decode_body<records::TopicRecord>(*frame, arena))
        topics_[topic->topic_id] = {std::string(topic->name), record->offset};
    } else if (frame->type == records::RecordType::remove_topic) {
      if (const auto topic = records::decode_body<records::RemoveTopicRecord>(*frame, arena))
        topics_.erase(topic->topic_id);
    }
  }
}

std::string LostTopics::to_text(Offset from) const {
  constexpr std::size_t max_named = 20;
  std::vector<std::string_view> names;
  for (const auto& entry : topics_)
    if (entry.second.offset >= from) names.emplace_back(entry.second.name);
  if (names.empty()) return "No readable record among them creates a topic, but the damaged or missing ones may";
  std::ranges::sort(names);
  std::string text = "They create at least these topics: ";
  for (std::size_t i = 0; i < std::min(names.size(), max_named); ++i) text.append(i > 0 ? ", " : "").append(names[i]);
  if (names.size() > max_named) text += " and " + std::to_string(names.size() - max_named) + " more";
  return text;
}

}  // namespace hayward::log
