#include "net/tls/encrypted_bytes.h"

#include <algorithm>
#include <cstring>

#include "schemas/runtime/assert.h"

namespace hayward::net::tls {
namespace {

EncryptedBytes& bytes_of(BIO* bio) { return *static_cast<EncryptedBytes*>(BIO_get_data(bio)); }

int read(BIO* bio, char* to, int size) {
  BIO_clear_retry_flags(bio);
  Bytes& received = bytes_of(bio).received;
  if (received.empty()) {
    BIO_set_retry_read(bio);  // tells OpenSSL to read again when more bytes have arrived
    return -1;
  }
  const std::size_t count = std::min(received.size(), static_cast<std::size_t>(size));
  std::memcpy(to, received.data(), count);
  received = received.subspan(count);
  return static_cast<int>(count);
}

int write(BIO* bio, const char* from, int size) {
  BIO_clear_retry_flags(bio);
  Buffer& to_send = bytes_of(bio).to_send;
  const Bytes bytes = as_bytes({from, static_cast<std::size_t>(size)});
  to_send.insert(to_send.end(), bytes.begin(), bytes.end());
  return size;
}

// OpenSSL flushes the BIO after each message of the handshake, and expects the result 1.
long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

const BIO_METHOD* method() {
  static const BIO_METHOD* const made = [] {
    BIO_METHOD* result = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "bytes of a connection");
    HAYWARD_ASSERT(result != nullptr, "OpenSSL has memory");
    const bool complete = BIO_meth_set_read(result, read) == 1 && BIO_meth_set_write(result, write) == 1 &&
                          BIO_meth_set_ctrl(result, control) == 1;
    HAYWARD_ASSERT(complete, "OpenSSL accepts the functions of a BIO");
    return result;
  }();
  return made;
}

}  // namespace

BIO* EncryptedBytes::make_bio() {
  BIO* bio = BIO_new(method());
  HAYWARD_ASSERT(bio != nullptr, "OpenSSL has memory");
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

}  // namespace hayward::net::tls
