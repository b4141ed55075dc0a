// See moves_report.h.
#include "engine/core/node/moves_report.h"

#include <algorithm>
#include <map>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/image/image.h"
#include "engine/core/image/walk_budget.h"
#include "engine/core/marks.h"

namespace hayward::core {
namespace {

constexpr std::size_t max_named = 20;
constexpr std::size_t max_marks_of_a_kind = 2000;
constexpr std::size_t max_throttle_entries = 4000;
// Finding a topic and its configs takes about as long as reading this many entries of a list.
constexpr std::size_t entries_per_throttled_topic = 10;

void add_moves(const Topics& topics, MovesReport& report) {
  report.moving = topics.reassigning().size();
  for (const Partition& partition : topics.reassigning()) {
    if (report.moves.size() == max_named) break;
    const auto adding = partition.adding_replicas(), removing = partition.removing_replicas();
    report.moves.push_back({topics.topic_of(partition).name,
                            partition.index,
                            {adding.begin(), adding.end()},
                            {removing.begin(), removing.end()}});
  }
}

void add_marks(const Image& image, MovesReport& report) {
  const ConfigMap& configs = image.configs().of(ConfigResourceType::broker, "");
  report.has_moving_mark = configs.contains(moving_mark);
  std::map<NodeId, MovesReport::MarkedBroker> marked;
  for (const std::string_view mark : {drain_mark, demote_mark}) {
    auto at = configs.lower_bound(mark);
    for (std::size_t i = 0; i < max_marks_of_a_kind && at != configs.end() && at->first.starts_with(mark); ++i, ++at) {
      const auto id = marked_broker(mark, at->first);
      if (id) (mark == drain_mark ? marked[*id].draining : marked[*id].demoted) = true;
    }
  }
  for (auto& [id, broker] : marked) {
    broker.id = id;
    broker.registered = image.cluster().broker(id) != nullptr;
    broker.replicas = image.topics().replica_of(id).size();
    broker.leaders = image.topics().led_by(id).size();
    report.marked.push_back(broker);
  }
}

// `list` has the form "partition:broker,partition:broker", or is "*".
bool throttles_only_moves(const Topics& topics, const Topic& topic, std::string_view list, WalkBudget& budget) {
  while (!list.empty()) {
    budget.charge(1);
    const std::size_t end = std::min(list.find(','), list.size());
    const std::string_view entry = trim(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (entry.empty()) continue;
    const auto index = parse_number<std::int32_t>(entry.substr(0, entry.find(':')));
    const Partition* partition = index ? topics.partition(topic, PartitionIndex{*index}) : nullptr;
    if (partition == nullptr || !partition->is_reassigning()) return false;
  }
  return true;
}

bool has_forgotten_throttle(const Image& image, const std::string& name, WalkBudget& budget) {
  budget.charge(entries_per_throttled_topic);
  const Topic* topic = image.topics().find(name);
  return topic == nullptr || std::ranges::any_of(throttle_list_keys, [&](std::string_view key) {
           const std::string* list = image.configs().value(ConfigResourceType::topic, name, key);
           return list != nullptr && !throttles_only_moves(image.topics(), *topic, *list, budget);
         });
}

void add_forgotten_throttles(const Image& image, MovesReport& report) {
  const auto& throttled = image.configs().throttled_topics();
  WalkBudget budget(max_throttle_entries);
  std::size_t unread = throttled.size();
  for (auto name = throttled.begin(); name != throttled.end() && !budget.spent(); ++name, --unread) {
    if (!has_forgotten_throttle(image, *name, budget)) continue;
    ++report.forgotten_throttles;
    if (report.throttled_topics.size() < max_named) report.throttled_topics.push_back(*name);
  }
  // Each move can explain the throttle of only one topic. So without moves, the count is exact.
  report.forgotten_throttles += unread - std::min(unread, report.moving);
}

}  // namespace

MovesReport report_moves(const Image& image) {
  MovesReport report;
  add_moves(image.topics(), report);
  add_marks(image, report);
  add_forgotten_throttles(image, report);
  return report;
}

}  // namespace hayward::core
