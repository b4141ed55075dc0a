// The settings of one run of `hayward load`, as given on the command line.
// Owner: `hayward load`.
#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/sasl/mechanism.h"
#include "net/system/resolver.h"
#include "net/tls/context.h"

namespace hayward::tools {

enum class PhaseKind : std::uint8_t { register_, unfence, steady, create, alter_partition, kill, return_ };

struct LoadOptions {
  std::vector<PhaseKind> phases = {PhaseKind::register_, PhaseKind::unfence, PhaseKind::steady};
  std::string cluster_id;
  std::vector<std::int32_t> controller_ids;
  std::int32_t first_id = 1000;
  std::size_t brokers = 20;
  double rate_per_s = 0;  // in the phase `steady`: heartbeats per second of all brokers together; 0: closed loop
  double duration_s = 10;
  std::vector<std::uint32_t> sweep;  // after all phases: heartbeats per second, in ascending order
  double heartbeat_interval_s = 2;   // of each broker, in all phases but `steady`
  std::size_t observers = 0;         // how many of the brokers fetch the metadata log
  bool from_end = false;             // they skip what the log already has
  std::int16_t fetch_version = 17;
  // create
  std::string topic_prefix = "load-";
  std::uint64_t topics = 100;
  std::int32_t partitions = 1;
  std::int16_t replication_factor = 1;
  std::size_t clients = 1;  // number of connections that create topics or change partitions
  // The percentage of the partitions that keep one replica when `kill` stops brokers. The tool places all other
  // replicas on the brokers that `kill` will stop. -1: the controller places the replicas.
  int survivors_percent = -1;
  std::uint64_t alter_partitions = 1000;
  std::size_t kill = 0;  // number of brokers to stop
  bool crash = false;    // all brokers fetch the log, and these listen on a port, which closes when they stop
  double session_timeout_s = 9;
  double give_up_s = 30;                   // longest wait for registrations, unfencing, or the end of a failover
  std::int64_t drain_ns = 10'000'000'000;  // how long a phase waits for its last responses
  const std::atomic<bool>* interrupted = nullptr;  // ends the run early when it becomes true; may be null
};

inline bool is_model_id(const LoadOptions& load, std::int32_t id) {
  return id >= load.first_id && static_cast<std::size_t>(id - load.first_id) < load.brokers;
}

inline std::int64_t give_up_ns(const LoadOptions& options) {
  return static_cast<std::int64_t>(options.give_up_s * 1e9);
}

struct LoadTarget {
  net::ResolvedAddress address;
  std::shared_ptr<const net::tls::TlsContext> tls{};          // null: connections are not encrypted
  std::string host{};                                         // the name that the controller's certificate must have
  std::shared_ptr<const net::sasl::ClientMechanism> login{};  // null: no login (SASL)
};

// Parses a list such as "register,unfence,steady". Each phase after `unfence` can occur several times. The error says
// which order is expected.
std::expected<std::vector<PhaseKind>, std::string> parse_phases(std::string_view list);
std::string_view name(PhaseKind phase);
// The names of the phases in the report of a run that does not end early, such as create/heartbeats and sweep/5000.
std::set<std::string> reported_phases(const LoadOptions& options);

}  // namespace hayward::tools
