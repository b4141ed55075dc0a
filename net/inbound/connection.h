// One accepted connection. It receives bytes, splits them into frames and passes the requests on one at a time: the
// next request is handled after the response to the previous one has been sent. When it closes, it waits until the
// kernel uses none of its memory. States: free -> open -> closing (until no operation is running and the descriptor is
// closed) -> free, with a new generation; or open -> free, when the connection moves to the server of another shard.
// Owner: the Server, which must not move this object in memory. Runs on the shard of the server.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "engine/core/node/requests/served_apis.h"
#include "engine/host/driver/ports.h"
#include "engine/host/ring/ring.h"
#include "net/inbound/client_session.h"
#include "net/inbound/encryption.h"
#include "net/inbound/input.h"
#include "net/inbound/output.h"
#include "net/inbound/server.h"
#include "net/inbound/stats.h"
#include "net/wire/request_header.h"

namespace hayward::net {

class Connection;

// The TLS and SASL state of a connection. It also says who the client is.
struct Protection {
  std::unique_ptr<Encryption> encryption{};  // null: without TLS
  std::unique_ptr<ClientSession> session{};  // null: without SASL
};

// What all connections of a server share: the ring port, the settings, the callbacks and the counters.
struct ConnectionHost {
  ring::Port& port;
  const ServerConfig config;
  std::span<const core::ServedApi> apis;
  driver::NetEvents events;
  Stats stats;
  Buffer decrypted;  // the decrypted bytes of one receive; reused, so that its memory is allocated only once
  const std::shared_ptr<LimitLog> limit_log;
  std::uint64_t shared_bytes = 0;  // this server's part of config.buffered_on_all_shards

  ConnectionHost(ring::Port& port_in, const ServerConfig& config_in, std::span<const core::ServedApi> apis_in,
                 driver::NetEvents events_in, const LogLine& log)
      : port(port_in),
        config(config_in),
        apis(apis_in),
        events(std::move(events_in)),
        limit_log(config.limit_log ? config.limit_log : std::make_shared<LimitLog>(log)) {}
  virtual ~ConnectionHost() = default;
  // Tells the other shards of a change of stats.buffered_bytes. Returns the bytes that all shards store.
  std::uint64_t share_buffered_bytes();
  virtual void on_active(Connection&) = 0;     // bytes were received or sent
  virtual void on_postponed(Connection&) = 0;  // call resume() in the next loop iteration
  virtual bool has_postponed() const = 0;
  // False: a limit holds the connection back (admission.h), and the request waits until resume() is called.
  virtual bool may_handle(const Connection&, const core::Request& request) = 0;
  virtual void on_closing(Connection&, CloseReason, const std::string& detail) = 0;
  virtual void on_leaving(Connection&) = 0;   // the connection moves to another shard; on_released follows
  virtual void on_released(Connection&) = 0;  // the slot is free
};

class Connection {
 public:
  Connection(ConnectionHost& host, std::uint32_t slot);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Takes over an accepted descriptor and starts to read. `listener` must live longer than the connection.
  // `text`: the bytes that the client has already sent after the end of its handshake and login.
  void open(ring::Fd fd, std::string_view listener, const core::ClientAddress& address, Protection protection = {},
            Bytes text = {});
  // Takes over a connection from the server of another shard.
  void adopt(driver::Handover&& handover);
  // Sends the response to the current request. Has no effect if there is no such request.
  void reply(Buffer bytes);
  void reply_with_copy(Bytes bytes);
  void reply(Buffer head, driver::LogBytes slice, Buffer tail, bool compact_length);
  // Closes the connection without a response to the current request. If an earlier response is still being sent, it is
  // completed first.
  void refuse(const std::string& reason);
  void resume();
  // Closes immediately. A response that is being sent is cut off.
  void close(CloseReason reason, const std::string& detail = {});
  void close_at_limit(Limit limit, CloseReason reason);
  // Closes as soon as the current request is answered and its response is sent.
  void stop();

  const core::ConnectionId& id() const { return id_; }
  ring::Fd fd() const { return fd_; }
  const core::ClientAddress& address() const { return address_; }
  std::string_view listener() const { return listener_; }
  bool is_open() const { return state_ == State::open; }
  bool adopted() const { return adopted_; }
  bool awaiting_reply() const { return awaiting_reply_; }

  // The server uses these fields to find idle connections.
  std::int64_t active_ns = 0;
  std::list<Connection*>::iterator idle_entry;

 private:
  enum class State : std::uint8_t { free, open, closing };

  // True while the next request must wait: a request has no response yet, a response is being sent, the next request is
  // postponed to the next loop iteration, or the connection is about to move to another shard.
  bool must_wait() const { return awaiting_reply_ || send_.in_flight || postponed_ || new_shard_; }
  void on_recv(const ring::Completion& completion);
  void on_send(const ring::Completion& completion);
  void on_closed();
  void on_cancel(const ring::Completion& completion, const ring::Operation& target);
  void handle_received(Bytes bytes);
  Bytes handle_without_copy(Bytes bytes, MonoTime now);
  bool has_room_for(std::size_t more);
  void store(Bytes bytes, MonoTime now);
  void handle_stored();
  // Returns false if the request was not handled, because the connection belongs to another shard or the request is
  // postponed.
  bool handle_frame(const Input::WaitingFrame& frame, bool reported);
  const std::string& client_error() const;
  bool handle_login(Bytes request);
  void report_arrival(const Input::WaitingFrame& frame);
  core::Request make_request(const RequestHeader& header, const Input::WaitingFrame& frame) const;
  void close_bad_header(HeaderError error, const RequestHeader& header);
  void close_bad_size(const Frame& frame, Bytes start);
  void close_on_result(std::int32_t result);
  void begin_send();
  void send_rest();
  void response_sent();
  void receive_encrypted(Bytes bytes);
  void update_recv();
  void move_to_other_shard();
  void close_when_unused();
  void free_slot();

  ConnectionHost& host_;
  core::ConnectionId id_;
  State state_ = State::free;
  bool awaiting_reply_ = false;
  std::int16_t api_key_ = 0;                   // of the current request
  std::optional<std::int16_t> forwarded_key_;  // of the request inside it, if it is an Envelope
  // When the last byte of the current request arrived. nullopt: the request belongs to a login, and the metrics do not
  // count it.
  std::optional<MonoTime> arrival_;
  bool postponed_ = false;                  // the next request waits for the next loop iteration
  bool adopted_ = false;                    // came from the server of another shard
  std::optional<std::uint16_t> new_shard_;  // the shard to which the connection moves when no operation is running
  std::optional<CloseReason> close_when_done_;
  std::string close_detail_;  // for the log
  ring::Fd fd_ = -1;
  std::string_view listener_;
  core::ClientAddress address_;
  core::WindowScale window_scale_ = core::no_window_scale;
  Input input_;
  Output output_;
  bool responding_ = false;                 // output_ contains a response that is not completely sent
  std::unique_ptr<Encryption> encryption_;  // null: the connection is not encrypted
  std::unique_ptr<ClientSession> session_;  // null: the listener has no SASL
  ring::Operation recv_;
  ring::Operation recv_cancel_;
  ring::Operation send_;
  ring::Operation send_cancel_;
  ring::Operation close_;
};

}  // namespace hayward::net
