// See report.h.
#include "tools/commands/history/report.h"

#include "engine/base/counted.h"
#include "tools/commands/history/answer.h"
#include "tools/commands/history/difference.h"
#include "tools/commands/history/undo/undo_answer.h"
#include "tools/commands/history/words.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/time_text.h"

namespace hayward::tools::history {
namespace {

class ListOfChanges final : public Answer {
 public:
  using Answer::Answer;

  void run() override {
    const Sink sink = [this](const Change& change) { add(change); };
    if (question_.view == View::net) listener_ = std::make_unique<Difference>(sink);
    else listener_ = std::make_unique<Listing>(sink);
    if (question_.json) json_.key("changes").begin_array();
    in_changes_ = true;
    const Reach reach = walk(*listener_);
    in_changes_ = false;
    if (question_.json) {
      json_.end_array();
      add_reach(reach, warnings(reach));
      return end_json();
    }
    const char* noun = question_.view == View::net ? "net change" : "change";
    text_ += fmt::format("{}{} {}{}.\n", count_ > 0 ? "\n" : "", counted(count_, noun), window_text(question_.window),
                         question_.filter.is_set() ? ", with this filter" : "");
    text_ += reach_text(question_, reach) + ".\n";
    text_ += "The log does not name the caller. The controller's audit line does.\n";
    for (const std::string& line : warnings(reach)) text_ += "WARNING: " + line + ".\n";
  }

  void fail(const std::string& error) override {
    if (question_.json && in_changes_) json_.end_array();
    Answer::fail(error);
  }

 private:
  void add(const Change& change) {
    if (!question_.filter.passes(change)) return;
    ++count_;
    if (question_.json) {
      add_change(json_, change);
    } else {
      if (change.at.offset != no_offset) add_place(change.at);
      text_.append(change_text(change)).append("\n");
    }
    write_if_full();
  }

  void add_place(Stamp at) {
    if (at.time_ms / 1000 != second_ || time_text_.empty()) time_text_ = recovery::utc_text(at.time_ms);
    second_ = at.time_ms / 1000;
    text_.append(time_text_).append("  offset ").append(std::to_string(at.offset.value)).append("  ");
  }

  std::unique_ptr<Listener> listener_;
  bool in_changes_ = false;
  std::size_t count_ = 0;
  std::int64_t second_ = 0;
  std::string time_text_;  // of `second_`
};

}  // namespace

std::shared_ptr<void> report(const recovery::Copy& copy, const Question& question, std::FILE* out) {
  recovery::hide_progress();  // its lines would appear between the changes
  const recovery::Copy whole = recovery::from_the_start(copy);
  const std::shared_ptr<Answer> report = question.view == View::undo
                                             ? undo_answer(whole, question, out)
                                             : std::make_shared<ListOfChanges>(whole, question, out);
  try {
    report->run();
  } catch (const recovery::Stop& stop) {
    report->fail(stop.what());
    report->flush();
    throw;
  }
  report->flush();
  return report;
}

}  // namespace hayward::tools::history
