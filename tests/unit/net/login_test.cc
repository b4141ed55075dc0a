// Many clients connect with TLS and log in with SASL at the same time. The server does all handshakes on one separate
// thread. With these tests, the sanitizers check how connections pass from thread to thread.
#include <atomic>
#include <filesystem>
#include <iterator>
#include <numeric>
#include <optional>
#include <thread>

#include "net/sasl/plain.h"
#include "net/tls/stream.h"
#include "schemas/messages/sasl_authenticate_request.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/runtime/reader.h"
#include "tests/certificates/certificates.h"
#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

using ContextPointer = std::shared_ptr<const tls::TlsContext>;

constexpr unsigned client_count = 60;

// A client whose calls block, so each client runs on its own thread.
class BlockingClient {
 public:
  // Without a context, the client does not use TLS.
  BlockingClient(std::uint16_t port, const ContextPointer& context)
      : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const timeval longest{.tv_sec = 60, .tv_usec = 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &longest, sizeof(longest));
    const sockaddr_in address = loopback(port);
    ended_ = ::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0;
    if (context != nullptr) stream_ = std::make_unique<tls::TlsStream>(context, "localhost");
  }
  ~BlockingClient() { ::close(fd_); }
  BlockingClient(const BlockingClient&) = delete;
  BlockingClient& operator=(const BlockingClient&) = delete;

  // Sends only a part of the first message.
  void begin() {
    if (stream_ == nullptr) return send_raw(Bytes(choice_of_plain()).first(10));
    stream_->begin();
    send_raw(stream_->output().first(50));
  }
  bool shake_hands() {
    if (stream_ == nullptr) return !ended_;
    stream_->begin();
    send_encrypted();
    while (stream_->state() == tls::TlsStream::State::handshake && receive()) {
    }
    return stream_->state() == tls::TlsStream::State::open;
  }
  // Returns the error code of the answer, or nullopt if the server has closed the connection without an answer. `next`
  // is a request that the client sends together with the password.
  std::optional<ErrorCode> log_in(std::string_view password, const Buffer& next = {}) {
    send(choice_of_plain());
    if (next_frame().empty()) return std::nullopt;
    const std::string token = std::string("\0alice\0", 7).append(password);
    Buffer body = size_prefix(static_cast<std::int32_t>(token.size()));
    append(body, token);
    Buffer requests = request_frame(messages::SaslAuthenticateRequest::api_key, 1, 2, as_text(body));
    append(requests, as_text(next));
    send(requests);
    const std::string answer = next_frame();
    if (answer.empty()) return std::nullopt;
    Reader reader(as_bytes(answer));
    reader.read_i32();  // the correlation id
    return ErrorCode{reader.read_i16()};
  }

  void send(Bytes text) {
    if (stream_ == nullptr) return send_raw(text);
    stream_->encrypt(text);
    send_encrypted();
  }
  // The payload of the next frame; empty if the server has closed the connection.
  std::string next_frame() {
    while (true) {
      if (text_.size() >= 4) {
        const auto size = static_cast<std::size_t>(Reader(text_).read_i32());
        if (text_.size() >= 4 + size) {
          const std::string frame(as_text(Bytes(text_).subspan(4, size)));
          text_.erase(text_.begin(), text_.begin() + 4 + static_cast<std::ptrdiff_t>(size));
          return frame;
        }
      }
      if (!receive()) return {};
    }
  }
  // Waits until the server closes the connection.
  bool ends() {
    while (receive()) {
    }
    return ended_;
  }

 private:
  static Buffer choice_of_plain() {
    return request_frame(messages::SaslHandshakeRequest::api_key, 1, 1, std::string_view("\0\5PLAIN", 7));
  }
  void send_raw(Bytes bytes) { (void)!::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL); }
  void send_encrypted() {
    send_raw(stream_->output());
    stream_->clear_output();
  }
  bool receive() {
    std::byte room[16384];
    const ssize_t got = ended_ ? 0 : ::recv(fd_, room, sizeof(room), 0);
    if (got <= 0) {
      ended_ = got == 0 || errno != EAGAIN;
      return false;
    }
    const Bytes received = Bytes(room).first(static_cast<std::size_t>(got));
    if (stream_ == nullptr) {
      text_.insert(text_.end(), received.begin(), received.end());
    } else {
      stream_->receive(received, text_);
      send_encrypted();
    }
    return true;
  }

  const int fd_;
  std::unique_ptr<tls::TlsStream> stream_;
  Buffer text_;
  bool ended_ = false;
};

class HandshakeTest : public NetTest {
 protected:
  void SetUp() override {
    open_files_ = count_open_files();
    NetTest::SetUp();
  }
  void TearDown() override {
    threads_.clear();
    NetTest::TearDown();
    server_.reset();
    // A thread of an earlier test may have closed its descriptors meanwhile.
    EXPECT_LE(count_open_files(), open_files_) << "the server must close every descriptor";
  }
  static std::ptrdiff_t count_open_files() {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
  }

