// The connections of `hayward replicas`: one to each broker, and one to the broker that answers for the whole cluster.
// A connection is made when it is needed, and made again after it has failed.
// Different threads may use different Connections.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/lib/client/client.h"

namespace hayward::tools::replicas {

// TLS or the login has failed.
struct RefusedConnection : Unavailable {
  using Unavailable::Unavailable;
};

class Connection {
 public:
  Connection(std::string address, ClientSecurity security, int timeout_ms)
      : address_(std::move(address)), security_(std::move(security)), timeout_ms_(timeout_ms) {}

  const std::string& address() const { return address_; }
  int timeout_ms() const { return timeout_ms_; }
  bool knows(std::int16_t api_key, std::int16_t version) { return peer().knows(api_key, version); }
  // As it was when the connection was made.
  const Peer& peer() { return peer(timeout_ms_); }
  // The same, but a new connection waits only so long for its first answers.
  const Peer& peer(int first_answers_ms);
  // The offset after the last metadata record that the broker has applied.
  Offset applied_end();

  // The response is valid until the next call.
  template <class Response, class Request>
  Response call(const Request& request, std::int16_t version, std::string_view client_id = usual_client_id) {
    if (!knows(Request::api_key, version))
      throw Stop(exit_failed, address_ + ": expected a broker of Kafka 3.9 or later, found an older one");
    auto response = client_->call<Response>(request, version, client_id);
    if (!response) fail(response.error());
    return *response;
  }

  // For requests that change nothing. A broker closes idle connections, and those whose login has expired.
  template <class Response, class Request>
  Response ask(const Request& request, std::int16_t version) {
    const bool is_old = client_.has_value();
    try {
      return call<Response>(request, version);
    } catch (const Unavailable&) {
      if (!is_old) throw;
    }
    return call<Response>(request, version);
  }

 private:
  [[noreturn]] void fail(const std::string& error, bool is_refusal = false);

  std::string address_;
  ClientSecurity security_;
  int timeout_ms_;
  std::optional<Client> client_;
  std::optional<Peer> peer_;
};

class Connections {
 public:
  Connections(std::vector<std::string> bootstrap, ClientSecurity security, int timeout_ms)
      : candidates_(std::move(bootstrap)), security_(std::move(security)), timeout_ms_(timeout_ms) {}

  // The same broker each time, until try_another() is called.
  // A refusal ends a command that has not reached a broker yet. Later it is like an outage, because a password may be
  // changing, and a command that ended would leave its throttles. LoginGate protects the account meanwhile.
  Connection& any();
  void try_another();

  void learn(NodeId broker, const std::string& address);
  // The broker must have been learned.
  Connection& to(NodeId broker) { return brokers_.at(broker); }

 private:
  std::vector<std::string> candidates_;  // the next one to try is the first
  ClientSecurity security_;
  int timeout_ms_;
  std::optional<Connection> any_;
  bool has_reached_broker_ = false;
  bool all_have_failed_ = false;  // in the last call of any()
  std::map<NodeId, Connection> brokers_;
};

// Throws what fits the error of a response. `right` says what the request needs, e.g. "Alter on the cluster".
void check(ErrorCode code, std::optional<std::string_view> message, const std::string& right);
[[noreturn]] void lack_right(const std::string& right);

}  // namespace hayward::tools::replicas
