// Asks late brokers for a sign of life (engine/core/node/brokers/late_brokers.h). Implements driver::ProbePort.
// All calls and callbacks run on the thread of shard 0.
//
// A kernel or a proxy also accepts a connection for a frozen or dead broker, but only a running one answers. So a probe
// sends what a broker answers before any login: ApiVersions, or the first message of TLS. It needs no credentials, and
// it looks only at the first bytes of the answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/host/driver/ports.h"
#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/ring.h"
#include "net/system/resolver.h"
#include "net/tls/openssl.h"

namespace hayward::net {

class BrokerProbes final : public driver::ProbePort {
 public:
  // Each of the `at_once` probes needs one descriptor, and one thread while it looks up a name.
  BrokerProbes(ring::Port& port, Resolver& resolver, std::size_t at_once, Answered answered);
  // This object may be destroyed only when the port will not run again.
  ~BrokerProbes() override;

  void probe(core::ProbeBrokers&& round) override;
  void stop() override;

 private:
  class Attempt;

  void begin_attempts();
  Attempt* idle_attempt();
  // Returns no bytes if OpenSSL fails.
  Buffer tls_hello(std::string host);

  ring::Port& port_;
  Resolver& resolver_;
  const std::size_t at_once_;
  const Answered answered_;
  metrics::PeerMetrics unused_metrics_;  // the published ones are about controllers
  tls::ContextPtr tls_;                  // null until it is needed
  std::vector<std::unique_ptr<Attempt>> attempts_;
  std::map<NodeId, core::ProbeBrokers::Probe> waiting_;
  NodeId last_begun_ = no_node;  // the next round goes on from here, so that each broker gets its turn
  std::int64_t round_ns_ = 0;
  std::int64_t round_ends_ns_ = 0;
  bool stopped_ = false;
};

}  // namespace hayward::net
