// A node that was down may still know a password that has been removed. It must not confirm its logins before it has
// caught up, because the connections of that time are checked again only once.
#include "tools/server/run/login_tracker.h"

#include <gtest/gtest.h>

#include <chrono>

#include "schemas/batch/batch_writer.h"
#include "schemas/records/no_op_record.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tests/node_machine/machine.h"

namespace hayward::tools {
namespace {

// The node gets a committed batch that was written at this distance from now.
template <class Record = records::NoOpRecord>
core::Effects append_of_age(std::chrono::hours age, const Record& record = {}) {
  const auto written = (std::chrono::system_clock::now() - age).time_since_epoch() / std::chrono::milliseconds(1);
  BatchBuilder builder(Offset{0}, Epoch{1}, written);
  builder.add(record, 0);
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = batch->last = Offset{0};
  batch->bytes = builder.finish();
  core::Effects effects;
  effects.push_back(core::Append{batch});
  return effects;
}

TEST(LoginTracker, OnlyABatchFromAfterTheStartConfirmsTheLogins) {
  core::Machine machine;
  machine.boot_and_start();
  LoginTracker tracker;
  tracker.loaded(Offset{0});
  tracker.follow(machine.node(), append_of_age(std::chrono::hours(1)));
  EXPECT_EQ(tracker.store()->confirmed(), nullptr);
  tracker.follow(machine.node(), append_of_age(std::chrono::hours(-1)));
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
  tracker.follow(machine.node(), append_of_age(std::chrono::hours(1), alice));
  EXPECT_TRUE(tracker.store()->user({"alice", 1}).has_value());
}

}  // namespace
}  // namespace hayward::tools
