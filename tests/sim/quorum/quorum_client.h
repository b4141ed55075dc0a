// The client of a simulated quorum. It does not know the leader, so it sends each request to every controller. It never
// waits for a response before the next request, and counts the successes in the story.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "tests/sim/cluster/connections.h"
#include "tests/sim/cluster/judge.h"

namespace hayward::sim {

class QuorumClient {
 public:
  QuorumClient(SimPort& port, const std::vector<std::unique_ptr<Machine>>& controllers, Judge& judge, Story& story);

  void write();
  void add_voter(Id id, bool ack_when_committed);
  void remove_voter(Id id);
  void transfer(Epoch current, Id to);
  // Sends a controller's request once more in its name, on another connection. Ignores the response.
  void repeat(Id from, const core::SendToPeer& request);

  std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  struct Call {
    Id to = 0;
    std::int16_t api_key = 0;
    Buffer mark;  // the unique bytes in a write
  };
  template <class Request>
  void ask_all(const Request& request, const Buffer& mark = {});
  void send(Call call, Bytes frame);
  template <class Response>
  ErrorCode error_in(Bytes frame);
  void received(Connections::Number connection, Bytes frame);
  void write_answered(const Buffer& mark, ErrorCode error);

  const std::vector<std::unique_ptr<Machine>>& controllers_;
  Judge& judge_;
  Story& story_;
  Connections connections_;
  Connections::Number last_connection_ = 0;
  std::map<Connections::Number, Call> calls_;  // the requests without a response
  std::map<Id, Connections::Number> idle_;     // an open connection to each controller, for the next request
  std::uint64_t writes_ = 0;
  std::uint64_t acknowledged_ = 0;
};

}  // namespace hayward::sim
