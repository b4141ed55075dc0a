// Plans how to undo the changes of configs, ACLs and quotas in a window. Nothing here runs a command.
//
// Each item gets back the value that it had before its first change in the window. For a topic that was created in the
// window, these are the configs of its creation. An item that was changed again after the window is left alone, because
// that change may be a deliberate repair.
// Owner: `hayward history`. Runs on the main thread.
#pragma once

#include <map>

#include "tools/commands/history/filter.h"
#include "tools/commands/history/listing.h"
#include "tools/commands/history/undo/kafka_tools.h"

namespace hayward::tools::history {

struct UndoPlan {
  std::vector<std::string> commands;    // lines for a shell, in the order in which they must run
  std::vector<std::string> not_undone;  // each line has its reason
  std::vector<std::string> warnings;
};

class Undo final : public Listener {
 public:
  explicit Undo(Filter filter) : filter_(std::move(filter)), listing_([this](const Change& each) { add(each); }) {}

  void before(const recovery::Metadata& metadata, const Step& step) override { listing_.before(metadata, step); }
  void end_window(const recovery::Metadata& metadata) override;

  // It is called once. `present` has the whole log.
  UndoPlan plan(const recovery::Metadata& present, const ToolAccess& access);

 private:
  struct Span {
    Value first, last;
    std::size_t changes = 0;
    TopicId topic{};  // at the end of the window
  };
  // Changes of one kind that no command undoes.
  struct Lasting {
    std::vector<std::string> examples;
    std::size_t count = 0;
  };

  void add(const Change& change);
  void forget_configs(const std::string& topic);
  std::optional<std::string> why_brokers_refuse(const Item& item, const Span& span) const;

  Filter filter_;
  Listing listing_;
  std::map<Item, Span> spans_;
  std::array<Lasting, kind_names.size()> lasting_;
};

}  // namespace hayward::tools::history
