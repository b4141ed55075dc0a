// What the two parts of the server share: server.cc manages the open connections, server_accept.cc the new ones.
// Owner: the Server. Runs on the shard of the server.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/host/ring/deadline_timer.h"
#include "net/inbound/acceptor.h"
#include "net/inbound/admission.h"
#include "net/inbound/connection.h"
#include "net/inbound/handshakes.h"
#include "net/inbound/report.h"
#include "net/inbound/server.h"

namespace hayward::net {

struct Server::Impl final : ConnectionHost {
  Impl(ring::Port& port_in, const ServerConfig& config_in, std::span<const core::ServedApi> apis_in,
       driver::NetEvents events_in, LogLine log)
      : ConnectionHost(port_in, config_in, apis_in, std::move(events_in), log),
        admission(config_in.limits,
                  config_in.listener_counts ? config_in.listener_counts : std::make_shared<ListenerCounts>()),
        report(std::move(log)),
        timer(port_in, [](void* owner) { static_cast<Impl*>(owner)->on_timer(); }, this) {}

  void on_active(Connection& connection) override;
  void on_postponed(Connection& connection) override;
  bool has_postponed() const override { return !postponed.empty(); }
  bool may_handle(const Connection& connection, const core::Request& request) override;
  void on_closing(Connection& connection, CloseReason reason, const std::string& detail) override;
  void on_leaving(Connection& connection) override;
  void on_released(Connection& connection) override;

  void listen(OpenListener listener);
  void on_accepted(const Acceptor& acceptor, ring::Fd fd);
  void admit_arrivals();
  void refuse(const Arrival& arrival);
  void serve(const Arrival& arrival);
  void end_waiting(const Arrival& arrival);
  Connection& connection_for(ring::Fd fd);
  bool is_guarded(const OpenListener& listener) const { return listener.name == voters.listener && voters.exist(); }
  bool expects_voter(const OpenListener& listener) const;
  void note_obstacle(const std::string& listener);
  void set_limits(ConnectionLimits limits);
  void on_handshake_ended(NewConnection&& handshake);
  void on_accept_failed(const Acceptor& acceptor, int error);
  void update_accepting();
  Connection& take_free_connection();
  void adopt(driver::Handover&& handover);
  void note_connections() {
    if (config.metrics != nullptr) config.metrics->connections = stats.connections;
  }
  std::uint64_t admitted_connections() const {
    return stats.connections + connections_moved + handshakes_running - admission.being_read();
  }
  Connection* find(core::ConnectionId id);
  void on_timer();
  void close_idle(std::int64_t now_ns);
  void resume_postponed();
  void arm();
  void stop(std::function<void()> done);
  void finish_stop();

  void count_listener(std::string_view listener, std::int32_t change) {
    if (config.listener_counts != nullptr) config.listener_counts->add(listener, change);
  }

  Admission admission;
  Voters voters;
  std::map<std::string, std::optional<Limit>> obstacles;  // for which new clients of each listener wait at present
  Report report;
  ring::DeadlineTimer timer;
  std::vector<std::unique_ptr<Acceptor>> acceptors;
  std::vector<std::unique_ptr<Connection>> slots;
  std::vector<std::uint32_t> free_slots;
  std::unique_ptr<Handshakes> handshakes;     // null: handshakes run on this shard
  std::uint64_t handshakes_running = 0;       // on the thread for handshakes
  std::uint64_t connections_moved = 0;        // accepted here, moved to another shard, and still open
  std::list<Connection*> by_activity;         // the connection that was inactive for the longest time comes first
  std::vector<core::ConnectionId> postponed;  // connections whose next request waits for the next loop iteration
  std::int64_t accept_again_ns = 0;           // when to accept again after an error; 0: no error
  std::int64_t stop_by_ns = INT64_MAX;
  std::function<void()> stopped;
  bool stopping = false;
};

}  // namespace hayward::net
