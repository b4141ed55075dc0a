#include "tests/sim/cluster/coverage.h"

#include <algorithm>
#include <span>

#include "engine/core/node/requests/served_apis.h"
#include "tests/sim/cluster/faults.h"

namespace hayward::sim {
namespace {

// Small faults that ClusterWorld does not plan. They are effects of its planned faults, or of Fault::ring_noise.
constexpr FaultText small_faults[] = {
    {"torn write", "power loss: only some of the written sectors are on disk"},
    {"file with an earlier size", "power loss"},
    {"lost change of a directory", "power loss before the directory was synced"},
    {"interrupted read or write", "EINTR"},
    {"short write", "fewer bytes than requested"},
    {"short read", "fewer bytes than requested"},
    {"partial send", "fewer bytes than requested"},
    {"small receive", "1 to 8 bytes at a time"},
    {"no buffer for a receive", "ENOBUFS"},
    {"end of a multishot operation", "with a valid result"},
    {"failed accept", "EMFILE"},
    {"late cancellation", "the operation has just completed"},
    {"operations that end in another order", "on the disk"},
    {"full mailbox between shards", "mailboxes with 1 to 256 places"},
    {"reset within a message", "only its beginning arrives"},
    {"message of a closed connection", "it arrives after its sender has ended or has closed the connection"},
    {"impossible length of a request", "negative, 0, or above the limit"},
    {"request that is sent again after a reconnect", "the controller may handle both"},
};
// The ids of docs/internals/invariants.md.
constexpr std::string_view invariants[] = {
    "R1",      "R2",  "R3",  "R4",  "R5",  "R6",  "R7",  "R8",  "R9",  "R10", "R11", "R12",      "R13",
    "R14",     "R15", "R16", "R17", "R18", "S1",  "S2",  "S3",  "S4",  "S5",  "S6",  "S7",       "S8",
    "C1 - C8", "C9",  "C12", "C13", "C14", "C15", "C16", "C17", "C18", "C19", "C22", "P1 - P12", "L1",
    "L2",      "L3",  "L4",  "L6",  "L7",  "L8",  "L11", "L14", "V1",  "V2",  "V3",  "V4",       "V5",
    "V6",      "V8",  "V9",  "V10", "C23", "C24", "C25", "C26", "C27", "C31", "R29"};
constexpr std::string_view situations[] = {"large change in steps",
                                           "replay or undo in steps",
                                           "snapshot of the leader installed",
                                           "snapshot installed while the voters changed",
                                           "damaged snapshot that is not sent",
                                           "broker that loses records",
                                           "election from the ELR",
                                           "unclean election",
                                           "reassignment with a new target",
                                           "cancelled reassignment",
                                           "partition added during a reassignment",
                                           "huge AlterPartition"};

std::vector<std::string> requests_and_records() {
  using enum records::RecordType;
  // Only Java's controller writes the first three. Hayward aborts only its own bootstrap, or a transaction of Java's.
  constexpr records::RecordType left_out[] = {fence_broker, unfence_broker, zk_migration_state, abort_transaction,
                                              no_op};
  std::vector<std::string> names;
  for (const core::ServedApi& served : core::served_apis()) {
    names.push_back(name_in_tally(*messages::find_api(served.key), false));
    if (is_forwarded_by_brokers(served.key)) names.push_back(name_in_tally(*messages::find_api(served.key), true));
  }
  for (const records::RecordInfo& info : records::record_types) {
    const auto type = static_cast<records::RecordType>(info.key);
    if (std::ranges::count(left_out, type) == 0) names.push_back(name_in_tally(type));
  }
  return names;
}

std::uint64_t times(const Tally& tally, std::string_view what) {
  const auto at = tally.find(what);
  return at == tally.end() ? 0 : at->second;
}

void add_rows(const Tally& tally, std::span<const FaultText> faults, std::string& out) {
  for (const FaultText& fault : faults) {
    out += "| " + std::string(fault.name) + " | " + std::string(fault.how) + " | " +
           std::to_string(times(tally, fault.name)) + " |\n";
  }
}

void add_rows(const Tally& tally, std::span<const std::string_view> names, std::string& out) {
  for (const std::string_view name : names)
    out += "| " + std::string(name) + " | " + std::to_string(times(tally, name)) + " |\n";
}

}  // namespace

std::string name_in_tally(const messages::ApiInfo& api, bool in_envelope) {
  return std::string(api.name) + (in_envelope ? " in an Envelope" : "");
}

std::string name_in_tally(records::RecordType type) {
  return std::string(records::find_record_type(static_cast<std::int32_t>(type))->name) + "Record";
}

bool is_forwarded_by_brokers(std::int16_t api_key) {
  constexpr std::int16_t keys[] = {19, 20, 30, 31, 33, 37, 38, 39, 40, 43, 44, 45, 46, 49, 51, 55, 57, 64, 94};
  return std::ranges::count(keys, api_key) > 0;
}

std::vector<std::string> never_reached(const Tally& tally) {
  std::vector<std::string> missing;
  const auto note = [&](std::string_view name) {
    if (times(tally, name) == 0) missing.emplace_back(name);
  };
  for (const FaultText& fault : fault_texts) note(fault.name);
  for (const FaultText& fault : small_faults) note(fault.name);
  for (const std::string_view name : invariants) note(name);
  for (const std::string_view name : situations) note(name);
  for (const std::string& name : requests_and_records()) note(name);
  return missing;
}

std::uint64_t faults_in(const Tally& tally) {
  std::uint64_t sum = 0;
  for (std::size_t kind = 0; kind < fault_kinds; ++kind) sum += times(tally, name(static_cast<Fault>(kind)));
  return sum;
}

std::string coverage_tables(const Tally& tally) {
  std::string out = "| fault | how it is made | times |\n|---|---|--:|\n";
  add_rows(tally, fault_texts, out);
  add_rows(tally, small_faults, out);
  out += "\n| invariant | times it could have been violated |\n|---|--:|\n";
  add_rows(tally, invariants, out);
  add_rows(tally, situations, out);
  out += "\n| request or committed record | times |\n|---|--:|\n";
  const std::vector<std::string> names = requests_and_records();
  add_rows(tally, std::vector<std::string_view>(names.begin(), names.end()), out);
  return out;
}

}  // namespace hayward::sim
