// An administrator who sends all requests that change or read metadata, in random versions, directly or in an Envelope.
// Each request is chosen from the committed metadata, so most of them succeed. An acknowledged change must be committed
// (invariant C12), and a valid delegation token must be found (C23).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/connections.h"
#include "tests/sim/cluster/work/partition_rules.h"
#include "tests/sim/cluster/work/work.h"

namespace hayward::sim {

class Admin {
 public:
  Admin(const SimClock& clock, const FreshReplay& fresh, PartitionRules& rules, SimPort& port,
        const std::vector<Host>& controllers, Work work, std::uint64_t seed, Judge& judge, Story& story);

  // Sends the next request, unless the previous one may still get its response. If `calm` is set, the request does not
  // move leaders or replicas and does not remove brokers.
  void act(bool calm);
  // The send time of the last request that got no response.
  std::int64_t last_unanswered_ns() const { return last_unanswered_ns_; }

 private:
  struct Choice {
    void (Admin::*send)();
    Work work;  // this kind of work sends the request more often
    std::uint64_t weight;
    bool is_calm;
  };
  struct Token {
    std::string id;
    Buffer hmac;
  };
  static const std::vector<Choice>& choices();

  // Defined in admin.cc and admin_call.h:
  template <class Response, class Request>
  void call(const Request& request, std::function<void(const Response&)> handle = {});
  void send(std::int16_t api_key, std::int16_t version, Buffer body, std::function<bool(Bytes body)> read);
  void received(Bytes frame);
  std::string_view new_mark();
  void answered(ErrorCode error);

  // Defined in admin_topics.cc:
  std::string_view any_topic();
  Array<NodeId> any_brokers(std::size_t count);
  void create_topic();
  void delete_topic();
  void create_partitions();
  void reassign();
  void elect_leaders();
  void change_topic_configs();
  void replace_topic_configs();
  void change_broker_configs();
  void switch_elr();
  void assign_to_directory();
  void unregister_broker();

  // Defined in admin_marks.cc:
  void change_marks();

  // Defined in admin_cluster.cc:
  void create_acls();
  void delete_acls();
  void change_scram();
  void create_token();
  void renew_token();
  void expire_token();
  void change_quotas();
  void change_controllers();
  void transfer_leadership();
  void describe();

  // Defined in admin_topic_rules.cc:
  void test_topic_rules(bool calm);
  void change_topic_rule();

  template <class T, std::size_t size>
  const T& any_of(const T (&items)[size]) {
    return items[prng_.below(size)];
  }

  const SimClock& clock_;
  const FreshReplay& fresh_;
  PartitionRules& rules_;
  const std::vector<Host> controllers_;
  const Work work_;
  Judge& judge_;
  Story& story_;
  Prng prng_;
  Connections connections_;
  Arena arena_;                // for the running request
  std::vector<Token> tokens_;  // nobody has asked to expire them
  std::int32_t requests_ = 0;
  // The running request. `read_` is empty if there is none.
  std::function<bool(Bytes body)> read_;
  std::int16_t api_key_ = 0;
  std::int16_t version_ = 0;
  bool is_forwarded_ = false;
  NodeId forwarder_ = no_node;
  Offset committed_when_sent_ = no_offset;
  std::string_view user_;  // if not empty, the request must be forwarded for this user
  std::string mark_;       // unique text in the records of the request; empty: none
  std::int64_t sent_ns_ = 0;
  bool wants_other_server_ = false;
  std::int64_t last_unanswered_ns_ = 0;
};

}  // namespace hayward::sim
