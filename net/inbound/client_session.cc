#include "net/inbound/client_session.h"

#include <algorithm>
#include <utility>

#include "engine/base/time.h"
#include "net/wire/limits.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/runtime/reader.h"

namespace hayward::net {
namespace {

constexpr std::int64_t longest_session_ms = INT64_MAX / 2'000'000;  // its end must fit into 64 bits as nanoseconds

}  // namespace

ClientSession::ClientSession(std::shared_ptr<const sasl::LoginRules> rules, sasl::Session session, std::int64_t now_ns)
    : rules_(std::move(rules)) {
  begin(std::move(session), now_ns);
}

void ClientSession::begin(sasl::Session session, std::int64_t now_ns) {
  session_ = std::move(session);
  client_ = std::make_shared<const core::Client>(session_.client);
  ends_ns_.reset();
  if (session_.lifetime_ms) ends_ns_ = now_ns + ms_to_ns(std::min(*session_.lifetime_ms, longest_session_ms));
}

// A SaslHandshake request begins a new login if the lifetime of the session is limited, but at most once a second.
// Every other SaslHandshake request is handled like a normal request, as in Kafka: the controller answers with an
// error.
bool ClientSession::begins_login(Bytes request, std::int64_t now_ns) const {
  return Reader(request).read_i16() == messages::SaslHandshakeRequest::api_key && ends_ns_ && now_ns >= next_login_ns_;
}

ClientSession::Verdict ClientSession::check(Bytes request, std::int64_t now_ns, std::int64_t wall_ms) {
  if (session_.recheck) {
    const sasl::Standing standing = session_.recheck();
    if (standing == sasl::Standing::withdrawn) {
      return {.refusal =
                  "the client has logged in before this node caught up, with a credential that differs from the "
                  "cluster's; it must log in again"};
    }
    if (standing == sasl::Standing::confirmed) session_.recheck = nullptr;
  }
  if (login_ == nullptr) {
    if (!begins_login(request, now_ns)) {
      if (!ends_ns_ || now_ns < *ends_ns_) return {};
      return {.refusal = "the session has ended, and the client has not logged in again"};
    }
    next_login_ns_ = now_ns + between_logins_ns;
    login_ = std::make_unique<sasl::ServerLogin>(rules_, &session_);
  }
  Verdict verdict{.is_login = true, .answer = login_->handle(request, wall_ms)};
  switch (login_->state()) {
    case sasl::ServerLogin::State::running: break;
    case sasl::ServerLogin::State::complete:
      begin(login_->session(), now_ns);
      login_.reset();
      break;
    case sasl::ServerLogin::State::refused:
    case sasl::ServerLogin::State::closed: verdict.refusal = login_->reason(); break;
  }
  return verdict;
}

}  // namespace hayward::net
