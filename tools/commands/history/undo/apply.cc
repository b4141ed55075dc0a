// See apply.h.
#include "tools/commands/history/undo/apply.h"

#include "engine/core/control/configs/own_configs.h"
#include "engine/core/control/security/create_acls.h"
#include "engine/core/limits.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/history/words.h"

namespace hayward::tools::history {
namespace {

// A batch of the log has at most 8 MiB, so a large record counts several times.
std::size_t weight_of(const Group& group) {
  constexpr std::size_t bytes_of_a_record = 500;
  std::size_t weight = 0;
  for (const Restoration* each : group) {
    const auto* text = std::get_if<std::string>(&each->value);
    weight += 1 + (item_text(each->item).size() + (text != nullptr ? text->size() : 0)) / bytes_of_a_record;
  }
  return weight;
}

std::optional<std::string> why_no_single_request(const Group& group) {
  if (weight_of(group) <= core::max_records_per_user_operation) return std::nullopt;
  return "it must change together with more items than one request can hold";
}

// Java's controller compares each filter with each ACL, and answers no heartbeat meanwhile.
std::size_t usual_weight(const Restoration& first, const core::Image& image) {
  constexpr std::size_t most = 1000, most_comparisons = 5'000'000;
  if (!std::holds_alternative<core::Acl>(first.item) || exists(first.value)) return most;
  return std::clamp<std::size_t>(most_comparisons / (image.acls().all().size() + 1), 1, most);
}

bool limits_local_retention(const core::Image& image) {
  return std::ranges::any_of(image.configs().all(), [](const auto& entry) {
    return entry.first.type == core::ConfigResourceType::broker &&
           std::ranges::any_of(entry.second, [](const auto& config) { return config.first.starts_with("log.local."); });
  });
}

// A controller stores any config of a broker. If a broker rejects one, it ignores all others of that level too, and
// with a missing file it may not start again. So only those pass that depend on no file, class or other value.
bool only_brokers_can_check(const Restoration& each, const recovery::Metadata& present) {
  const auto& item = std::get<ConfigItem>(each.item);
  if (item.resource.type != core::ConfigResourceType::broker || core::is_own_config(item.key)) return false;
  if (counts_threads(item.key)) return !within_factor_of_two(each.value, read(present, each.item));
  if (item.key.starts_with("log.retention."))
    return each.value != Value(std::string("-1")) && limits_local_retention(present.image);
  if (!family_of(item).empty()) return item.key.starts_with("log.local.") || item.key.starts_with("log.remote.");
  return std::ranges::none_of(std::array{".rate", ".per.second", "max.connections"},
                              [&](const char* end) { return item.key.ends_with(end); });
}

template <class Key>
std::vector<Group> values_of(std::map<Key, Group> groups) {
  std::vector<Group> values;
  values.reserve(groups.size());
  for (auto& [key, group] : groups) values.push_back(std::move(group));
  return values;
}

}  // namespace

Apply::Apply(UndoPlan& plan, const recovery::Metadata& planned, bool may_allow_everyone, UndoTarget& target)
    : plan_(plan), planned_(planned), rules_{may_allow_everyone, why_no_single_request, plan.loss}, target_(target) {}

// The configs come first, because brokers may be deleting records, and because an ACL can lock the caller out.
std::vector<Round> Apply::order(const core::Image& start) {
  std::vector<Round> rounds = order_configs(start, plan_.items, rules_);
  std::ranges::move(order_quotas(plan_.items), std::back_inserter(rounds));
  std::ranges::move(order_acls(start, plan_.items, rules_), std::back_inserter(rounds));
  return rounds;
}

void Apply::fail(Restoration& item, std::string reason) {
  item.give_up(Restoration::State::left_out, std::move(reason));
  has_failed_ = true;
}

UndoTarget::Refusals Apply::send_in_batches(const std::vector<Group>& groups, bool only_validate) {
  UndoTarget::Refusals refusals;
  for (auto next = groups.begin(); next != groups.end();) {
    const std::size_t most = usual_weight(*next->front(), planned_.image);
    Group batch;
    for (std::size_t weight = 0; next != groups.end(); ++next) {
      weight += weight_of(*next);
      if (weight > most && !batch.empty()) break;
      batch.insert(batch.end(), next->begin(), next->end());
    }
    HAYWARD_ASSERT(std::ranges::all_of(batch, &Restoration::is_wanted), "no item is sent twice, or against the plan");
    refusals.merge(target_.send(batch, only_validate));
    if (only_validate) continue;
    for (Restoration* each : batch) {
      if (const auto refusal = refusals.find(each); refusal != refusals.end()) fail(*each, refusal->second);
      else each->state = Restoration::State::done;
    }
  }
  return refusals;
}

// The controller refuses all changes of an entity if one is wrong. That must not keep a retention from its repair.
void Apply::validate_each_entity(const std::vector<Group>& entities) {
  const UndoTarget::Refusals whole = send_in_batches(entities, true);
  std::map<std::string_view, std::map<const Group*, Group>> families;
  for (const Group& entity : entities) {
    if (!whole.contains(entity.front())) continue;
    for (Restoration* each : entity) {
      const auto* config = std::get_if<ConfigItem>(&each->item);
      families[config != nullptr ? family_of(*config) : std::get<QuotaItem>(each->item).key][&entity].push_back(each);
    }
  }
  UndoTarget::Refusals refusals;
  for (auto& [family, groups] : families) refusals.merge(send_in_batches(values_of(std::move(groups)), true));
  for (Restoration& each : plan_.items)
    if (const auto refusal = refusals.find(&each); refusal != refusals.end()) fail(each, refusal->second);
}

Group Apply::validate() {
  hold_back_losses(planned_.image, plan_.items, rules_.loss);  // the controller must check what is really sent
  std::map<core::ConfigResource, Group> configs;
  std::map<core::QuotaEntity, Group> quotas;
  const auto version = planned_.image.features().metadata_version().value_or(core::minimum_metadata_version);
  for (Restoration& each : plan_.items) {
    if (!each.is_wanted()) continue;
    if (const auto* quota = std::get_if<QuotaItem>(&each.item)) {
      quotas[quota->entity].push_back(&each);
    } else if (const auto* config = std::get_if<ConfigItem>(&each.item)) {
      if (!only_brokers_can_check(each, planned_)) configs[config->resource].push_back(&each);
      else fail(each, "only a broker can check this config, so use the script that --undo prints without --apply");
    } else if (const auto fault = core::check_new_acl(std::get<core::Acl>(each.item), version);
               fault && exists(each.value)) {
      fail(each, "the controller would refuse it: " + as_word(fault->text.value_or("")));
    }
  }
  validate_each_entity(values_of(std::move(configs)));
  validate_each_entity(values_of(std::move(quotas)));
  Group ordered;
  for (const Round& round : order(planned_.image))
    for (const Group& group : round.groups) ordered.insert(ordered.end(), group.begin(), group.end());
  return ordered;
}

void Apply::skip_what_has_changed(const recovery::Metadata& fresh) {
  for (Restoration& each : plan_.items) {
    if (!each.is_wanted()) continue;
    const Value now = read(fresh, each.item);
    if (id_of_topic(fresh.image, each.item) != id_of_topic(planned_.image, each.item))
      fail(each, "the topic was deleted since the plan");
    else if (now == each.value) each.state = Restoration::State::done;
    else if (now != read(planned_, each.item))
      fail(each, "it was changed again since the plan, to " + value_text(each.item, now));
  }
}

// The user has agreed to an end state. If others have changed a part of it, what relies on that part must not be sent.
void Apply::add_other_changes(const recovery::Metadata& fresh) {
  const auto compare = [&](Item item) {
    Value relied_on = read(planned_, item);
    if (relied_on != read(fresh, item) && id_of_topic(fresh.image, item) == id_of_topic(planned_.image, item))
      changed_by_others_.emplace(std::move(item), std::move(relied_on));
  };
  for (const auto& [one, other] :
       {std::pair(&planned_.image, &fresh.image), std::pair(&fresh.image, &planned_.image)}) {
    for (const auto& [resource, configs] : one->configs().all()) {
      if (configs == other->configs().of(resource.type, resource.name)) continue;
      for (const auto& [key, value] : configs) compare(ConfigItem{resource, key});
    }
    for (const auto& [id, acl] : one->acls().all())
      if (other->acls().find(id) == nullptr) compare(acl);
  }
  for (const Restoration& each : plan_.items) changed_by_others_.erase(each.item);
  for (const auto& [item, value] : changed_by_others_)
    plan_.items.push_back({item, value, Restoration::State::left_out});
}

void Apply::carry_out() {
  const auto fresh = target_.read();
  skip_what_has_changed(*fresh);
  add_other_changes(*fresh);
  bool has_sent = false;
  // After a refusal, the later rounds may be unsafe, so they are planned again.
  while (std::ranges::any_of(plan_.items, &Restoration::is_wanted)) {
    for (const Round& round : order(fresh->image)) {
      if (std::exchange(has_sent, true) && round.needs_pause) target_.pause();
      if (!send_in_batches(round.groups, false).empty()) break;
    }
  }
}

bool Apply::is_complete() const { return !has_failed_ && plan_.count(Restoration::State::held_back) == 0; }

}  // namespace hayward::tools::history
