// The Admin that talks to real brokers. They forward the changes to the controller, so it may be Hayward or Java.
#pragma once

#include <string>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/kafka/connections.h"
#include "tools/commands/replicas/kafka/reader.h"

namespace hayward::tools::replicas {

class KafkaAdmin final : public Admin {
 public:
  // `timeout_ms` is for one connection attempt and for one response.
  KafkaAdmin(std::vector<std::string> bootstrap, ClientSecurity security, ClientSecurity of_controllers, int timeout_ms)
      : connections_(std::move(bootstrap), std::move(security), timeout_ms),
        reader_(connections_),
        of_controllers_(std::move(of_controllers)) {}

  Cluster read(Reading reading) override;
  void check_rights(const std::vector<std::string>& topics) override;
  void change_cluster(const ConfigChanges& changes) override;
  void change_broker(NodeId broker, const ConfigChanges& changes) override;
  void change_topics(const std::vector<TopicChange>& changes) override;
  bool has_full_cordon_at_controller(NodeId broker) override;
  void change_broker_at_controller(NodeId broker, const ConfigChanges& changes) override;
  std::vector<Refusal> place(NodeId broker, const std::vector<Placement>& placements) override;
  std::vector<Refusal> reassign(const std::vector<Reassignment>& reassignments, bool may_change_factor) override;
  std::vector<Refusal> elect_preferred(const std::vector<PartitionRef>& partitions) override;
  std::vector<LogPosition> find_in_logs(LogPlace place, const std::vector<LogQuestion>& questions) override;
  void check_right_to_elect() override;
  std::vector<Refusal> elect_unclean(const std::vector<PartitionRef>& partitions, bool only_first) override;
  bool can_choose_leaders() override;
  std::vector<Nodes> find_successors(const std::vector<PartitionRef>& partitions) override;

 private:
  Client connect_to_controller();

  Connections connections_;
  ClusterReader reader_;
  ClientSecurity of_controllers_;
};

}  // namespace hayward::tools::replicas
