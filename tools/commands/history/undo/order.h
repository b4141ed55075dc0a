// Decides in which order items get their old values back, for the printed script and for --apply alike.
//
// An undo has two ends: the present state, and the state in which all its items have their old values. The rule is that
// no state on the way deletes records that both ends keep, denies access that both ends allow, or allows access that
// both ends deny. The rule also holds if an item is left out, for example because the controller has refused it. What
// would be unsafe without that item is then held back.
//
// A range can also cover a change that was meant, such as a longer retention, and deleted records do not come back. So
// unless the user accepts that, no state may delete records that the present one keeps.
#pragma once

#include <functional>
#include <map>
#include <span>

#include "tools/commands/history/change.h"

namespace hayward::tools::history {

// A config, an ACL or a quota, and the value that it shall get.
struct Restoration {
  enum class State : std::uint8_t {
    wanted,
    done,
    left_out,   // it cannot be restored
    held_back,  // it could be, but not safely
    harmful,    // it could be, but brokers might then delete records
    unchosen,   // an ACL that the filter or the range excludes
  };
  const Item& item;
  const Value& value;
  State state = State::wanted;
  std::string reason{};  // why it is not restored; empty: it is no part of the plan

  bool is_wanted() const { return state == State::wanted; }
  bool stays() const { return state != State::wanted && state != State::done; }
  void give_up(State next, std::string why) {
    if (!is_wanted()) return;
    state = next;
    reason = std::move(why);
  }
};

// These items must change in one request.
using Group = std::vector<Restoration*>;

// Its groups need the same kind of request, and can be sent in any order. The next round must wait for all of them.
struct Round {
  std::vector<Group> groups;
  // A broker applies the configs that it reads at one time in any order, so it needs time for those of earlier rounds.
  bool needs_pause = false;
};

// What a topic inherits from the file of a broker. The log does not have that.
struct BrokerDefaults {
  std::map<std::string, core::ConfigMap> known{};  // by the id of the broker, and by the name of the topic's config
  std::string fault{};                             // why a broker is missing
};

struct LossRules {
  bool accepts_data_loss = false;
  BrokerDefaults defaults{};
};

struct OrderRules {
  // Whether a resource without ACLs may be open to all, by allow.everyone.if.no.acl.found.
  bool may_allow_everyone = true;
  // Why a group cannot be sent as one request.
  std::function<std::optional<std::string>(const Group&)> why_not_at_once;
  LossRules loss{};
};

// `start` is the state before any item was done. Each wanted item either appears in the result, or is held back.
std::vector<Round> order_configs(const core::Image& start, std::span<Restoration> all, const OrderRules& rules);
std::vector<Round> order_quotas(std::span<Restoration> all);
std::vector<Round> order_acls(const core::Image& start, std::span<Restoration> all, const OrderRules& rules);

// Gives up the configs under which brokers could delete records that they keep at `start`. order_configs() does so too.
void hold_back_losses(const core::Image& start, std::span<Restoration> all, const LossRules& rules);
// Whether a config would be held back while the files of the brokers are unknown.
bool needs_broker_defaults(const core::Image& start, std::span<const Restoration> all);

// Kafka checks the configs of one family against each other, so they are sent together.
std::string_view family_of(const ConfigItem& item);
// Names the topics that can lose records once the wanted items are done.
std::vector<std::string> losses_at_the_end(const core::Image& start, std::span<Restoration> all);

}  // namespace hayward::tools::history