  ContextPointer make_context(const test::Certificate& own, const tls::ContextOptions& options) {
    return tls::TlsContext::make(test::make_identity(own, {&authority_}), options).value();
  }
  // Each response is the name of the user and the body of the request.
  void start_secure(const ContextPointer& context, std::shared_ptr<const sasl::LoginRules> rules) {
    security_ = std::make_shared<ListenerSecurity>(
        ListenerSecurity{.name = "CONTROLLER",
                         .tls = context == nullptr ? nullptr : std::make_shared<tls::CurrentContext>(context),
                         .sasl = std::move(rules),
                         .user_name = [](const std::string& subject) { return subject; }});
    start({.handshake_thread = true});
    on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, to_buffer(r.user + ":" + r.body)); };
  }
  // Starts the clients. Each one is a thread that calls `client` with its number. The numbers begin at 0.
  void begin_clients(const std::function<void(unsigned number)>& client) {
    running_ = client_count;
    for (unsigned number = 0; number < client_count; ++number) {
      threads_.emplace_back([this, client, number] {
        client(number);
        --running_;
      });
    }
  }
  // Whether all clients have ended, and the server has closed the connection of each client.
  bool all_closed() const {
    const auto& closed = server_->stats().closed;
    return running_ == 0 && std::accumulate(closed.begin(), closed.end(), std::uint64_t{0}) == client_count;
  }

  const test::Certificate authority_ = test::make_authority();
  const test::Certificate node_ = test::make_certificate({}, &authority_);
  std::ptrdiff_t open_files_ = 0;
  std::atomic<unsigned> running_ = 0;
  std::vector<std::jthread> threads_;
};

TEST_F(HandshakeTest, TheCertificateOfAClientNamesTheUser) {
  const test::Certificate alice = test::make_certificate({.subject = {{"O", "lab"}, {"CN", "alice"}}}, &authority_);
  const test::Certificate other_authority = test::make_authority("another authority");
  const test::Certificate mallory = test::make_certificate({}, &other_authority);
  const tls::ContextOptions options{.role = tls::Role::client};
  const std::vector<ContextPointer> contexts{make_context(alice, options), make_context(mallory, options),
                                             make_context({}, options)};
  start_secure(make_context(node_, {.client_certificate = tls::ClientCertificate::required}), nullptr);
  begin_clients([this, contexts](unsigned number) {
    BlockingClient client(listen_port_, contexts[number % 3]);
    ASSERT_TRUE(client.shake_hands()) << "with TLS 1.3, a client learns only later that it is refused";
    client.send(request_frame(18, 4, 1, "hello", /*flexible=*/true));
    EXPECT_EQ(client.next_frame(), number % 3 == 0 ? "CN=alice,O=lab:hello" : "");
  });
  EXPECT_TRUE(until([this] { return all_closed(); }));
  EXPECT_EQ(closed_for(CloseReason::tls_error), client_count / 3 * 2);
}

// The parameter says whether the clients use TLS.
class SaslTest : public HandshakeTest, public testing::WithParamInterface<bool> {
 protected:
  void start_logins(std::int64_t failure_delay_ms) {
    const std::map<std::string, std::string, std::less<>> passwords{{"alice", "secret"}};
    auto rules = std::make_shared<sasl::LoginRules>();
    rules->offers = {{std::make_shared<sasl::PlainServer>(passwords), 0}};
    rules->failure_delay_ms = failure_delay_ms;
    if (GetParam()) client_context_ = make_context({}, {.role = tls::Role::client});
    start_secure(GetParam() ? make_context(node_, {}) : nullptr, std::move(rules));
  }

  ContextPointer client_context_;
};

TEST_P(SaslTest, ManyClientsLogInAtOnce) {
  start_logins(/*failure_delay_ms=*/20);
  begin_clients([this](unsigned number) {
    BlockingClient client(listen_port_, client_context_);
    const std::string text = std::to_string(number);
    switch (number % 4) {
      case 0:
        ASSERT_TRUE(client.shake_hands());
        EXPECT_EQ(client.log_in("secret", request_frame(18, 4, 3, text, true)), ErrorCode::none);
        EXPECT_EQ(client.next_frame(), "alice:" + text);
        client.send(request_frame(18, 4, 4, "again " + text, true));
        EXPECT_EQ(client.next_frame(), "alice:again " + text);
        break;
      case 1:
        ASSERT_TRUE(client.shake_hands());
        EXPECT_EQ(client.log_in("wrong"), ErrorCode::sasl_authentication_failed);
        EXPECT_TRUE(client.ends());
        break;
      case 2: client.begin(); break;  // sends a part of the first message, and disconnects
      default: break;                 // a health check, which sends nothing
    }
  });
  EXPECT_TRUE(until([this] { return all_closed(); }));
  const unsigned each = client_count / 4;
  EXPECT_EQ(closed_for(CloseReason::peer_closed), 2 * each);
  EXPECT_EQ(closed_for(CloseReason::tls_error), GetParam() ? each : 0);
  EXPECT_EQ(closed_for(CloseReason::login_failed), GetParam() ? each : 2 * each);
}

TEST_P(SaslTest, TheServerStopsWhileClientsLogIn) {
  start_logins(/*failure_delay_ms=*/60'000);
  begin_clients([this](unsigned number) {
    BlockingClient client(listen_port_, client_context_);
    switch (number % 5) {
      case 0: break;
      case 1: client.begin(); break;
      case 2: client.shake_hands(); break;
      case 3:
        if (client.shake_hands()) {
          EXPECT_EQ(client.log_in("wrong"), std::nullopt) << "the answer waits for the delay";
        }
        break;
      default:  // logs in again and again until the server stops
        for (bool served = true; served;) {
          BlockingClient next(listen_port_, client_context_);
          served = next.shake_hands() && next.log_in("secret", request_frame(18, 4, 3, "", true)) == ErrorCode::none &&
                   !next.next_frame().empty();
        }
    }
    EXPECT_TRUE(client.ends());
  });
  EXPECT_TRUE(until([this] { return requests_.size() > 100; }));
  server_->stop([this] { stopped_ = true; });
  EXPECT_TRUE(until([this] { return stopped_; }));
}

INSTANTIATE_TEST_SUITE_P(Tls, SaslTest, testing::Bool());

}  // namespace
}  // namespace hayward::net
