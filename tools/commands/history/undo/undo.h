// Plans how to undo the changes of configs, ACLs and quotas in a window. Nothing here runs a command.
//
// Each item gets back the value that it had before its first change in the window. For a topic that was created in the
// window, these are the configs of its creation. An item that was changed again after the window is left alone, because
// that change may be a deliberate repair.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "tools/commands/history/filter.h"
#include "tools/commands/history/listing.h"
#include "tools/commands/history/undo/order.h"

namespace hayward::tools::history {

// A plan can have a million lines, so they are made one by one.
using LineSink = std::function<void(const std::string&)>;

// It refers to the Undo that has made it.
struct UndoPlan {
  std::vector<Restoration> items;    // in ascending order
  std::vector<std::string> lasting;  // the changes that nothing can undo
  LossRules loss;

  std::int64_t count(Restoration::State state) const { return std::ranges::count(items, state, &Restoration::state); }
  // Each line has its reason.
  void tell_not_undone(const LineSink& sink) const;
  std::vector<std::string> warnings(const core::Image& present);
};

// Says what is not restored, and why.
std::string refusal_text(const Restoration& restoration);
// The id of the topic to which the item belongs, or zero.
TopicId id_of_topic(const core::Image& image, const Item& item);

// Kafka can at most halve or double a number of threads at once.
bool counts_threads(std::string_view key);
bool within_factor_of_two(const Value& first, const Value& last);

class Undo final : public Listener {
 public:
  // `ends_early`: the present can have changes from after the window.
  Undo(Filter filter, bool ends_early)
      : filter_(std::move(filter)), ends_early_(ends_early), listing_([this](const Change& each) { add(each); }) {}

  void before(const recovery::Metadata& metadata, const Step& step) override { listing_.before(metadata, step); }
  void end_window(const recovery::Metadata& metadata) override;

  // It is called once. `present` has the whole log.
  UndoPlan plan(const recovery::Metadata& present);

 private:
  struct Span {
    Value first, last;
    std::size_t changes = 0;
    TopicId topic{};  // at the end of the window
    bool is_chosen = true;
  };
  // Changes of one kind that no command undoes.
  struct Lasting {
    std::vector<std::string> examples;
    std::size_t count = 0;
  };

  void add(const Change& change);
  void add_later_acls(const recovery::Metadata& present);
  void forget_configs(const std::string& topic);
  std::optional<std::string> why_brokers_refuse(const Item& item, const Span& span, const core::Image& present) const;

  Filter filter_;
  bool ends_early_;
  std::optional<std::vector<core::Acl>> acls_at_the_end_;  // of the window, in ascending order
  Listing listing_;
  std::map<Item, Span> spans_;
  std::array<Lasting, kind_names.size()> lasting_;
};

// How Kafka's tools reach the brokers. Without `servers`, the commands take them from the variable BOOTSTRAP.
struct ToolAccess {
  std::string servers{}, command_config{};
};

// The commands of Kafka's tools for a plan (kafka_tools.cc).
class Script {
 public:
  // Leaves out of the plan what the tools cannot do, or not safely.
  Script(const core::Image& present, UndoPlan& plan, bool may_allow_everyone, ToolAccess access);

  std::size_t size() const;
  void tell(const LineSink& sink) const;

 private:
  ToolAccess access_;
  std::vector<std::string> of_acls_;
  std::vector<Round> of_entities_;  // each group is one command
};

}  // namespace hayward::tools::history
