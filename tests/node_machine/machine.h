// A small host for one Node in tests. Its log, its clock and its connections are in memory, and the test controls them.
// Owner: the test.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/content_hash.h"
#include "engine/core/node/node.h"
#include "engine/core/raft/state/log_view.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::core {

inline constexpr std::string_view test_cluster = "hayward-test-cluster-1";

enum class Format { dynamic_voters, static_voters };

struct MachineOptions {
  Format format = Format::dynamic_voters;
  std::int16_t metadata_version = 33;
  // The number of voters. This node is voter 1. Two or more voters are always listed in controller.quorum.voters.
  int voters = 1;
  bool bootstrap_features = false;  // true: all features that `kafka-storage format` sets; false: only metadata.version
  std::int64_t snapshot_bytes = 20971520;
  std::int64_t snapshot_interval_ms = 3600000;
};

// The files of a node. They survive its restart.
struct Disk {
  std::vector<BatchPtr> batches;
  Offset flushed{0};
  Offset start{0};
  Offset refetch_to{0};
  std::optional<QuorumState> quorum_state;
  struct Snapshot {
    SnapshotId id;
    std::vector<Buffer> batches;
  };
  std::vector<Snapshot> snapshots;

  Offset end() const { return batches.empty() ? start : Offset{batches.back()->last.value + 1}; }
  LogState state() const;
};

class Machine {
 public:
  explicit Machine(const MachineOptions& options = {});

  NodeConfig config;
  Disk disk;
  std::string client_id = "test";  // of the next requests
  // Called before and after every event, for tests that measure the time.
  std::function<void()> before_step;
  std::function<void()> after_step;

  // Creates a new node and loads the files.
  std::expected<void, std::string> boot();
  // Loses all batches that are not flushed, then calls boot().
  std::expected<void, std::string> restart();
  // Calls boot(), start() and finish_all_writes(). With one voter the controller is then active.
  void boot_and_start();
  // Like boot_and_start(), but with restart() instead of boot().
  void restart_and_start();

  Node& node() { return *node_; }

  void start();
  // Gives the event to the node and carries out the effects. Appended batches are not flushed. Until the next event,
  // effects() returns these effects.
  void step(const Event& event);
  void flush();                           // writes all appended batches to stable storage
  void persist();                         // writes quorum-state to stable storage
  void advance_time_ms(std::int64_t ms);  // sends a Tick whenever the timer expires
  void finish_all_writes();               // replays, persists and flushes until there is nothing left to write

  // Sends a request on connection `slot`.
  template <class Message>
  void ask(std::uint32_t slot, const Message& message, std::int16_t version = Message::max_version) {
    Buffer body(encoded_size(message, version));
    Writer writer(body);
    encode(writer, message, version);
    send_encoded_request(slot, Message::api_key, version, body);
  }
  void send_encoded_request(std::uint32_t slot, std::int16_t api_key, std::int16_t version, Bytes body,
                            bool cut = false);

  // Returns the response to the last request on `slot`, if any. Its string views are valid until the next event.
  template <class Response>
  std::optional<Response> answer(std::uint32_t slot) {
    const Answer* found = find_answer(slot);
    if (found == nullptr || found->closed) return std::nullopt;
    Reader reader(found->bytes);
    if (reader.read_i32() != found->correlation_id) return std::nullopt;
    if (found->version >= Response::first_flexible_version && Response::api_key != 18) reader.read_uvarint();
    Response response;
    if (!decode(reader, found->version, arena_, response) || reader.remaining() != 0) return std::nullopt;
    return response;
  }
  // Sends a request, flushes the log, and returns the response.
  template <class Response, class Message>
  Response asked(const Message& message, std::int16_t version = Message::max_version) {
    ask(999, message, version);
    finish_all_writes();
    return answer<Response>(999).value();
  }

  struct Answer {
    std::int16_t api_key = 0;
    std::int16_t version = 0;
    std::int32_t correlation_id = 0;
    bool answered = false;
    bool closed = false;
    Buffer bytes;                  // the response, including its records
    std::size_t record_bytes = 0;  // size of the records from the log or a snapshot
  };
  const Answer* find_answer(std::uint32_t slot) const;
  bool answered(std::uint32_t slot) const { return find_answer(slot) != nullptr && find_answer(slot)->answered; }
  bool closed(std::uint32_t slot) const { return find_answer(slot) != nullptr && find_answer(slot)->closed; }

  // Answers the oldest open request of this API that the node has sent to `peer`.
  template <class Response>
  void send_response_from_peer(NodeId peer, const Response& response) {
    const SendToPeer asked = take_request_to_peer(peer, Response::api_key);
    Buffer body(encoded_size(response, asked.api_version));
    Writer writer(body);
    encode(writer, response, asked.api_version);
    step(PeerReply{.peer = peer,
                   .api_key = asked.api_key,
                   .api_version = asked.api_version,
                   .token = asked.token,
                   .failed = false,
                   .refused = false,
                   .highest_version = -1,
                   .body = body});
  }
  void fail_request_to_peer(NodeId peer, std::int16_t api_key, bool refused);

  Effects& effects() { return effects_; }
  std::function<void(const Effect&)> watch;  // called for every effect
  Time now() const { return now_; }
  std::uint64_t trace() const { return trace_.value(); }
  bool stopped() const { return stopped_; }
  const std::string& failure() const { return failure_; }

 private:
  SendToPeer take_request_to_peer(NodeId peer, std::int16_t api_key);
  void carry_out();
  void write_snapshot();
  void take(Effect& effect);
  Buffer records(const ReplyWithRecords& reply) const;
  void store_answer(ConnectionId connection, const Buffer& head, Bytes slice, const Buffer& tail);

  std::unique_ptr<Node> node_;
  Time now_{{1'000'000'000}, 1'700'000'000'000};
  MonoTime armed_ = mono_never;
  Effects effects_;
  Arena arena_;
  std::map<std::uint32_t, Answer> answers_;
  std::vector<PersistQuorumState> to_persist_;
  std::vector<WriteSnapshot> to_write_;
  Disk::Snapshot part_;            // the beginning of an incomplete snapshot
  std::vector<SendToPeer> asked_;  // unanswered requests to peers
  std::int32_t last_correlation_id_ = 0;
  ContentHash trace_;
  bool stopped_ = false;
  std::string failure_;
};

// Describes an effect in one line, including the content of records.
std::string describe(const Effect& effect);
std::string describe_request(const SendToPeer& send);
// Describes the records of a batch, separated by "; ".
std::string describe_batch(Bytes batch);
void add_to_trace(ContentHash& trace, const Effect& effect);

}  // namespace hayward::core
