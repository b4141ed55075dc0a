// See undo.h.
#include "tools/commands/history/undo/undo.h"

#include <fmt/format.h>

#include "engine/base/counted.h"
#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/own_configs.h"
#include "tools/commands/history/words.h"

namespace hayward::tools::history {
namespace {

constexpr std::size_t most_examples = 10;

// In the order of Item. A kind without a reason has commands.
constexpr std::array<std::string_view, kind_names.size()> why_it_lasts{
    "creating or deleting a topic cannot be undone without a loss of records",
    "Kafka cannot remove partitions",
    "moving replicas copies data, so plan it with kafka-reassign-partitions.sh",
    "",
    "",
    "",
    "the log has no passwords",
    "Kafka can lower only some features, with kafka-features.sh",
    "brokers report this themselves",
    "change voters with hayward quorum"};

// These lines become comments, so they have no arrow: see comment_line().
std::string lasting_text(const Change& change) {
  if (std::holds_alternative<TopicItem>(change.item)) return change_text(change);
  return item_text(change.item) + ", was " + value_text(change.item, change.before);
}

bool belongs_to_a_move(const Restoration& restoration) {
  const auto* config = std::get_if<ConfigItem>(&restoration.item);
  return restoration.is_wanted() && config != nullptr &&
         (config->key.contains(".replication.throttled.") || core::resembles_mark(config->key));
}

}  // namespace

bool counts_threads(std::string_view key) { return key.contains("thread") || key.ends_with(".fetchers"); }

// A config that is not set has the value of the broker's file, which the log does not know.
bool within_factor_of_two(const Value& first, const Value& last) {
  const auto number = [](const Value& value) {
    const auto* text = std::get_if<std::string>(&value);
    return text == nullptr ? 0 : parse_integer(trim(*text), 1, INT32_MAX).value_or(0);
  };
  const auto [low, high] = std::minmax({number(first), number(last)});
  return low > 0 && high <= 2 * low;
}

TopicId id_of_topic(const core::Image& image, const Item& item) {
  const std::string* name = topic_of(item);
  const core::Topic* topic = name == nullptr ? nullptr : image.topics().find(*name);
  return topic == nullptr ? TopicId{} : topic->id;
}

std::string refusal_text(const Restoration& restoration) {
  const auto& [item, old_value, state, reason] = restoration;
  if (!std::holds_alternative<core::Acl>(item))
    return fmt::format("{}, was {}: {}", item_text(item), value_text(item, old_value), reason);
  return fmt::format("{} the {}: {}", exists(old_value) ? "removed" : "added", item_text(item), reason);
}

void UndoPlan::tell_not_undone(const LineSink& sink) const {
  for (const Restoration& each : items)
    if (!each.reason.empty()) sink(refusal_text(each));
  std::ranges::for_each(lasting, sink);
}

std::vector<std::string> UndoPlan::warnings(const core::Image& present) {
  std::vector<std::string> lines;
  if (loss.accepts_data_loss) lines = losses_at_the_end(present, items);
  if (const auto harmful = count(Restoration::State::harmful); harmful > 0) {
    lines.push_back(counted(harmful, "item is", "items are") +
                    " held back, because brokers could delete records. See NOT UNDONE");
    if (!loss.defaults.fault.empty())
      lines.push_back("A default of the brokers may be harmless, but it is unknown: " + loss.defaults.fault);
  }
  if (std::ranges::any_of(items, belongs_to_a_move))
    lines.emplace_back(
        "The undo changes the throttles or marks of a move of replicas. Compare them with hayward replicas status");
  if (const auto held = count(Restoration::State::held_back); held > 0)
    lines.push_back(counted(held, "item is", "items are") + " held back, because no safe order exists. See NOT UNDONE");
  return lines;
}

void Undo::add(const Change& change) {
  if (const auto* topic = std::get_if<TopicItem>(&change.item)) forget_configs(topic->topic);
  const bool is_chosen = filter_.passes(change);
  if (!is_chosen && !std::holds_alternative<core::Acl>(change.item)) return;
  if (why_it_lasts[change.item.index()].empty()) {
    const auto [at, is_new] = spans_.try_emplace(change.item);
    if (is_new) at->second.first = change.before;
    at->second.last = change.after;
    at->second.is_chosen = is_chosen;
    ++at->second.changes;
    return;
  }
  Lasting& lasting = lasting_[change.item.index()];
  ++lasting.count;
  const bool deletes_topic =
      std::holds_alternative<TopicValue>(change.before);  // its configs are needed to create it again
  if (lasting.examples.size() < most_examples || deletes_topic) lasting.examples.push_back(lasting_text(change));
}

void Undo::forget_configs(const std::string& topic) {
  auto at = spans_.lower_bound(ConfigItem{{core::ConfigResourceType::topic, topic}, ""});
  while (at != spans_.end() && topic_of(at->first) != nullptr && *topic_of(at->first) == topic) at = spans_.erase(at);
}

void Undo::end_window(const recovery::Metadata& metadata) {
  listing_.end_window(metadata);
  for (auto& [item, span] : spans_) span.topic = id_of_topic(metadata.image, item);
  const auto is_acl = [](const auto& entry) { return std::holds_alternative<core::Acl>(entry.first); };
  if (!ends_early_ || std::ranges::none_of(spans_, is_acl)) return;
  auto& acls = acls_at_the_end_.emplace();
  for (const auto& [id, acl] : metadata.image.acls().by_value()) acls.push_back(acl);
}

// The end of a window can divide ACLs that belong together, just as a filter can.
void Undo::add_later_acls(const recovery::Metadata& present) {
  if (!acls_at_the_end_) return;
  const auto add = [this](const core::Acl& acl, const Value& value) {
    Span& span = spans_.try_emplace(acl, Span{value, value}).first->second;
    if (span.first == span.last) span.is_chosen = false;
  };
  for (const core::Acl& acl : *acls_at_the_end_)
    if (!present.image.acls().contains(acl)) add(acl, Words{"present"});
  for (const auto& [id, acl] : present.image.acls().by_value())
    if (!std::ranges::binary_search(*acls_at_the_end_, acl)) add(acl, {});
}

std::optional<std::string> Undo::why_brokers_refuse(const Item& item, const Span& span,
                                                    const core::Image& present) const {
  const auto* config = std::get_if<ConfigItem>(&item);
  if (config != nullptr && std::holds_alternative<Words>(span.first))
    return "the old value is a secret, so set it yourself";
  if (config == nullptr || config->resource.type != core::ConfigResourceType::broker) return std::nullopt;
  if (config->key == "min.insync.replicas" && present.features().elr_enabled() &&
      (!config->resource.name.empty() || !exists(span.first)))
    return "Kafka refuses this while eligible leader replicas are enabled";
  const core::BrokerKey* key = core::find_broker_key(config->key);
  if (exists(span.first) && key != nullptr && key->kind != core::BrokerKey::Kind::dynamic)
    return "brokers refuse this config, because it has an effect only in their files";
  // These rules of Kafka concern several changes together.
  if (counts_threads(config->key) && span.changes > 1 && !within_factor_of_two(span.first, span.last))
    return "Kafka can at most halve or double a number of threads at once, so go back in steps";
  const std::size_t at = config->key.find("ssl.");
  if (at == std::string::npos) return std::nullopt;
  const std::string prefix = config->key.substr(0, at) + "ssl.";
  for (auto other = spans_.lower_bound(ConfigItem{config->resource, prefix}); other != spans_.end(); ++other) {
    const auto* its = std::get_if<ConfigItem>(&other->first);
    if (its == nullptr || its->resource != config->resource || !its->key.starts_with(prefix)) break;
    if (std::holds_alternative<Words>(other->second.first) && other->second.first != other->second.last)
      return "it must be set in one command with the secret " + as_word(its->key);
  }
  return std::nullopt;
}

UndoPlan Undo::plan(const recovery::Metadata& present) {
  UndoPlan plan;
  add_later_acls(present);
  plan.items.reserve(spans_.size());
  for (const auto& [item, span] : spans_) {
    if (span.first == span.last && span.is_chosen) continue;
    const Value now = read(present, item);
    if (span.first == now) continue;
    Restoration restoration{item, span.first,
                            span.is_chosen ? Restoration::State::wanted : Restoration::State::unchosen};
    const bool is_gone = span.topic != id_of_topic(present.image, item);
    std::optional<std::string> reason;
    if (is_gone) reason = "the topic was deleted later";
    else if (now != span.last) reason = "it was changed again later, to " + value_text(item, now);
    else reason = why_brokers_refuse(item, span, present.image);
    if (reason) restoration.give_up(Restoration::State::left_out, *reason);
    if (is_gone) plan.lasting.push_back(refusal_text(restoration));
    else plan.items.push_back(std::move(restoration));
  }
  for (std::size_t kind = 0; kind < lasting_.size(); ++kind) {
    auto& [examples, count] = lasting_[kind];
    for (std::string& example : examples)
      plan.lasting.push_back(fmt::format("{}: {}", std::exchange(example, {}), why_it_lasts[kind]));
    if (count > examples.size())
      plan.lasting.push_back(
          fmt::format("{} of the kind {}", counted(count - examples.size(), "more change"), kind_names[kind]));
  }
  return plan;
}

}  // namespace hayward::tools::history
