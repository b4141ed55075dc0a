// Damages each byte of quorum-state, its copy and the flush mark, one at a time. A node must never continue with a
// different vote, an older epoch or fewer records.
#include "log/formats/quorum_state.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class DamagedStateTest : public LogTest {
 protected:
  void put(std::string_view name, std::string_view text) { disk.put(path(name), text); }

  // Changes each byte of the file in four ways, and opens the log after each change. Calls `check` if the log opens.
  // Returns how often it did not open.
  int damage_each_byte(std::string_view name, const std::function<void()>& check) {
    const std::string intact = disk.durable_content(path(name));
    const std::string state = disk.durable_content(path("quorum-state"));
    const std::string copy = disk.durable_content(path("quorum-state-copy"));
    int refused = 0;
    for (std::size_t at = 0; at < intact.size(); ++at) {
      for (const char flipped : {'\x01', '\x02', '\x10', '\x80'}) {
        std::string damaged = intact;
        damaged[at] = static_cast<char>(damaged[at] ^ flipped);
        put(name, damaged);
        SCOPED_TRACE(damaged.size() < 300 ? damaged : "byte " + std::to_string(at));
        if (open().empty()) check();
        else ++refused;
        kill();
        put(name, intact);
        if (state.empty()) continue;
        put("quorum-state", state);
        put("quorum-state-copy", copy);
      }
    }
    return refused;
  }
};

TEST_F(DamagedStateTest, ADamagedVoteIsNeverUsed) {
  core::QuorumState vote;
  vote.epoch = Epoch{17};
  vote.voted = NodeId{2};
  vote.voted_directory = DirectoryId{Uuid{1, 2}};
  vote.kraft_version = 1;
  open_successfully();
  log->persist_quorum_state(vote, 1);
  run_until([this] { return persisted.size() == 1; });
  close();
  const auto check = [&] {
    const auto found = log->state().quorum_state;
    ASSERT_TRUE(found.has_value());
    if (found->epoch > vote.epoch) return;  // harmless: this node has not voted in that newer epoch
    EXPECT_EQ(found->epoch, vote.epoch);
    EXPECT_EQ(found->voted, vote.voted);
    EXPECT_EQ(found->voted_directory, vote.voted_directory);
  };
  damage_each_byte("quorum-state", check);
  EXPECT_EQ(damage_each_byte("quorum-state-copy", check), 0) << "the file itself is intact";
}

TEST_F(DamagedStateTest, ADamagedFlushMarkLosesNoRecords) {
  open_successfully();
  append_many(20, 1);
  close();
  EXPECT_EQ(damage_each_byte("flush-mark", [&] { EXPECT_EQ(log->state().end, Offset{20}); }), 0);
}

}  // namespace
}  // namespace hayward::log
