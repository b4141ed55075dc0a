// A metadata log that a test writes batch by batch, and what `hayward history` says about it.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <vector>

#include "log/io/names.h"
#include "schemas/batch/batch_writer.h"
#include "tests/unit/engine/core/image/image_fixture.h"
#include "tests/unit/temporary_folder.h"
#include "tools/commands/history/report.h"

namespace hayward::tools::history {

class WrittenLog {
 public:
  static constexpr std::int64_t start_ms = 1'772'366'400'000;  // 2026-03-01 12:00:00 UTC

  BatchBuilder begin_batch(BatchKind kind = BatchKind::data) const { return {end, Epoch{1}, now_ms, kind}; }

  // The next batch is a second later.
  void append(BatchBuilder& batch) {
    end = batch.next_offset();
    bytes_ += as_text(batch.finish());
    now_ms += 1000;
  }

  // Appends one batch, and returns its offset.
  template <class... Records>
  std::int64_t add(const Records&... records) {
    const Offset base = end;
    BatchBuilder batch = begin_batch();
    (batch.add(std::nullopt, core::testing::frame(records)), ...);
    append(batch);
    return base.value;
  }

  recovery::Copy copy() const {
    std::ofstream(folder_.path_of(log::segment_file_name(Offset{0}, log::log_suffix))) << bytes_;
    recovery::Copy copy = recovery::read_log(folder_.path());
    copy.cluster_id = "model";
    return copy;
  }

  std::string say(const Question& question) const {
    char* text = nullptr;
    std::size_t size = 0;
    std::FILE* out = ::open_memstream(&text, &size);
    try {
      report(copy(), question, out);
    } catch (const std::runtime_error& error) {
      std::fprintf(out, "STOP: %s", error.what());
    }
    std::fclose(out);
    std::string said(text, size);
    std::free(text);
    return said;
  }

  Offset end{0};
  std::int64_t now_ms = start_ms;

 private:
  TemporaryFolder folder_;
  std::string bytes_;
};

}  // namespace hayward::tools::history
