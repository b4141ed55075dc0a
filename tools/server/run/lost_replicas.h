// Reports the replicas that a combined node has lost with a volume that has its old directory id again (invariant C29).
//
// Such a volume hides the loss from the active controller, but the node can see its own disk. So before its broker may
// load any partition, the node assigns these replicas to Kafka's directory LOST, with the request that brokers use. The
// broker then creates empty logs and reports their directory, and from there on the volume is like any other new disk
// (emptied_replicas.h). The broker creates no log before the loss is committed, so a start can be interrupted anywhere.
// Owner: the server. Runs on shard 0.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "engine/core/image/image.h"
#include "engine/core/node/node.h"
#include "engine/host/driver/driver.h"
#include "net/outbound/peers.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

struct UnusedDirectories {
  std::vector<DirectoryId> ids;     // of the log directories in which no broker has ever loaded its partitions
  std::set<std::string> elsewhere;  // the folders of partitions in the other directories, if `ids` is not empty
};

// A directory that cannot be read proves nothing, so it counts as used.
UnusedDirectories find_unused_directories(const config::LogSettings& log);

// The partitions whose replica on `broker` is lost, and could be elected although it is empty.
std::vector<const core::Partition*> find_hidden_losses(const core::Image& image, NodeId broker,
                                                       const UnusedDirectories& unused);

// If `lost` is too long for one request, this has only its beginning.
messages::AssignReplicasToDirsRequest loss_report(const core::Image& image, const core::BrokerRegistration& broker,
                                                  std::span<const core::Partition* const> lost, Arena& arena);

class LossReporter {
 public:
  LossReporter(const config::ServerConfig& config, ring::Port& port, net::Resolver& resolver, net::PeersConfig peers,
               driver::LogLine log);
  LossReporter(const LossReporter&) = delete;
  LossReporter& operator=(const LossReporter&) = delete;

  // Call this between two events, after the node has caught up. Returns true when the committed metadata hides no loss.
  bool finish(const core::Node& node, const Time& now);

 private:
  void send(const core::Report& report, const messages::AssignReplicasToDirsRequest& request);
  void on_reply(const core::PeerReply& reply);

  const core::NodeConfig& config_;
  const UnusedDirectories unused_;
  driver::LogLine log_;
  net::Peers peers_;
  bool is_asking_ = false;
  bool has_warned_ = false;
  std::int64_t next_look_ns_ = 0;
  std::string last_fault_;
};

}  // namespace hayward::tools
