// See connection.h.
#include "tools/commands/load/connection.h"

#include <utility>

#include "net/wire/frame.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/writer.h"
#include "tools/commands/load/frame.h"
#include "tools/lib/client/login_gate.h"

namespace hayward::tools {
namespace {

constexpr std::int64_t reconnect_ns = 100'000'000;
constexpr std::size_t correlation_at = 8;  // the correlation id comes after the size, the API key and the version
constexpr std::size_t correlation_bytes = 4;

}  // namespace

LoadConnection::LoadConnection(ring::Port& port, net::Background& background, std::size_t slot,
                               const LoadTarget& target, net::ReceiveBuffers buffers)
    : port_(port),
      background_(background),
      slot_(slot),
      target_(target),
      socket_(port, unused_metrics_,
              {.opened = [this] { log_in(); },
               .received = [this](Bytes text) { return receive(text); },
               .failed = [this](int) { fail(); },
               .closed = [this] { dial_later(); }},
              buffers) {
  retry_.owner = this;
  retry_.handler = [](ring::Operation& o, const ring::Completion&) { static_cast<LoadConnection*>(o.owner)->dial(); };
}

void LoadConnection::open() {
  stay_closed_ = false;
  if (closed() && !retry_.in_flight) dial();
}

void LoadConnection::close() {
  stay_closed_ = true;
  user_ = nullptr;
  fail();
}

void LoadConnection::dial() {
  if (stay_closed_) return;
  if (port_.now_ns() < next_login_ns_) return dial_later();
  auto tls = target_.tls != nullptr ? std::make_unique<net::tls::TlsStream>(target_.tls, target_.host) : nullptr;
  if (!socket_.open(target_.address, std::move(tls))) dial_later();
}

void LoadConnection::dial_later() {
  if (!stay_closed_) port_.timeout(retry_, port_.now_ns() + reconnect_ns);
}

void LoadConnection::log_in() {
  if (target_.login == nullptr) return login_ended("");
  const auto send_step = [this](std::int16_t key, std::int16_t version, Bytes body) {
    busy_ = true;
    socket_.send(net::request_frame({key, version, 0}, load_client_id, body));
  };
  login_ = std::make_unique<net::sasl::ClientLogin>(
      target_.login, target_.host, background_,
      net::sasl::ClientLogin::Events{send_step, [this](const std::string& error) { login_ended(error); }});
  login_->begin();
}

void LoadConnection::login_ended(const std::string& error) {
  if (!error.empty()) {
    next_login_ns_ = port_.now_ns() + std::chrono::nanoseconds(pause_after_refusals(++refused_logins_)).count();
    return fail();
  }
  refused_logins_ = 0;
  is_open_ = true;
  if (user_ != nullptr) user_->on_ready(*this);
}

void LoadConnection::send(Bytes frame, std::int32_t correlation_id, Skimmer* skimmer) {
  HAYWARD_ASSERT(ready(), "one request at a time");
  busy_ = true;
  skimmer_ = skimmer;
  last_request_ns_ = port_.now_ns();
  Buffer request(frame.begin(), frame.end());
  Writer(MutableBytes(request).subspan(correlation_at, correlation_bytes)).write_i32(correlation_id);
  socket_.send(request);
}

void LoadConnection::send_aside(Bytes frame) {
  aside_ = true;
  send(frame, 0);
}

std::size_t LoadConnection::receive(Bytes text) {
  if (skimmer_ == nullptr) {
    if (net::next_frame(text, largest_load_response).status == net::FrameStatus::incomplete) return 0;
    deliver(text);
  } else if (const Skimmer::Status status = skimmer_->feed(text); status == Skimmer::Status::complete) {
    deliver(std::exchange(skimmer_, nullptr)->frame());
  } else if (status == Skimmer::Status::malformed) {
    fail();
  }
  return text.size();
}

void LoadConnection::deliver(Bytes response) {
  // Only one request is in progress. A response without a request, or bytes behind the response, violate Kafka's
  // protocol.
  const net::Frame frame = net::next_frame(response, largest_load_response);
  if (!busy_ || frame.consumed != response.size() || frame.payload.size() < correlation_bytes) return fail();
  socket_.expect_pause();
  busy_ = false;
  if (!is_open_) return login_->receive(frame.payload.subspan(correlation_bytes));
  const bool aside = std::exchange(aside_, false);
  if (user_ == nullptr) return;
  if (aside) user_->on_ready(*this);
  else user_->on_response(*this, frame.payload);
}

void LoadConnection::fail() {
  socket_.close();
  is_open_ = busy_ = aside_ = false;
  skimmer_ = nullptr;
  login_.reset();  // a step of the login may still be running; its result is then ignored
  if (user_ != nullptr) user_->on_lost(*this);
}

}  // namespace hayward::tools
