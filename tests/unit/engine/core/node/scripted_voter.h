// A fixture for tests that use the commands of the transcripts (script.h), but check only some of the effects. The node
// is voter 1, and starts with an empty log.
#pragma once

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "engine/core/node/report.h"
#include "tests/unit/engine/core/node/script.h"

namespace hayward::core {

class ScriptedVoter : public ::testing::Test {
 protected:
  ScriptedVoter() { play({"machine voters 3", "start"}); }

  // Returns the effects of all these commands, one in each line.
  std::string play(std::initializer_list<std::string> commands) {
    std::string effects;
    for (const std::string& command : commands)
      for (const std::string& line : script_.run(command)) effects += line + "\n";
    return effects;
  }
  void pass_ms(std::int64_t ms) { machine().advance_time_ms(ms); }

  // Returns less than 10 ms after the pre-vote has begun.
  void wait_for_pre_vote() {
    for (int ms = 0; ms < 60'000 && role() != "prospective"; ms += 10) pass_ms(10);
    ASSERT_EQ(role(), "prospective");
  }
  void become_candidate() {
    wait_for_pre_vote();
    play({"granted peer 2", "granted peer 3", "persisted"});
  }
  void win_election() {
    become_candidate();
    play({"granted peer 2", "finish-writes", "begun peer 2"});
  }

  Machine& machine() { return script_.machine(); }
  Report report() { return machine().node().report(machine().now()); }
  std::string role() { return report().state; }

 private:
  Script script_;
};

}  // namespace hayward::core
