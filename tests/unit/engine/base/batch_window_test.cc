// The window gives the same bytes as a plain list of batches, in few parts, and they never change afterwards.
#include "engine/base/batch_window.h"

#include <gtest/gtest.h>

#include <deque>

#include "engine/base/prng.h"

namespace hayward {
namespace {

BatchPtr batch_at(std::int64_t base, std::int64_t records, std::size_t size, std::uint64_t content) {
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = Offset{base};
  batch->last = Offset{base + records - 1};
  batch->bytes.assign(size, static_cast<std::byte>(content));
  batch->bytes.back() = static_cast<std::byte>(content >> 8);
  return batch;
}

Buffer joined(const SharedBytes& shared) {
  Buffer bytes;
  for (const Bytes part : shared.parts) bytes.insert(bytes.end(), part.begin(), part.end());
  return bytes;
}

Buffer read_list(const std::deque<BatchPtr>& list, Offset from, Offset to, std::size_t max_bytes) {
  Buffer bytes;
  for (const BatchPtr& batch : list) {
    if (batch->last < from) continue;
    if (batch->last >= to || (!bytes.empty() && bytes.size() + batch->bytes.size() > max_bytes)) break;
    bytes.insert(bytes.end(), batch->bytes.begin(), batch->bytes.end());
  }
  return bytes;
}

TEST(BatchWindow, ReadsLikeAListAndEarlierReadsStayTheSame) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Prng prng(seed);
    BatchWindow window;
    std::deque<BatchPtr> list;
    std::vector<std::pair<SharedBytes, Buffer>> reads;
    std::int64_t end = 7;
    const auto any_offset = [&] {
      const std::int64_t base = list.front()->base.value;
      return Offset{base + static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(end - base + 2)))};
    };
    for (int step = 0; step < 300; ++step) {
      const std::uint64_t action = list.empty() ? 0 : prng.below(20);
      if (action < 10) {
        const std::size_t size = 1 + prng.below(prng.chance(1, 3) ? 2 * BatchWindow::max_copied_batch_bytes : 200);
        list.push_back(batch_at(end, 1 + static_cast<std::int64_t>(prng.below(3)), size, prng.below(65536)));
        window.append(list.back());
      } else if (action < 14) {
        list.pop_front();
        window.drop_first();
      } else if (action == 14) {
        const Offset cut = any_offset();
        while (!list.empty() && list.back()->last >= cut) list.pop_back();
        window.truncate(cut);
      } else {
        const Offset from = any_offset(), to = any_offset();
        const std::size_t max_bytes = prng.below(std::uint64_t{2} << prng.below(18));
        reads.emplace_back(window.read(from, to, max_bytes), read_list(list, from, to, max_bytes));
        ASSERT_EQ(window.holds(from), from.value < end) << "seed " << seed;
      }
      if (!list.empty()) end = list.back()->last.value + 1;
      std::size_t bytes = 0;
      for (const BatchPtr& batch : list) bytes += batch->bytes.size();
      ASSERT_EQ(std::pair(window.count(), window.bytes()), std::pair(list.size(), bytes)) << "seed " << seed;
    }
    window.clear();
    list.clear();
    for (const auto& [shared, expected] : reads) ASSERT_TRUE(joined(shared) == expected) << "seed " << seed;
  }
}

TEST(BatchWindow, TenThousandSmallBatchesAreAFewParts) {
  BatchWindow window;
  for (std::int64_t offset = 0; offset < 10'000; ++offset) window.append(batch_at(offset, 1, 100, 1));
  const SharedBytes all = window.read(Offset{0}, Offset{10'000}, SIZE_MAX);
  EXPECT_EQ(all.size(), 1'000'000U);
  EXPECT_EQ(all.parts.size(), 8U);
}

TEST(BatchWindow, MemoryIsFreedWhenNeitherTheWindowNorAResponseNeedsIt) {
  BatchWindow window;
  BatchPtr large = batch_at(0, 1, 1 << 20, 1);
  const std::weak_ptr<const EncodedBatch> watched = large;
  window.append(std::exchange(large, nullptr));
  window.append(batch_at(1, 1, 100, 2));
  SharedBytes response = window.read(Offset{0}, Offset{1}, 0);
  window.drop_first();
  EXPECT_FALSE(watched.expired());
  response = {};
  EXPECT_TRUE(watched.expired());
}

}  // namespace
}  // namespace hayward
