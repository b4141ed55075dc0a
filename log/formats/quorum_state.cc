#include "log/formats/quorum_state.h"

#include <simdjson.h>

#include <limits>
#include <utility>

#include "schemas/batch/crc32c.h"

namespace hayward::log {
namespace {

constexpr std::string_view checksum_field = ",\"checksum\":";  // the last field: checksum of the text before it

std::unexpected<LogError> quorum_state_fault(const std::string& path, std::string expected, std::string found,
                                             LogError::Kind kind = LogError::Kind::format) {
  return std::unexpected(
      LogError{kind, path, std::move(expected), std::move(found),
               "Do not use an older copy of this file, because the node could then vote twice. Keep the log, and "
               "follow docs/operating/recovery.md#repair-a-single-file"});
}

// Reads an int32 field. Sets `ok` to false if the field is missing, not an integer or out of range.
std::int32_t int_field(simdjson::dom::object object, const char* name, bool& ok) {
  std::int64_t value = 0;
  if (object[name].get(value) != simdjson::SUCCESS || value < std::numeric_limits<std::int32_t>::min() ||
      value > std::numeric_limits<std::int32_t>::max())
    ok = false;
  return static_cast<std::int32_t>(value);
}

// Reads currentVoters: [{"voterId": 1}, ...] or null.
bool read_voters(simdjson::dom::object object, std::vector<NodeId>& voters) {
  simdjson::dom::element field;
  if (object["currentVoters"].get(field) != simdjson::SUCCESS) return false;
  if (field.is_null()) return true;
  simdjson::dom::array array;
  if (field.get(array) != simdjson::SUCCESS) return false;
  bool ok = true;
  for (const simdjson::dom::element item : array) {
    simdjson::dom::object voter;
    if (item.get(voter) != simdjson::SUCCESS) return false;
    voters.push_back(NodeId{int_field(voter, "voterId", ok)});
  }
  return ok;
}

bool read_voted_directory(simdjson::dom::object object, DirectoryId& directory) {
  std::string_view text;
  if (object["votedDirectoryId"].get(text) != simdjson::SUCCESS) return false;
  const auto uuid = Uuid::parse(text);
  if (uuid) directory = DirectoryId{*uuid};
  return uuid.has_value();
}

// Also returns true for a file without a checksum, because Kafka writes quorum-state without one.
bool has_right_checksum(simdjson::dom::object object, std::string_view json) {
  const auto at = json.rfind(checksum_field);
  if (at == std::string_view::npos) return true;
  std::uint64_t checksum = 0;
  return object["checksum"].get(checksum) == simdjson::SUCCESS && checksum == crc32c(as_bytes(json.substr(0, at)));
}

}  // namespace

Result<core::QuorumState> parse_quorum_state(std::string_view json, const std::string& path) {
  if (json.empty())
    return quorum_state_fault(path, "one JSON object", "an empty file");  // do not parse it: json.data() may be null
  simdjson::dom::parser parser;
  simdjson::dom::object object;
  if (const auto error = parser.parse(json.data(), json.size()).get(object); error != simdjson::SUCCESS)
    return quorum_state_fault(path, "one JSON object", simdjson::error_message(error));
  if (!has_right_checksum(object, json)) return quorum_state_fault(path, "the right checksum", std::string(json));
  bool ok = true;
  const std::int32_t version = int_field(object, "data_version", ok);
  if (!ok) return quorum_state_fault(path, "a number as data_version", "no such number");
  if (version != 0 && version != 1)
    return quorum_state_fault(path, "data_version 0 or 1", "data_version " + std::to_string(version),
                              LogError::Kind::version);
  core::QuorumState state;
  state.kraft_version = static_cast<std::int16_t>(version);
  state.leader = NodeId{int_field(object, "leaderId", ok)};
  state.epoch = Epoch{int_field(object, "leaderEpoch", ok)};
  state.voted = NodeId{int_field(object, "votedId", ok)};
  if (!ok) return quorum_state_fault(path, "numbers as leaderId, leaderEpoch and votedId", std::string(json));
  // Epoch 2147483647 is invalid: no higher epoch exists, so the quorum could never elect a leader again.
  const bool possible = state.epoch >= Epoch{0} && state.epoch.value < std::numeric_limits<std::int32_t>::max() &&
                        state.leader >= no_node && state.voted >= no_node;
  if (!possible)
    return quorum_state_fault(path, "an epoch from 0 to 2147483646 and valid node ids (or -1)", std::string(json));
  if (version == 0 && !read_voters(object, state.voters))
    return quorum_state_fault(path, "a list of {voterId} as currentVoters", std::string(json));
  if (version == 1 && !read_voted_directory(object, state.voted_directory))
    return quorum_state_fault(path, "a uuid as votedDirectoryId", std::string(json));
  return state;
}

std::string render_quorum_state(const core::QuorumState& state) {
  std::string ids = "\"leaderId\":" + std::to_string(state.leader.value) +
                    ",\"leaderEpoch\":" + std::to_string(state.epoch.value) +
                    ",\"votedId\":" + std::to_string(state.voted.value);
  if (state.kraft_version != 0)
    return "{" + ids + ",\"votedDirectoryId\":\"" + state.voted_directory.to_string() + "\",\"data_version\":1}";
  std::string voters;
  for (const NodeId voter : state.voters)
    voters += (voters.empty() ? "{\"voterId\":" : ",{\"voterId\":") + std::to_string(voter.value) + "}";
  return "{\"clusterId\":\"\"," + ids + ",\"appliedOffset\":0,\"currentVoters\":[" + voters + "],\"data_version\":0}";
}

std::string render_quorum_state_copy(const core::QuorumState& state) {
  std::string text = render_quorum_state(state);
  text.pop_back();
  return text + std::string(checksum_field) + std::to_string(crc32c(as_bytes(text))) + "}";
}

std::optional<core::QuorumState> combine(std::optional<core::QuorumState> state,
                                         const std::optional<core::QuorumState>& copy) {
  if (!state || (copy && copy->epoch > state->epoch)) return copy;
  // Within an epoch, the vote and the leader never change once they are set. One of the two files may lack them: for
  // example, a Java controller writes quorum-state, but not quorum-state-copy. Then take them from the other file. If
  // both files contain them but differ, quorum-state is damaged. In this case, use the copy, because only the copy has
  // a checksum.
  if (copy && copy->epoch == state->epoch) {
    if (copy->leader != no_node) state->leader = copy->leader;
    if (copy->voted != no_node) {
      state->voted = copy->voted;
      state->voted_directory = copy->voted_directory;
    }
  }
  return state;
}

}  // namespace hayward::log
