// Tests that the authorizer uses only committed ACLs (cases.md rows 43 and 95), also during transactions and after a
// loss of leadership. It must always hold the same ACLs as a replay of the committed log.
#include <gtest/gtest.h>

#include <vector>

#include "engine/base/prng.h"
#include "engine/core/authorizer/authorizer.h"
#include "engine/core/image/image.h"
#include "schemas/records/abort_transaction_record.h"
#include "schemas/records/access_control_entry_record.h"
#include "schemas/records/begin_transaction_record.h"
#include "schemas/records/end_transaction_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/remove_access_control_entry_record.h"

namespace hayward::core {
namespace {

template <class Record>
Buffer frame(const Record& record) {
  Buffer bytes;
  records::append_frame(bytes, record, 0);
  return bytes;
}

records::AccessControlEntryRecord acl_record(std::uint64_t id, std::string_view name) {
  records::AccessControlEntryRecord record;
  record.id = Uuid{0, id};
  record.resource_type = 2;
  record.resource_name = name;
  record.pattern_type = 3;
  record.principal = "User:a";
  record.host = "*";
  record.operation = 3;
  record.permission_type = 3;
  return record;
}

// A log with its image, and an authorizer that gets the ACLs below the high watermark.
class CommittedLog {
 public:
  CommittedLog() : authorizer({true, {}, false}) {}

  template <class Record>
  void append(const Record& record) {
    frames.push_back(frame(record));
    ASSERT_TRUE(image.replay(frames.back(), Offset{end() - 1}).has_value());
  }
  std::int64_t end() const { return static_cast<std::int64_t>(frames.size()); }
  void commit_to(std::int64_t high_watermark) {
    committed = high_watermark - 1;
    image.set_committed(Offset{committed});
    authorizer.catch_up(image.take_committed_acls());
  }
  void lose(std::int64_t from) {
    image.revert_to(Offset{from - 1});
    frames.resize(static_cast<std::size_t>(from));
  }
  std::map<Uuid, Acl> replay_committed_acls() const {
    const auto replayed_to = [&](std::int64_t last, Image& into) {
      for (std::int64_t offset = 0; offset <= last; ++offset) {
        EXPECT_TRUE(into.replay(frames[static_cast<std::size_t>(offset)], Offset{offset}).has_value());
      }
    };
    Image whole, stable;
    replayed_to(committed, whole);
    replayed_to(whole.in_transaction() ? whole.transaction_start().value - 1 : committed, stable);
    return {stable.acls().all().begin(), stable.acls().all().end()};
  }

