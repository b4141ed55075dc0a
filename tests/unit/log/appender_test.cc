// Tests the appender without the rest of the log: a truncation that is requested during a write waits in the queue of
// the appender. Today, the controller never requests a truncation during a write.
#include "log/store/appender.h"

#include <vector>

#include "log/recovery/recovery.h"
#include "log/store/log_reader.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

// The parts of a log after recovery, connected in the same way as in class Log.
struct Parts {
  Parts(Context& the_context, Recovered&& found)
      : context(the_context),
        segments(std::move(found.segments)),
        cache(context.options.cache_bytes),
        mark_writer(context, std::move(found.mark_file), found.mark),
        state_files(context, std::move(found.epochs)),
        trash(context),
        appender(context, segments, cache, mark_writer, state_files, trash),
        reader(context, segments, cache, state_files, appender) {}
  ~Parts() { context.abandon(); }

  Context& context;
  Segments segments;
  BatchCache cache;
  FlushMarkWriter mark_writer;
  StateFiles state_files;
  Trash trash;
  Appender appender;
  LogReader reader;
};

TEST_F(LogTest, BatchesThatAQueuedTruncationRemovesAreNotReportedAsFlushed) {
  options.cache_bytes = 0;
  Context context(*port, options);
  context.events.flushed = [this](Offset o) { flushed.push_back(o.value); };
  context.events.failed = [this](std::string reason) { failures.push_back(std::move(reason)); };
  Recovery recovery(context);
  auto found = wait(*port, recovery.run());
  ASSERT_TRUE(found) << found.error().to_line();
  Parts parts(context, std::move(*found));

  for (std::int64_t base = 0; base < 4; ++base) parts.appender.append(make_batch(base, 1));
  port->run_once(true);  // all four batches are being written
  parts.appender.truncate(Offset{2});
  const BatchPtr first = make_control_batch(2, 2), second = make_batch(3, 2);
  parts.appender.append(first);
  parts.appender.append(second);
  std::string expected(as_text(make_batch(1, 1)->bytes));
  expected.append(as_text(first->bytes)).append(as_text(second->bytes));
  while (flushed.empty() || flushed.back() < 4) {
    EXPECT_LE(parts.appender.flushed_end_after_truncations(), Offset{4});
    for (const std::int64_t from : {1, 2, 3}) {
      parts.reader.read(Offset{from}, Offset{4}, 1 << 20, [&](bool ok, const driver::LogBytes& slice) {
        std::string bytes;
        for (const Bytes part : slice.parts) bytes += as_text(part);
        EXPECT_TRUE(ok && !bytes.empty()) << from;
        EXPECT_NE(expected.find(bytes), std::string::npos) << "wrong bytes at offset " << from;
      });
    }
    port->run_once(true);
    ASSERT_TRUE(failures.empty()) << failures[0];
  }
  EXPECT_EQ(flushed, (std::vector<std::int64_t>{2, 4})) << "the first write counts only up to the truncation";
}

}  // namespace
}  // namespace hayward::log
