// A node that was down may still know a password that has been removed. It must not confirm its logins before it has
// caught up, because the connections of that time are checked again only once.
#include "tools/server/run/login_tracker.h"

#include <gtest/gtest.h>

#include "schemas/batch/batch_writer.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tests/node_machine/machine.h"

namespace hayward::tools {
namespace {

core::Effects append_of(const auto& record) {
  BatchBuilder builder(Offset{0}, Epoch{1}, 0);
  builder.add(record, 0);
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = batch->last = Offset{0};
  batch->bytes = builder.finish();
  core::Effects effects;
  effects.push_back(core::Append{batch});
  return effects;
}

TEST(LoginTracker, TheLoginsAreConfirmedWhenTheNodeHasCaughtUpAndNeedNoNewRecord) {
  core::Machine machine;
  machine.boot_and_start();
  ASSERT_TRUE(machine.boot());
  LoginTracker tracker;
  tracker.loaded(Offset{0});
  tracker.follow(machine.node(), {});
  EXPECT_EQ(tracker.store()->confirmed(), nullptr);
  machine.boot_and_start();
  tracker.follow(machine.node(), {});
  EXPECT_NE(tracker.store()->confirmed(), nullptr);
}

// The image does not have this user. So the store can only have got it from the batch, and not by a copy of all logins.
TEST(LoginTracker, AChangeOfOneUserDoesNotCopyTheOthers) {
  core::Machine machine;
  machine.boot_and_start();
  LoginTracker tracker;
  tracker.loaded(Offset{0});
  tracker.follow(machine.node(), {});
  records::UserScramCredentialRecord alice;
  alice.name = "alice";
  alice.mechanism = 1;
  tracker.follow(machine.node(), append_of(alice));
  EXPECT_TRUE(tracker.store()->user({"alice", 1}).has_value());
}

}  // namespace
}  // namespace hayward::tools
