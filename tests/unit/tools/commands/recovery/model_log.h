// A metadata log in memory, from which a test makes a leader's answers or the directory of a node.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "schemas/batch/batch_writer.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

inline constexpr NodeId model_voter{3000};

class ModelLog {
 public:
  struct Batch {
    Offset base, end;
    Epoch epoch;
    Buffer bytes;
  };

  // Begins with an election, the only voter, and the registrations of the brokers 1 and 2.
  ModelLog();

  // Begins the next epoch. As in Raft, the new leader can lack the records from `kept` on.
  ModelLog& elect(std::optional<Offset> kept = std::nullopt);
  // Appends one batch for each topic. Five of them fill a sector.
  ModelLog& add_topics(int count, std::int64_t later_ms = 0);

  Offset end() const { return batches_.back().end; }
  Epoch epoch() const { return batches_.back().epoch; }
  const std::vector<Batch>& batches() const { return batches_; }
  // The batches that have an offset from `from` to before `to`.
  std::string bytes(Offset from, Offset to) const;
  core::SnapshotId snapshot_id(Offset end) const;
  std::string snapshot(Offset end) const;

  // Writes the directory of this node, as Java does: without a flush mark.
  void write(const fs::path& directory, NodeId node, const std::string& cluster_id = "model") const;
  // Whether the files of `copy` have exactly the records of this log, as far as both reach.
  bool agrees_with(const Copy& copy) const;

 private:
  void append(BatchBuilder& batch, Epoch epoch);

  std::vector<Batch> batches_;
  int topics_ = 0;
};

// Returns the message with which `command` stops, or "" if it finishes.
template <class Command>
std::string stop_of(const Command& command) {
  try {
    command();
    return "";
  } catch (const Stop& stop) {
    return stop.what();
  }
}

}  // namespace hayward::tools::recovery
