#include "net/inbound/encryption.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "engine/base/clear_buffer.h"
#include "net/tls/subject_name.h"
#include "net/wire/limits.h"

namespace hayward::net {
namespace {

constexpr std::size_t record_bytes = 16384;  // the largest TLS record

}  // namespace

Encryption::Encryption(std::unique_ptr<tls::TlsStream> stream, const ListenerSecurity& security)
    : security_(security), stream_(std::move(stream)) {
  if (stream_->state() == tls::TlsStream::State::open) identify_client();
}

tls::TlsStream::State Encryption::receive(Bytes encrypted, Buffer& text) {
  const bool in_handshake = stream_->state() == tls::TlsStream::State::handshake;
  const tls::TlsStream::State state = stream_->receive(encrypted, text);
  if (in_handshake && state == tls::TlsStream::State::open) identify_client();
  return state;
}

void Encryption::identify_client() {
  const tls::CertificatePtr certificate = stream_->peer_certificate();
  if (certificate == nullptr) return;
  std::expected<std::string, std::string> name = security_.user_name(tls::subject_name(certificate.get()));
  if (name) client_ = std::make_shared<const core::Client>(core::Client{.name = std::move(*name)});
  else client_error_ = name.error();
}

std::span<const iovec> Encryption::next(Output& response) {
  if (sent_ == sending_.size()) {
    clear_buffer(sending_);
    sent_ = 0;
    encrypt_next(response);
    stream_->swap_output(sending_);
    if (sending_.empty()) return {};
  }
  part_ = {sending_.data() + sent_, sending_.size() - sent_};
  return {&part_, 1};
}

// Joins the small parts of a response, so that they become one TLS record.
void Encryption::encrypt_next(Output& response) {
  std::array<std::byte, record_bytes> record;
  constexpr std::size_t overhead_bytes = 1024;  // of a few records
  std::size_t left = 0;
  for (const iovec& part : response.parts()) left += part.iov_len;
  if (left > record_bytes) stream_->reserve_output(std::min(left, tls_send_bytes) + overhead_bytes);
  for (std::size_t total = 0; total < tls_send_bytes && !response.done();) {
    const iovec first = response.parts().front();
    if (first.iov_len >= record_bytes) {  // a large part needs no joining
      if (!stream_->encrypt({static_cast<const std::byte*>(first.iov_base), record_bytes})) return;
      response.advance(record_bytes);
      total += record_bytes;
      continue;
    }
    std::size_t size = 0;
    for (const iovec& part : response.parts()) {
      const std::size_t taken = std::min(part.iov_len, record.size() - size);
      std::memcpy(record.data() + size, part.iov_base, taken);
      size += taken;
      if (size == record.size()) break;
    }
    if (!stream_->encrypt(Bytes(record).first(size))) return;
    response.advance(size);
    total += size;
  }
}

}  // namespace hayward::net
