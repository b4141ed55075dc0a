#include "net/outbound/peer_socket.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "engine/base/clear_buffer.h"
#include "schemas/runtime/assert.h"

namespace hayward::net {
namespace {

constexpr std::size_t receive_bytes = 65536;
// An odd size, so that a peer that sends pieces of a round size never fills the small buffer with the end of a piece.
constexpr std::size_t small_receive_bytes = 1021;

}  // namespace

PeerSocket::PeerSocket(ring::Port& port, metrics::PeerMetrics& metrics, Events events, ReceiveBuffers buffers)
    : port_(port), metrics_(metrics), events_(std::move(events)), buffers_(buffers) {
  const auto handle = [this](ring::Operation& operation, ring::Operation::Handler handler) {
    operation.owner = this;
    operation.handler = handler;
  };
  handle(connect_, [](ring::Operation& self, const ring::Completion& c) {
    static_cast<PeerSocket*>(self.owner)->on_connected(c);
  });
  handle(send_,
         [](ring::Operation& self, const ring::Completion& c) { static_cast<PeerSocket*>(self.owner)->on_sent(c); });
  handle(recv_, [](ring::Operation& self, const ring::Completion& c) {
    static_cast<PeerSocket*>(self.owner)->on_received(c);
  });
  handle(close_, [](ring::Operation& self, const ring::Completion&) {
    static_cast<PeerSocket*>(self.owner)->close_when_unused();
  });
  for (ring::Operation& cancel : cancels_) {
    handle(cancel, [](ring::Operation& self, const ring::Completion& c) {
      static_cast<PeerSocket*>(self.owner)->on_cancelled(c);
    });
  }
}

bool PeerSocket::open(const ResolvedAddress& address, std::unique_ptr<tls::TlsStream> tls) {
  HAYWARD_ASSERT(state_ == State::closed, "the previous connection must have ended");
  has_connected_ = false;
  const ring::Fd fd = port_.make_socket(address.storage.ss_family);
  if (fd < 0) return false;
  fd_ = fd;
  if (buffers_.kernel_bytes > 0) port_.set_receive_buffer(fd_, buffers_.kernel_bytes);
  address_ = address;
  tls_ = std::move(tls);
  state_ = State::connecting;
  port_.connect(connect_, fd_, reinterpret_cast<const sockaddr*>(&address_.storage), address_.length);
  return true;
}

void PeerSocket::on_connected(const ring::Completion& completion) {
  if (state_ != State::connecting) return close_when_unused();
  if (completion.result < 0) return fail(completion.result);
  has_connected_ = true;
  ++metrics_.opened;
  if (tls_ != nullptr) {
    state_ = State::handshake;
    tls_->begin();
    send_queued();
  } else {
    state_ = State::open;
    events_.opened();
  }
  if (state_ != State::closing) receive();
}

std::string PeerSocket::tls_error() const {
  return tls_ != nullptr && tls_->state() == tls::TlsStream::State::failed ? tls_->error() : "";
}

// --- sending

void PeerSocket::send(Bytes text) {
  HAYWARD_ASSERT(state_ == State::open, "only an open connection sends");
  if (tls_ != nullptr) tls_->encrypt(text);
  else queued_.insert(queued_.end(), text.begin(), text.end());
  send_queued();
}

// Sends all queued bytes. With TLS, these include messages of the protocol itself, for example alerts.
void PeerSocket::send_queued() {
  if (send_.in_flight) return;  // on_sent() sends the queued bytes afterwards
  sending_.clear();
  sent_ = 0;
  if (tls_ != nullptr) {
    const Bytes encrypted = tls_->output();
    sending_.assign(encrypted.begin(), encrypted.end());
    tls_->clear_output();
  } else {
    sending_.swap(queued_);
  }
  if (!sending_.empty()) send_rest();
}

void PeerSocket::send_rest() {
  part_ = {sending_.data() + sent_, sending_.size() - sent_};
  port_.send(send_, fd_, std::span<const iovec>(&part_, 1));
}

void PeerSocket::on_sent(const ring::Completion& completion) {
  if (state_ == State::closing) return close_when_unused();
  if (completion.result <= 0) return fail(completion.result);
  sent_ += static_cast<std::size_t>(completion.result);
  metrics_.bytes_out += static_cast<std::uint64_t>(completion.result);
  sent_ < sending_.size() ? send_rest() : send_queued();
}

// --- receiving

void PeerSocket::receive() {
  if (buffers_.of_port) return port_.recv_multishot(recv_, fd_);
  if (std::exchange(needs_bulk_buffer_, false)) return buffers_.bulk->borrow(*this);
  receiving_.resize(buffers_.bulk != nullptr ? small_receive_bytes : receive_bytes);
  port_.recv(recv_, fd_, receiving_);
}

void PeerSocket::on_buffer(MutableBytes buffer) {
  borrowed_ = buffer;
  port_.recv(recv_, fd_, buffer);
}

// A receive is always running, so this node notices the end of a connection even when it expects no response.
void PeerSocket::on_received(const ring::Completion& completion) {
  const MutableBytes borrowed = std::exchange(borrowed_, {});
  if (completion.result > 0 && state_ != State::closing) {
    const Bytes buffer = buffers_.of_port ? completion.buffer : borrowed.empty() ? MutableBytes(receiving_) : borrowed;
    const Bytes bytes = buffer.first(static_cast<std::size_t>(completion.result));
    // A socket that waits for its peer must not keep a large buffer from the others. So it borrows one only for a
    // single receive, and only if a response has filled its small buffer.
    needs_bulk_buffer_ =
        buffers_.bulk != nullptr && state_ == State::open && borrowed.empty() && bytes.size() == buffer.size();
    take(bytes);
  }
  if (buffers_.of_port && completion.result > 0) port_.release_buffer(completion.buffer_id);
  if (!borrowed.empty()) buffers_.bulk->give_back(borrowed);
  if (state_ == State::closing) return close_when_unused();
  const bool lacks_buffer = buffers_.of_port && completion.result == -ENOBUFS;
  if (completion.result <= 0 && !lacks_buffer) return fail(completion.result);
  if (!completion.more) receive();
}

// Without TLS, only the bytes that the owner cannot handle yet are copied.
void PeerSocket::take(Bytes bytes) {
  metrics_.bytes_in += bytes.size();
  if (tls_ == nullptr && received_.empty()) {
    const Bytes rest = bytes.subspan(events_.received(bytes));
    return received_.assign(rest.begin(), rest.end());
  }
  if (buffers_.bulk != nullptr) received_.reserve(bytes.size());
  if (tls_ == nullptr) received_.insert(received_.end(), bytes.begin(), bytes.end());
  else if (!decrypt(bytes)) return fail(0);
  const std::size_t handled = state_ == State::open && !received_.empty() ? events_.received(received_) : 0;
  received_.erase(received_.begin(), received_.begin() + static_cast<std::ptrdiff_t>(handled));
  if (buffers_.bulk != nullptr && received_.empty()) clear_buffer(received_, 0);
}

// Returns false if the connection cannot be used any more.
bool PeerSocket::decrypt(Bytes bytes) {
  const tls::TlsStream::State state = tls_->receive(bytes, received_);
  send_queued();  // after a failure, this sends a TLS alert, so that the peer can log the reason
  if (state == tls::TlsStream::State::failed || state == tls::TlsStream::State::closed) return false;
  if (state_ == State::handshake && state == tls::TlsStream::State::open) {
    state_ = State::open;
    events_.opened();
  }
  return true;
}

// --- closing

void PeerSocket::fail(int error) {
  close();
  events_.failed(error);
}

void PeerSocket::close() {
  if (state_ == State::closed || state_ == State::closing) return;
  if (has_connected_) ++metrics_.closed;
  state_ = State::closing;
  if (buffers_.bulk != nullptr) buffers_.bulk->stop_waiting(*this);
  cancel_all();
  close_when_unused();
}

void PeerSocket::cancel_all() {
  std::size_t i = 0;
  for (ring::Operation* operation : {&connect_, &send_, &recv_}) {
    if (operation->in_flight && !cancels_[i].in_flight) port_.cancel(cancels_[i], *operation);
    ++i;
  }
}

// If a cancel has failed, it must be repeated. Otherwise, the operation that it should end could run forever.
void PeerSocket::on_cancelled(const ring::Completion& completion) {
  if (state_ == State::closing && completion.result < 0) cancel_all();
  close_when_unused();
}

void PeerSocket::close_when_unused() {
  if (state_ != State::closing || close_.in_flight) return;
  if (connect_.in_flight || send_.in_flight || recv_.in_flight) return;
  if (std::ranges::any_of(cancels_, &ring::Operation::in_flight)) return;
  if (fd_ >= 0) return port_.close(close_, std::exchange(fd_, -1));
  state_ = State::closed;
  needs_bulk_buffer_ = false;
  received_.clear();
  queued_.clear();
  tls_.reset();
  events_.closed();
}

}  // namespace hayward::net
