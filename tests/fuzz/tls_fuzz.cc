// Fuzzes a TLS connection after its handshake. Random bytes only fail the check of the first record, so the peer here
// has the keys: with TLS 1.3, it encrypts records of any type and content, such as parts of a KeyUpdate or alerts.
// Our side must pass on only the data that the peer has sent, and all of it while the peer behaves. The peer must get
// our responses unchanged, however they are split.
// links: hayward_net hayward_certificates
#include <fuzzer/FuzzedDataProvider.h>

#include <cstdint>
#include <map>
#include <string>

#include "net/inbound/encryption.h"
#include "schemas/runtime/assert.h"
#include "tests/certificates/certificates.h"
#include "tests/certificates/record_writer.h"

namespace {

using namespace hayward;
using namespace hayward::net;
using test::RecordWriter;
using tls::Role;
using State = tls::TlsStream::State;

std::map<std::string, std::string> secrets;  // of the latest handshake, by their names in the key log

std::shared_ptr<const tls::TlsContext> context_of(Role role, bool version_1_3) {
  static const test::Certificate authority = test::make_authority();
  static const test::Certificate node = test::make_certificate({}, &authority);
  static std::map<std::pair<Role, bool>, std::shared_ptr<const tls::TlsContext>> contexts;
  auto& context = contexts[{role, version_1_3}];
  if (context != nullptr) return context;
  tls::ContextOptions options{.role = role, .protocols = {version_1_3 ? "TLSv1.3" : "TLSv1.2"}};
  if (version_1_3) options.cipher_suites = {"TLS_AES_128_GCM_SHA256"};
  context = tls::TlsContext::make(test::make_identity(node, {&authority}), options).value();
  SSL_CTX_set_keylog_callback(context->handle(), [](const SSL*, const char* text) {
    const std::string line = text;
    secrets[line.substr(0, line.find(' '))] = line.substr(line.rfind(' ') + 1);
  });
  return context;
}

std::string take_output(tls::TlsStream& stream) {
  std::string output(as_text(stream.output()));
  stream.clear_output();
  return output;
}

class Conversation {
 public:
  Conversation(Role role, bool version_1_3, std::size_t piece)
      : peer_(context_of(role == Role::server ? Role::client : Role::server, version_1_3), "localhost"), piece_(piece) {
    auto own = std::make_unique<tls::TlsStream>(context_of(role, version_1_3), "localhost");
    (role == Role::client ? *own : peer_).begin();
    for (int round = 0; round < 4 && own->state() != State::open; ++round) {
      peer_.receive(as_bytes(take_output(*own)), at_peer_);
      own->receive(as_bytes(take_output(peer_)), received_);
    }
    peer_.receive(as_bytes(take_output(*own)), at_peer_);
    HAYWARD_ASSERT(own->state() == State::open && peer_.state() == State::open, "the handshake succeeds");
    own_.emplace(std::move(own), security_);
    if (version_1_3)
      writer_.emplace(secrets.at(role == Role::server ? "CLIENT_TRAFFIC_SECRET_0" : "SERVER_TRAFFIC_SECRET_0"));
  }

  void send_data(const std::string& data) {
    if (data.empty()) return;
    sent_ += data;
    if (writer_) return deliver(writer_->record(RecordWriter::application_data, data));
    peer_.encrypt(as_bytes(data));
    deliver(take_output(peer_));
  }

  void send_record(char type, const std::string& content) {
    behaves_ = false;
    if (!writer_ || type == 0) return deliver(content);  // zeros at the end are padding, so 0 is no type
    if (type == RecordWriter::application_data) sent_ += content;
    deliver(writer_->record(type, content));
  }

  void update_key(bool ours_too) {
    if (!writer_) return;
    behaves_ = behaves_ && ++key_updates_ < 32;  // OpenSSL may limit them
    deliver(writer_->record(RecordWriter::handshake, std::string{24, 0, 0, 1, static_cast<char>(ours_too)}));
    writer_->update_key();
  }

  void respond(std::size_t size) {
    Output output;
    output.set(Buffer(size, static_cast<std::byte>(size)));
    for (const iovec& part : output.parts()) responses_.append(static_cast<const char*>(part.iov_base), part.iov_len);
    for (auto parts = own_->next(output); !parts.empty(); parts = own_->next(output)) {
      const std::size_t taken = std::min(parts[0].iov_len, 64 * piece_);
      peer_.receive({static_cast<const std::byte*>(parts[0].iov_base), taken}, at_peer_);
      own_->sent(taken);
    }
    peer_.clear_output();
    HAYWARD_ASSERT(output.done() || !is_open(), "a response is sent, or the connection ends");
    HAYWARD_ASSERT(responses_.starts_with(as_text(at_peer_)), "the peer gets only our responses");
    HAYWARD_ASSERT(!behaves_ || at_peer_.size() == responses_.size(), "the peer gets all responses");
  }

  bool is_open() const { return own_->stream().state() == State::open; }

 private:
  void deliver(std::string_view bytes) {
    for (std::size_t at = 0; at < bytes.size(); at += piece_) {
      const bool was_open = is_open();
      const std::size_t before = received_.size();
      own_->receive(as_bytes(bytes.substr(at, piece_)), received_);
      HAYWARD_ASSERT(was_open || (!is_open() && received_.size() == before), "an ended connection stays silent");
    }
    HAYWARD_ASSERT(sent_.starts_with(as_text(received_)), "only the peer's data is passed on");
    HAYWARD_ASSERT(!behaves_ || (is_open() && received_.size() == sent_.size()), "all data is passed on");
    HAYWARD_ASSERT(!own_->has_failed() || !own_->stream().error().empty(), "a failure has a reason");
  }

  const ListenerSecurity security_{
      .name = "", .tls = {}, .sasl = {}, .user_name = [](const std::string& name) { return name; }};
  tls::TlsStream peer_;
  std::optional<Encryption> own_;
  std::optional<RecordWriter> writer_;  // replaces the peer's own encryption
  std::size_t piece_;
  std::string sent_, responses_;
  Buffer received_, at_peer_;
  int key_updates_ = 0;
  bool behaves_ = true;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  const auto mode = input.ConsumeIntegral<std::uint8_t>();
  Conversation conversation(mode & 1 ? Role::client : Role::server, (mode & 6) != 6, std::size_t{1} << (mode >> 4));
  for (int step = 0; step < 100 && input.remaining_bytes() > 0 && conversation.is_open(); ++step) {
    const auto choice = input.ConsumeIntegral<std::uint8_t>();
    switch (choice % 4) {
      case 0: conversation.send_data(input.ConsumeRandomLengthString(16384)); break;
      case 1:
        conversation.send_record(static_cast<char>(choice < 32 ? choice / 4 : 20 + choice / 4 % 5),
                                 input.ConsumeRandomLengthString(17000));
        break;
      case 2: conversation.update_key((choice & 4) != 0); break;
      default: conversation.respond(1 + input.ConsumeIntegralInRange<std::size_t>(0, choice < 240 ? 255 : 300'000));
    }
  }
  conversation.respond(1);
  return 0;
}
