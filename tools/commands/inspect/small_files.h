// Reads, checks and prints the small files in a log directory, for example quorum-state.
// Owner: tools/commands/inspect. Runs on the main thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "log/formats/flush_mark.h"
#include "log/formats/index_format.h"
#include "tools/commands/inspect/report.h"

namespace hayward::tools {

void inspect_meta_properties(Printer& printer, const std::string& path);
void inspect_quorum_state(Printer& printer, const std::string& path);
// Returns the epochs; an empty list if the file is damaged.
std::vector<core::EpochStart> inspect_epoch_checkpoint(Printer& printer, const std::string& path);
void inspect_partition_metadata(Printer& printer, const std::string& path);
// Inspects a producer snapshot (*.snapshot). Java writes such files even for the metadata log, which has no producers.
void inspect_producer_snapshot(Printer& printer, const std::string& path);
// inspect_lock() and is_locked() check whether a process holds the lock of a log directory. They never take or change
// the lock.
void inspect_lock(Printer& printer, const std::string& path);
bool is_locked(const std::string& path);

// Reads the flush mark. Call this before reading the log. A running controller writes the log first and the flush mark
// second, so a log that is read later reaches at least the offset in the flush mark. Returns nullopt if the file is
// damaged; inspect_flush_mark() reports the damage.
std::optional<log::FlushMark> read_flush_mark(const std::string& path);
// `result` says whether the flush mark fits the log. An empty text means that the two were not compared.
void inspect_flush_mark(Printer& printer, const std::string& path, const std::optional<log::FlushMark>& mark,
                        std::string_view result);

// Returns the entries, without the zeros that a running Java controller leaves at the end of the file. `list`: print
// the entries too.
std::vector<log::IndexEntry> inspect_index(Printer& printer, const std::string& path, bool list);
std::vector<log::TimeIndexEntry> inspect_time_index(Printer& printer, const std::string& path, bool list);

// Returns the content of a file. If it cannot be read, reports a fault and returns nullopt.
std::optional<Buffer> read_whole(Printer& printer, const std::string& path);

}  // namespace hayward::tools
