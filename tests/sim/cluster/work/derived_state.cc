#include "tests/sim/cluster/work/derived_state.h"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

// One bit for each user. The shards ask the published rules only about CLUSTER_ACTION.
std::uint32_t rights_in(const core::AccessRules& rules) {
  std::uint32_t rights = 0;
  for (const std::string_view user : forwarded_users) {
    const core::Requester client = core::requester("User", user, {});
    const auto decision = rules.decide(client, core::AclOperation::cluster_action, core::ResourceType::cluster,
                                       core::cluster_resource_name);
    rights = rights << 1 | (decision == core::Decision::allowed ? 1 : 0);
  }
  return rights;
}

}  // namespace

DerivedState::DerivedState(const FreshReplay& fresh, core::AuthorizerConfig authorizer, Judge& judge, Story& story)
    : fresh_(fresh), authorizer_(std::move(authorizer)), judge_(judge), story_(story) {
  committed();
}

void DerivedState::committed() {
  const core::Image& image = fresh_.image();
  core::AccessRules rules(authorizer_);
  rules.set_ready(true);
  for (const auto& [id, acl] : image.acls().all()) rules.add(acl);
  const std::uint32_t rights = rights_in(rules);
  const Security* last = history_.empty() ? nullptr : &history_.rbegin()->second;
  if (last != nullptr && last->rights == rights && last->logins.users == image.scram().all() &&
      last->logins.tokens == image.delegation_tokens().all())
    return;
  history_[Offset{image.last_offset().value + 1}] = {{image.scram().all(), image.delegation_tokens().all()}, rights};
}

void DerivedState::note(Copies& copies, const core::Effect& effect) {
  if (const auto* access = std::get_if<core::PublishClusterAccess>(&effect)) copies.rules = access->rules;
  if (const auto* broker = std::get_if<core::PublishBroker>(&effect)) copies.brokers[broker->broker.id] = *broker;
  if (const auto* withdrawn = std::get_if<core::WithdrawBroker>(&effect)) copies.brokers.erase(withdrawn->broker);
  if (std::holds_alternative<core::ResetLeases>(effect)) copies.brokers.clear();
  if (const auto* cut = std::get_if<core::Truncate>(&effect); cut != nullptr && copies.local_logins_until)
    copies.local_logins_until = std::min(*copies.local_logins_until, cut->end);
}

void DerivedState::stepped(Machine& machine, bool is_start, const core::Effects& effects) {
  const core::Node& node = machine.node();
  const core::NodeView view = node.view();
  if (is_start) copies_[machine.id()] = std::make_unique<Copies>();
  Copies& copies = *copies_[machine.id()];
  for (const core::Effect& effect : effects) note(copies, effect);
  if (is_start) return copies.logins.loaded(view.log_end);
  copies.logins.follow(node, effects);
  if (const auto* settings = copies.settings.take_changed(node, machine.config().node_id))
    copies.taken_settings = *settings;
  if (!copies.local_logins_until && node.image().features().metadata_version())
    copies.local_logins_until = view.log_end;

  if (!view.image_is_whole || view.applied_commit == no_offset) return;
  if (std::exchange(copies.checked_commit, view.applied_commit) == view.applied_commit) return;
  check_security(machine, copies, view.applied_commit);
  check_confirmation(machine, copies, view);
  if (view.applied_commit.value != fresh_.image().last_offset().value + 1) return;
  if (view.active) check_brokers(machine, copies);
  if (node.image().last_offset() != fresh_.image().last_offset()) return;
  check_settings(machine, copies);
  if (std::exchange(copies.compared_epoch, view.epoch) != view.epoch) check_image(machine);
}

void DerivedState::check_security(const Machine& machine, const Copies& copies, Offset commit) {
  const Security& expected = std::prev(history_.upper_bound(commit))->second;
  if (rights_in(*copies.rules) != expected.rights) differs(machine, "the published access rules");
  if (!copies.local_logins_until || commit < *copies.local_logins_until) return;
  const auto logins = copies.logins.store()->get();
  if (logins->users != expected.logins.users || logins->tokens != expected.logins.tokens)
    differs(machine, "the logins");
}

// Connections from before the confirmation are checked against it once. If it came late, a later change of a password
// would close them, so it must not depend on any clock.
void DerivedState::check_confirmation(const Machine& machine, const Copies& copies, const core::NodeView& view) {
  const bool is_due = view.caught_up_commit != no_offset && view.applied_commit >= view.caught_up_commit &&
                      copies.local_logins_until && view.applied_commit >= *copies.local_logins_until;
  const bool is_confirmed = copies.logins.store()->confirmed() != nullptr;
  if (is_confirmed ? view.caught_up_commit == no_offset : is_due)
    judge_.report("C23: " + text(machine.id()) + " does not confirm its logins exactly when it has caught up");
}

void DerivedState::check_settings(const Machine& machine, const Copies& copies) {
  const core::Image& image = fresh_.image();
  const auto configs_of = [&](const std::string& broker) {
    const core::ConfigMap& configs = image.configs().of(core::ConfigResourceType::broker, broker);
    return Properties(configs.begin(), configs.end());
  };
  tools::NodeSettings expected{configs_of(std::to_string(machine.id())), configs_of(""), {}};
  for (const auto& [entity, quotas] : image.client_quotas().all()) {
    if (entity.begin()->first == "ip") expected.connection_rates[entity.begin()->second] = quotas.begin()->second;
  }
  if (copies.taken_settings != expected) differs(machine, "the limits for connections");
}

void DerivedState::check_brokers(const Machine& machine, const Copies& copies) {
  for (const auto& [id, published] : copies.brokers) {
    const core::BrokerRegistration* broker = fresh_.image().cluster().broker(id);
    if (broker == nullptr || broker->epoch != published.broker.epoch || broker->fenced != published.fenced ||
        broker->in_controlled_shutdown || broker->log_dirs != published.log_dirs ||
        broker->cordoned_log_dirs != published.cordoned_log_dirs)
      differs(machine, "the published facts about broker " + std::to_string(id.value));
  }
}

void DerivedState::check_image(const Machine& machine) {
  story_.count("C23");
  const core::Image& image = machine.node().image();
  if (image.hash() != fresh_.image().hash()) differs(machine, "the metadata");
  if (const auto broken = core::check(image)) differs(machine, "the indexes (" + *broken + ")");
}

void DerivedState::differs(const Machine& machine, const std::string& what) {
  judge_.report("C23: at " + text(machine.id()) + ", " + what + " differ from a fresh replay of the log");
}

}  // namespace hayward::sim
