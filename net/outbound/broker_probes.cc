// See broker_probes.h.
#include "net/outbound/broker_probes.h"

#include <algorithm>
#include <utility>

#include "engine/host/ring/deadline_timer.h"
#include "net/outbound/peer_socket.h"
#include "net/tls/certificate_checks.h"
#include "net/tls/encrypted_bytes.h"
#include "net/wire/request_frame.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/reader.h"

namespace hayward::net {
namespace {

constexpr std::int32_t probe_correlation_id = 0x68617977;
constexpr std::size_t judged_bytes = 8;

bool has_tls(const core::Endpoint& listener) {
  constexpr std::int16_t ssl = 1, sasl_ssl = 3;
  return listener.security_protocol == ssl || listener.security_protocol == sasl_ssl;
}

// A proxy without a broker can answer with an error page or a TLS alert.
bool is_answer_of_broker(const core::Endpoint& listener, Bytes beginning) {
  constexpr std::byte tls_handshake_record{22};
  if (has_tls(listener)) return beginning[0] == tls_handshake_record;
  return Reader(beginning.subspan(sizeof(std::int32_t))).read_i32() == probe_correlation_id;
}

}  // namespace

// Carries one probe after the other.
class BrokerProbes::Attempt {
 public:
  explicit Attempt(BrokerProbes& owner)
      : owner_(owner),
        timeout_(
            owner.port_, [](void* self) { static_cast<Attempt*>(self)->on_timeout(); }, this),
        socket_(owner.port_, owner.unused_metrics_,
                {.opened = [this] { ask(); },
                 .received = [this](Bytes text) { return judge(text); },
                 .failed = [](int) {},
                 .closed = [this] { end(); }}) {}

  bool is_idle() const { return probe_.broker == no_node; }
  bool is_at(const core::ProbeBrokers::Probe& probe) const {
    return probe_.broker == probe.broker && probe_.listener == probe.listener;
  }

  // A look-up cannot be cancelled. So it has no timeout, or a silent name server would cost ever more threads.
  void begin(core::ProbeBrokers::Probe probe) {
    HAYWARD_ASSERT(is_idle(), "the previous probe has ended");
    probe_ = std::move(probe);
    owner_.resolver_.resolve(probe_.listener.host, probe_.listener.port, [this](const Addresses& addresses) {
      const bool connects =
          !addresses.empty() && !owner_.stopped_ && socket_.open(addresses[probe_.address % addresses.size()], nullptr);
      // A failure also ends through the timer, so that the next probe does not begin within this call.
      timeout_.set(owner_.port_.now_ns() + (connects ? owner_.round_ns_ * 3 / 4 : 0));
    });
  }
  void close() { socket_.close(); }

 private:
  void ask() {
    const RequestId id{messages::ApiVersionsRequest::api_key, 0, probe_correlation_id};
    socket_.send(has_tls(probe_.listener) ? owner_.tls_hello(probe_.listener.host)
                                          : request_frame(id, "hayward-probe", {}));
  }
  std::size_t judge(Bytes text) {
    if (text.size() < judged_bytes) return 0;
    if (is_answer_of_broker(probe_.listener, text)) owner_.answered_({probe_.broker});
    close();
    return text.size();
  }
  void on_timeout() { socket_.is_closed() ? end() : close(); }
  void end() {
    timeout_.set(INT64_MAX);
    probe_.broker = no_node;
    owner_.begin_attempts();
  }

  BrokerProbes& owner_;
  core::ProbeBrokers::Probe probe_{no_node, {}};
  ring::DeadlineTimer timeout_;
  PeerSocket socket_;
};

BrokerProbes::BrokerProbes(ring::Port& port, Resolver& resolver, std::size_t at_once, Answered answered)
    : port_(port), resolver_(resolver), at_once_(at_once), answered_(std::move(answered)) {}

BrokerProbes::~BrokerProbes() = default;

void BrokerProbes::probe(core::ProbeBrokers&& round) {
  round_ns_ = round.length_ns;
  round_ends_ns_ = port_.now_ns() + round.length_ns;
  waiting_.clear();
  for (core::ProbeBrokers::Probe& probe : round.probes) {
    const NodeId broker = probe.broker;
    waiting_.emplace(broker, std::move(probe));
  }
  begin_attempts();
}

BrokerProbes::Attempt* BrokerProbes::idle_attempt() {
  const auto idle = std::ranges::find_if(attempts_, &Attempt::is_idle);
  if (idle != attempts_.end()) return idle->get();
  return attempts_.size() < at_once_ ? attempts_.emplace_back(std::make_unique<Attempt>(*this)).get() : nullptr;
}

void BrokerProbes::begin_attempts() {
  if (stopped_ || port_.now_ns() >= round_ends_ns_) waiting_.clear();
  while (!waiting_.empty()) {
    Attempt* attempt = idle_attempt();
    if (attempt == nullptr) return;
    const auto next = waiting_.upper_bound(last_begun_);
    auto probe = std::move(waiting_.extract(next == waiting_.end() ? waiting_.begin() : next).mapped());
    last_begun_ = probe.broker;
    if (std::ranges::none_of(attempts_, [&](const auto& other) { return other->is_at(probe); }))
      attempt->begin(std::move(probe));
  }
}

// The handshake is never continued, so the hello needs none of the controller's keys and rules.
Buffer BrokerProbes::tls_hello(std::string host) {
  if (tls_ == nullptr) tls_.reset(SSL_CTX_new(TLS_client_method()));
  tls::EncryptedBytes bytes;
  if (const tls::SslPtr ssl(tls_ == nullptr ? nullptr : SSL_new(tls_.get())); ssl != nullptr) {
    BIO* bio = bytes.make_bio();
    SSL_set_bio(ssl.get(), bio, bio);
    // A proxy may choose the broker by this name. But Java refuses a hello with a name that is not plain.
    while (host.ends_with('.')) host.pop_back();
    const bool sends_name = host.contains('.') && !host.contains('_') && !tls::is_address(host);
    if (!sends_name || SSL_set_tlsext_host_name(ssl.get(), host.c_str()) == 1) SSL_connect(ssl.get());
  }
  tls::forget_errors();
  return std::move(bytes.to_send);
}

void BrokerProbes::stop() {
  stopped_ = true;
  for (const auto& attempt : attempts_) attempt->close();
}

}  // namespace hayward::net