  Image image;
  Authorizer authorizer;
  std::vector<Buffer> frames;
  std::int64_t committed = -1;
};

bool may_read(const Authorizer& authorizer, std::string_view topic) {
  const Requester alice{"User:a", "10.0.0.1", true};
  return authorizer.rules().decide(alice, AclOperation::read, ResourceType::topic, topic) == Decision::allowed;
}

TEST(CommittedAcls, AnUncommittedAclHasNoEffect) {  // cases.md row 43
  CommittedLog log;
  log.append(acl_record(1, "old"));
  log.commit_to(1);
  EXPECT_TRUE(may_read(log.authorizer, "old"));
  log.append(acl_record(2, "new"));
  records::RemoveAccessControlEntryRecord removal;
  removal.id = Uuid{0, 1};
  log.append(removal);
  log.commit_to(1);
  EXPECT_FALSE(may_read(log.authorizer, "new"));
  EXPECT_TRUE(may_read(log.authorizer, "old"));
  log.lose(1);
  log.commit_to(1);
  EXPECT_FALSE(may_read(log.authorizer, "new"));
  EXPECT_TRUE(may_read(log.authorizer, "old"));
}

TEST(CommittedAcls, AppliesATransactionCompletelyWhenItEnds) {
  CommittedLog log;
  log.append(records::BeginTransactionRecord{});
  log.append(acl_record(1, "a"));
  log.append(acl_record(2, "b"));
  log.commit_to(2);
  EXPECT_FALSE(may_read(log.authorizer, "a"));
  log.append(records::EndTransactionRecord{});
  log.commit_to(3);
  EXPECT_FALSE(may_read(log.authorizer, "a"));
  log.commit_to(4);
  EXPECT_TRUE(may_read(log.authorizer, "a"));
  EXPECT_TRUE(may_read(log.authorizer, "b"));
}

TEST(CommittedAcls, ReportsWhetherAclsForClusterActionsHaveChanged) {
  CommittedLog log;
  EXPECT_TRUE(log.authorizer.catch_up({})) << "the first call makes the authorizer ready";
  EXPECT_FALSE(log.authorizer.catch_up({}));
  Acl acl{2, "t", 3, "User:a", "*", 3, 3};
  EXPECT_FALSE(log.authorizer.catch_up({{Uuid{0, 1}, acl}}));
  acl.resource_type = 4;
  acl.resource_name = "kafka-cluster";
  for (std::int8_t code = 0; code < 20; ++code) {
    acl.operation = code;
    const auto operation = static_cast<AclOperation>(code);
    const bool matters = operation <= AclOperation::all || operation == AclOperation::cluster_action ||
                         operation > AclOperation::two_phase_commit;
    EXPECT_EQ(log.authorizer.catch_up({{Uuid{0, 2}, acl}}), matters) << +code;
    EXPECT_EQ(log.authorizer.catch_up({{Uuid{0, 2}, std::nullopt}}), matters) << +code;
  }
}

TEST(CommittedAcls, ReportsTheFirstAndTheLastAclOfAClusterThatIsOpenWithoutAcls) {
  Authorizer open({true, {}, true});
  open.catch_up({});
  const Acl acl{4, "kafka-cluster", 3, "User:a", "*", 3, 3};
  EXPECT_TRUE(open.catch_up({{Uuid{0, 1}, acl}}));
  EXPECT_FALSE(open.catch_up({{Uuid{0, 2}, acl}}));
  EXPECT_FALSE(open.catch_up({{Uuid{0, 1}, std::nullopt}}));
  EXPECT_TRUE(open.catch_up({{Uuid{0, 2}, std::nullopt}}));
  EXPECT_TRUE(open.catch_up({{Uuid{0, 3}, acl}}));
  EXPECT_TRUE(open.replace(Acls{}));
}

TEST(CommittedAcls, ASnapshotReplacesAllAclsButNotThoseOfARunningListing) {
  CommittedLog log, snapshot;
  log.append(acl_record(1, "old"));
  log.append(acl_record(2, "kept"));
  log.commit_to(2);
  const auto listing = log.authorizer.freeze();
  snapshot.append(acl_record(1, "new"));
  snapshot.append(acl_record(2, "kept"));
  snapshot.append(acl_record(3, "kept"));
  EXPECT_FALSE(log.authorizer.replace(snapshot.image.acls())) << "no ACL is for the cluster resource";
  EXPECT_FALSE(may_read(log.authorizer, "old"));
  EXPECT_TRUE(may_read(log.authorizer, "new"));

  std::vector<std::string> listed;
  WalkBudget budget(100);
  listing->walk(budget, [&](const Acl& acl, const auto&) { listed.push_back(acl.resource_name); });
  EXPECT_EQ(listed, (std::vector<std::string>{"kept", "old"}));

  log.authorizer.catch_up({{Uuid{0, 2}, std::nullopt}});
  EXPECT_TRUE(may_read(log.authorizer, "kept")) << "another id has the same ACL";
  log.authorizer.catch_up({{Uuid{0, 3}, Acl{4, "kafka-cluster", 3, "User:a", "*", 2, 3}}});
  EXPECT_FALSE(may_read(log.authorizer, "kept"));
  EXPECT_TRUE(log.authorizer.replace(snapshot.image.acls())) << "an ACL for the cluster resource is gone";
}

// Does one random operation: append a record, commit a part of the log, or lose the uncommitted part.
void random_operation(CommittedLog& log, Prng& prng) {
  const bool in_transaction = log.image.in_transaction();
  switch (prng.below(9)) {
    case 0:
    case 1: return log.append(acl_record(prng.below(6), prng.chance(1, 2) ? "a" : "b"));
    case 2: {
      const auto& acls = log.image.acls().all();
      if (acls.empty()) return;
      records::RemoveAccessControlEntryRecord removal;
      removal.id = std::next(acls.begin(), static_cast<std::ptrdiff_t>(prng.below(acls.size())))->first;
      return log.append(removal);
    }
    case 3:
      if (in_transaction) log.append(records::EndTransactionRecord{});
      return;
    case 4:
      if (in_transaction && prng.chance(1, 2)) log.append(records::AbortTransactionRecord{});
      return;
    case 5:
      if (!in_transaction) log.append(records::BeginTransactionRecord{});
      return;
    case 6:
    case 7:
      return log.commit_to(
          log.committed + 1 +
          static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(log.end() - log.committed))));
    default:
      log.lose(log.committed + 1 +
               static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(log.end() - log.committed))));
  }
}

TEST(CommittedAcls, AlwaysMatchAReplayOfTheCommittedLog) {
  std::size_t seen = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Prng prng(seed);
    CommittedLog log;
    for (int step = 0; step < 60; ++step) {
      random_operation(log, prng);
      std::map<Uuid, Acl> in_use;
      for (const auto& [id, acl] : log.authorizer.acls()) in_use.emplace(id, *acl);
      ASSERT_EQ(in_use, log.replay_committed_acls()) << "seed " << seed << ", step " << step;
      seen += log.authorizer.acls().size();
    }
  }
  EXPECT_GT(seen, 1000u);
}

}  // namespace
}  // namespace hayward::core
