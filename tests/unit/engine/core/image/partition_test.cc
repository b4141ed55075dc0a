// Compares the packed lists of a partition with plain vectors.
#include "engine/core/image/partition.h"

#include <gtest/gtest.h>

#include "engine/base/prng.h"

namespace hayward::core {
namespace {

TEST(PartitionLists, SurviveCopiesAndMovesAtEverySize) {
  Prng prng(1);
  Partition copied, moved;
  for (int round = 0; round < 3000; ++round) {
    std::array<std::vector<NodeId>, Partition::list_count> expected;
    Partition::Lists lists;
    for (std::size_t i = 0; i < lists.size(); ++i) {
      if (prng.chance(1, i + 1)) expected[i].resize(prng.below(prng.chance(1, 10) ? 20 : 6));
      for (NodeId& id : expected[i]) id.value = static_cast<std::int32_t>(prng.next());
      lists[i] = expected[i];
    }
    std::vector<DirectoryId> directories;
    {
      DirectoryPool pool;
      Partition made;
      for (SharedDirectory& place : made.set_lists(lists)) {
        directories.push_back(DirectoryId{Uuid{1, prng.below(3)}});
        place = pool.share(directories.back());
      }
      copied = made;
      moved = std::move(made);
    }
    ASSERT_TRUE(std::ranges::equal(moved.lists(), expected, std::ranges::equal)) << round;
    ASSERT_EQ(moved.directories(), directories);
    ASSERT_TRUE(copied == moved);
  }
}

TEST(SharedDirectories, ThePoolIsLimitedAndKeepsWhatIsInUse) {
  DirectoryPool pool;
  const DirectoryId id{Uuid{1, 1}};
  const SharedDirectory first = pool.share(id);
  EXPECT_EQ(&pool.share(id).id(), &first.id());
  for (std::uint64_t i = 0; i < DirectoryPool::capacity + 10; ++i) pool.share(DirectoryId{Uuid{2, i}});
  EXPECT_LE(pool.size(), DirectoryPool::capacity);
  EXPECT_EQ(first.id(), id);
}

}  // namespace
}  // namespace hayward::core
