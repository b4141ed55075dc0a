// A TCP connection of a simulated client: sends and receives frames, each with its length in front. This is test code:
// it is simpler than the connections in net/, and shares no code with them.
// Owner: Connections.
#pragma once

#include <functional>
#include <memory>

#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {

class Wire {
 public:
  struct Events {
    std::function<void(Bytes frame)> received;
    std::function<void()> ended;  // the connection was refused, closed by the peer, or reset
  };
  // Begins to connect. With the receive buffer 0, the system chooses its size.
  Wire(SimPort& port, Host to, std::uint16_t tcp_port, Events events, int receive_buffer_bytes = 0);
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;

  void send(Bytes frame);
  // Sends only these bytes, without a length in front.
  void send_raw(Bytes bytes);
  // After close(), no callback is called any more.
  void close();
  // Whether all operations have ended, so that the object may be destroyed.
  bool gone() const { return fd_ < 0; }

 private:
  void on_connected(std::int32_t result);
  void on_received(std::int32_t result);
  void on_sent(std::int32_t result);
  void send_rest();
  void take_frames();
  void end();
  void finish();

  SimPort& port_;
  Events events_;
  Fd fd_;
  sockaddr_in address_;
  Buffer output_;  // not sent yet
  Buffer sending_;
  std::size_t sent_ = 0;
  iovec part_{};
  Buffer input_;
  static constexpr std::size_t room_bytes = 16384;
  const std::unique_ptr<std::byte[]> room_ = std::make_unique_for_overwrite<std::byte[]>(room_bytes);
  bool connected_ = false;
  bool ended_ = false;
  bool silent_ = false;  // the owner wants no more callbacks
  bool shut_ = false;
  Operation connect_, send_, recv_, cancel_, shutdown_, close_;
};

}  // namespace hayward::sim
