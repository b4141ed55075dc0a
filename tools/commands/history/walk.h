// Follows the replay of a log, and tells a listener which items each record of a window is about to change.
//
// A window is one unbroken range of offsets, also if its ends are given as times and the leaders' clocks differ. So its
// changes always lead from one real state of the cluster to another. For the same reason, a transaction lies in the
// window as a whole if its first record does.
#pragma once

#include <optional>
#include <span>

#include "schemas/records/frame.h"
#include "tools/commands/history/change.h"

namespace hayward::tools::history {

// Clocks that differ by less than this count as equal.
inline constexpr std::int64_t clock_tolerance_ms = 10'000;

// The first record that has at least this time or this offset.
struct Bound {
  std::optional<std::int64_t> time_ms{}, offset{};

  bool is_set() const { return time_ms || offset; }
  bool is_reached(Stamp at) const {
    return (time_ms && at.time_ms >= *time_ms) || (offset && at.offset.value >= *offset);
  }
};

// It includes the record at `since`, but not the one at `until`.
struct Window {
  Bound since{}, until{};

  bool has_time() const { return since.time_ms || until.time_ms; }
};

struct Step {
  Stamp at;
  std::optional<records::RecordType> type;  // nullopt: a control record
  std::span<const Item> items;
  std::optional<std::string_view> new_config{};  // the value in a ConfigRecord, which saves a search in the image
};

class Listener {
 public:
  Listener() = default;
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  virtual ~Listener() = default;

  // `metadata` has all records before this one.
  virtual void before(const recovery::Metadata& metadata, const Step& step) = 0;
  // It is called once. `metadata` has all records of the window, except those of a transaction that has not ended.
  virtual void end_window(const recovery::Metadata& metadata) = 0;
};

// What a walk has learned about the log itself.
struct Reach {
  Stamp start, end;                   // the first and the last record whose changes are known
  bool has_whole_log = false;         // no change lies before `start`
  std::optional<Stamp> first, last;   // of the window; nullopt: it has no record
  Offset clock_fell_at = no_offset;   // here the time goes backward, so that the times of the window are in doubt
  Offset since_again_at = no_offset;  // the last record that reaches the start of the window once more
  std::size_t unknown_configs = 0;    // records of the window that the image skips

  // Whether the log has all records from `since` on.
  bool covers(const Bound& since) const;
};

class Walk {
 public:
  Walk(const recovery::Copy& copy, const Window& window, Listener& listener);

  // For the constructor of recovery::Metadata.
  recovery::Metadata::Preview preview();
  // Undoes a transaction that has not ended, and ends the window if it is still open.
  Reach finish(recovery::Metadata& metadata);

 private:
  enum class Place : std::uint8_t { before, inside, after };

  void see(const recovery::Metadata& metadata, const BatchHeader& header, const BatchRecord& record);
  void move_to(const recovery::Metadata& metadata, Stamp at);
  void add_items_of_control(const recovery::Metadata& metadata, const BatchRecord& record);
  void add_items(const core::Image& image, const records::Frame& frame);
  template <class Record>
  void add_items_of(const core::Image& image, const records::Frame& frame);

  Window window_;
  Listener& listener_;
  Place place_ = Place::before;
  Reach reach_;
  bool knows_start_time_ = false;
  std::int64_t last_time_ms_ = 0;
  Stamp latest_{};  // the record with the highest time before the window
  std::vector<Item> items_;
  std::optional<std::string_view> new_config_;
  Arena arena_;
};

}  // namespace hayward::tools::history
