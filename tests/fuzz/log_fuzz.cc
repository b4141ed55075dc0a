// Fuzzes all files that the log reads at start-up, on a simulated disk. Recovery must open the log or report an error;
// it must never hang or fail an assertion. An opened log must be readable, and opening it again must give the same log.
// The same bytes also go to `hayward inspect` and to the parsers of the small files. If a small file can be parsed, it
// is written again, and the result must be readable, too. The first byte selects the file. If its highest bit is set,
// the checksums are corrected, because almost no random input would have valid ones.
// links: hayward_log hayward_inspect hayward_sim
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <string>

#include "log/formats/epoch_checkpoint.h"
#include "log/formats/flush_mark.h"
#include "log/formats/index_format.h"
#include "log/formats/meta_properties.h"
#include "log/formats/quorum_state.h"
#include "log/io/names.h"
#include "log/log.h"
#include "schemas/runtime/assert.h"
#include "tests/fuzz/checksums.h"
#include "tests/sim/ring/sim_port.h"
#include "tools/commands/inspect/walk.h"

namespace {

using namespace hayward;

constexpr std::string_view partition = "/m/__cluster_metadata-0";

// Returns nullopt if the log cannot be opened.
std::optional<core::LogState> open_and_replay(sim::SimClock& clock, sim::SimDisk& disk) {
  sim::SimPort port(clock, disk, 1);
  log::LogOptions options;
  options.directory = "/m";
  auto opened = log::Log::open(port, options);
  if (!opened) {
    HAYWARD_ASSERT(!opened.error().to_line().empty(), "a refusal must have an error text");
    return std::nullopt;
  }
  const auto accept = [](Bytes) { return std::expected<void, std::string>(); };
  const auto replayed = (*opened)->replay_now(accept, accept);
  HAYWARD_ASSERT(replayed.has_value(), "the recovered log must be readable");
  const core::LogState state = (*opened)->state();
  bool closed = false;
  (*opened)->start({});
  (*opened)->close([&closed] { closed = true; });
  while (!closed) port.run_once(true);
  return state;
}

void recover(std::string_view name, Bytes content) {
  sim::SimClock clock;
  sim::SimDisk disk(1);
  disk.put(log::join_path(partition, name), as_text(content));
  const auto first = open_and_replay(clock, disk);
  if (!first) return;
  const auto second = open_and_replay(clock, disk);
  HAYWARD_ASSERT(second && second->start == first->start && second->end == first->end,
                 "a second recovery must find the same log");
}

// A printer that prints nothing.
class SilentPrinter final : public tools::Printer {
 public:
  void begin_file(const std::string&, std::string_view) override {}
  void batch(const BatchHeader&, std::int64_t, const std::vector<tools::RecordLine>&) override {}
  void end_file(const tools::Facts&) override {}
  bool end() override { return true; }

 private:
  void add_fault(tools::Fault) override {}
};

void inspect(Bytes content) {
  const int fd = ::memfd_create("segment", MFD_CLOEXEC);
  HAYWARD_ASSERT(fd >= 0 && ::write(fd, content.data(), content.size()) == static_cast<ssize_t>(content.size()),
                 "cannot write the memory file");
  auto file = tools::FileBytes::open("/proc/self/fd/" + std::to_string(fd));
  ::close(fd);
  SilentPrinter printer;
  tools::LogPosition position;
  std::int64_t end = 0;
  tools::Walk(printer, {}, true, false).file(*file, "f", position, [&](const BatchHeader& header, std::int64_t at) {
    HAYWARD_ASSERT(at >= end, "positions must not decrease");
    end = at + static_cast<std::int64_t>(header.size());
  });
  HAYWARD_ASSERT(end <= static_cast<std::int64_t>(content.size()), "a batch must end within the file");
}

void parse_texts(Bytes bytes) {
  const std::string_view text = as_text(bytes);
  if (const auto meta = log::parse_meta_properties(text, "f"))
    HAYWARD_ASSERT(log::parse_meta_properties(log::render_meta_properties(*meta), "f") == *meta, "meta.properties");
  if (const auto state = log::parse_quorum_state(text, "f"))
    HAYWARD_ASSERT(log::parse_quorum_state(log::render_quorum_state(*state), "f") == *state, "quorum-state");
  if (const auto epochs = log::parse_epoch_checkpoint(text, "f"))
    HAYWARD_ASSERT(log::parse_epoch_checkpoint(log::render_epoch_checkpoint(*epochs), "f") == *epochs, "epochs");
  if (const auto topic = log::parse_partition_metadata(text, "f"))
    HAYWARD_ASSERT(log::parse_partition_metadata(log::render_partition_metadata(*topic), "f") == *topic, "topic id");
  (void)log::parse_segment_file_name(text, log::log_suffix);
  (void)log::parse_snapshot_file_name(text);
  recover(log::quorum_state_name, bytes);
}

void decode_binaries(Bytes bytes) {
  (void)log::decode_flush_mark(bytes);
  HAYWARD_ASSERT(log::encode_index(log::decode_index(bytes)).size() <= bytes.size(), "index");
  HAYWARD_ASSERT(log::encode_time_index(log::decode_time_index(bytes)).size() <= bytes.size(), "time index");
  recover(log::flush_mark_name, bytes);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const auto* begin = reinterpret_cast<const std::byte*>(data);
  Buffer content(begin + 1, begin + size);
  if ((data[0] & 0x80) != 0) test::correct_checksums(content);
  switch (data[0] & 0x7f) {
    case 's': recover(log::segment_file_name(Offset{0}, log::log_suffix), content); break;
    case 'c': recover(log::snapshot_file_name({Offset{10}, Epoch{1}}), content); break;
    case 'i': inspect(content); break;
    case 't': parse_texts(content); break;
    default: decode_binaries(content); break;
  }
  return 0;
}
