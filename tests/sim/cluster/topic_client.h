// Several users who create and delete the same topics at the same time. Checks the results: an acknowledged topic is
// committed (invariant C12), and all results together are linearizable (invariant C22).
// Owner: ClusterWorld.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "schemas/runtime/error_code.h"
#include "tests/sim/cluster/connections.h"
#include "tests/sim/cluster/judge.h"
#include "tests/sim/cluster/topic_history.h"

namespace hayward::sim {

class TopicClient {
 public:
  TopicClient(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, const std::vector<Host>& controllers,
              std::uint64_t seed, Judge& judge, Story& story);

  void run();
  std::int64_t next_due_ns() const;
  Host host() const { return host_; }
  std::uint64_t acknowledged() const { return acknowledged_; }
  // Until `until_ns`, the users make long pauses between their requests.
  void rest_until(std::int64_t until_ns) { rests_until_ns_ = until_ns; }
  // The pauses between requests are now this many times as long as usual.
  std::int64_t pause_factor() const { return clock_.now_ns() < rests_until_ns_ ? 60 : 1; }
  // The send time of the last request that got no response.
  std::int64_t last_unanswered_ns() const { return last_unanswered_ns_; }
  // Call this at the end: checks the topics whose history is not full yet.
  void check_remaining_requests();

  bool meets_rules = false;  // rules for topics may refuse its requests

 private:
  // A topic is used until its history is full. Then a topic with a new name replaces it.
  struct Topic {
    std::string name;
    TopicHistory history;
    int running = 0;  // requests without a result
  };
  struct Request {
    std::size_t topic = 0;
    std::string name;        // of the topic
    std::size_t number = 0;  // index of this request in the topic's history
    bool creates = false;
    std::int32_t correlation_id = 0;
    std::int64_t sent_ns = 0;
    std::int64_t time_limit_ns = 0;
    std::string mark;  // unique text in the records of this request; empty for a deletion
    Buffer frame;
  };
  struct User {
    std::unique_ptr<Connections> connections;
    std::optional<Request> request;  // the running request
    std::int64_t next_ns = 0;        // when the next request begins
    std::optional<Request> again;    // a request to send again, because the connection ended before the response
  };

  void begin_request(User& user);
  void send(User& user, Request request);
  void lose_connection(User& user);
  void received(User& user, Bytes frame);
  void end_request(User& user, TopicHistory::Result result);
  void new_name(std::size_t topic);
  void check(const Topic& topic);

  SimClock& clock_;
  Judge& judge_;
  Story& story_;
  Host host_;
  Prng prng_;
  SimPort port_;
  std::array<Topic, 3> topics_;
  std::array<User, 3> users_;
  std::int64_t rests_until_ns_ = 0;
  std::int32_t requests_ = 0;
  std::uint64_t names_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::int64_t last_unanswered_ns_ = 0;
};

}  // namespace hayward::sim
