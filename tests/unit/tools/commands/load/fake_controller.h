// A fake controller on the simulated ring. The test decides how it answers a load: with errors, late, in pieces, or by
// closing the connection. The test also fills its metadata log. LoadWorld connects it with a load worker.
// Owner: the test.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "schemas/batch/batch_writer.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/request_header.h"
#include "tests/sim/ring/run_ports.h"
#include "tools/commands/load/report.h"
#include "tools/commands/load/worker.h"

namespace hayward::tools {

inline constexpr std::int64_t ms = 1'000'000;

class FakeController {
 public:
  FakeController(ring::Port& port, const sockaddr_in& address);

  // Error codes of registrations, by broker id.
  std::map<std::int32_t, ErrorCode> registration_errors;
  ErrorCode topic_error = ErrorCode::none;
  // Whether brokers fetch the log. If they do, their first heartbeats may report an offset below their broker epoch.
  bool brokers_fetch = false;
  int fenced_responses = 2;                           // this many heartbeats of each broker get the response "fenced"
  std::map<std::int32_t, int> more_fenced_responses;  // by broker id
  // Called for each request, with its number (from 1). If it returns false, the controller closes the connection and
  // sends no response.
  std::function<bool(std::uint64_t number)> admit = [](std::uint64_t) { return true; };
  // No response is sent before this time.
  std::int64_t silent_until_ns = 0;

  std::uint64_t requests = 0;
  std::map<std::int32_t, messages::BrokerHeartbeatRequest> last_heartbeat;
  std::map<std::int32_t, std::uint64_t> heartbeats;
  std::size_t fetched_bytes = 0;  // of records
  std::uint64_t topics = 0;
  std::int32_t last_partitions = 0;
  std::vector<std::vector<NodeId>> assignments;  // the replica assignments of CreateTopics requests
  std::map<std::int32_t, std::int64_t> last_contact_ns;
  std::int64_t longest_silence_ns = 0;  // between two heartbeats of a broker
  std::vector<std::vector<std::int32_t>> new_isrs;

  // Appends one batch to the log. It is committed immediately.
  template <class... Records>
  void append(const Records&... records) {
    BatchBuilder batch(Offset{log_end}, Epoch{1}, 0);
    (batch.add(records, Records::max_version), ...);
    log_end += batch.count();
    log.push_back({log_end, batch.finish()});
  }
  struct LogBatch {
    std::int64_t end;
    Buffer bytes;
  };
  std::vector<LogBatch> log;
  std::int64_t log_end = 2000;  // the log is empty at first, and begins at offset 2000, above all broker epochs

 private:
  struct Peer {
    FakeController* controller;
    ring::Fd fd;
    Buffer in, out;
    iovec part{};
    std::size_t sent = 0;
    bool ended = false;
    bool waited = false;  // whether the present fetch has already waited
    ring::Operation recv, send, wait, shutdown;
  };
  void on_accept(std::int32_t fd);
  void on_recv(Peer& peer, const ring::Completion& completion);
  void on_send(Peer& peer, std::int32_t result);
  void serve(Peer& peer);
  void flush(Peer& peer);
  void end(Peer& peer);
  void answer(Peer& peer, Bytes payload);
  bool must_wait(Peer& peer, Bytes payload);
  void answer_describe_quorum(std::int16_t version, Peer& peer, std::int32_t correlation_id);
  void answer_fetch(Reader& reader, std::int16_t version, Peer& peer, std::int32_t correlation_id);
  void answer_alter_partition(Reader& reader, std::int16_t version, Peer& peer, std::int32_t correlation_id);
  void answer_registration(Reader& reader, std::int16_t version, Peer& peer, std::int32_t correlation_id);
  void answer_heartbeat(Reader& reader, std::int16_t version, Peer& peer, std::int32_t correlation_id);
  void answer_create_topics(Reader& reader, std::int16_t version, Peer& peer, std::int32_t correlation_id);

  ring::Port& port_;
  ring::Fd listener_ = -1;
  ring::Operation accept_;
  std::list<Peer> peers_;
  std::map<std::int32_t, int> fenced_response_count_;
  Arena arena_;
};

struct LoadWorld {
  explicit LoadWorld(std::uint64_t seed = 1, const sim::SimFaults& faults = {});
  // Runs a load until its end and returns the worker. If a phase needs the metadata log, the log watcher fetches it.
  LoadWorker& run(LoadOptions options);
  LoadOutcome outcome() const { return {load->results(), load->problem(), {}}; }
  const PhaseResult& phase(const std::string& name) const;

  sim::SimClock clock;
  sim::SimNetwork network;
  sim::SimDisk disk;
  std::optional<LoadWorker> load;
  std::optional<FakeController> controller;
  sim::SimPort server_port, client_port, watch_port;
  LoadBarrier barrier{1};
  LogWatcher watch;
  LoadTarget target;
  net::Background watcher_background{watch_port};
  // This connection is destroyed before watch_port, which uses it. That is safe, because the port does not run any more
  // at that time.
  std::optional<LoadConnection> watcher_connection;
  std::optional<Observer> observer;
  std::function<void()> on_iteration = [] {};
};

}  // namespace hayward::tools
