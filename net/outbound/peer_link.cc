// See peer_link.h. States: idle -> resolving -> connecting (with the TLS handshake) -> login (with SASL) ->
// asking_versions -> open -> closing -> idle.
#include "net/outbound/peer_link.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include "net/wire/frame.h"
#include "net/wire/request_frame.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/begin_quorum_epoch_response.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/end_quorum_epoch_response.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/messages/update_raft_voter_response.h"
#include "schemas/messages/vote_response.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"

namespace hayward::net {
namespace {

using messages::ApiVersionsRequest;
using messages::ApiVersionsResponse;

constexpr std::int16_t asked_version = 3;  // ApiVersions version 3 works with every controller since Kafka 2.4
constexpr std::int64_t name_patience_ns = ms_to_ns(250);  // after this time, the last addresses of a name are used
constexpr std::int64_t useless_patience_ns = ms_to_ns(1000);

bool same_place(const core::Endpoint& a, const core::Endpoint& b) { return a.host == b.host && a.port == b.port; }

auto is_address(const ResolvedAddress& wanted) {
  return [&wanted](const ResolvedAddress& other) {
    return wanted.length == other.length && std::memcmp(&wanted.storage, &other.storage, wanted.length) == 0;
  };
}

bool has_partition_error(const auto& topics) {
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions)
      if (partition.error_code != ErrorCode::none) return true;
  }
  return false;
}

template <class Response>
bool has_error(std::int16_t version, Bytes body, Arena& arena) {
  Response response;
  Reader reader(body);
  if (!decode(reader, version, arena, response) || response.error_code != ErrorCode::none) return true;
  if constexpr (requires { response.topics; }) return has_partition_error(response.topics);
  if constexpr (requires { response.responses; }) return has_partition_error(response.responses);
  return false;
}

template <class... Responses>
bool has_error_as_one_of(std::int16_t key, std::int16_t version, Bytes body, Arena& arena) {
  return ((key == Responses::api_key && has_error<Responses>(version, body, arena)) || ...);
}

// Finds errors in the responses of other controllers. A connection that brings nothing but errors may lead to the wrong
// process: to a node of another cluster, or to another node than the one that the name stands for.
// Returns whether the response is malformed, or has an error for the request or for a partition. Resets `arena`.
bool response_has_error(std::int16_t api_key, std::int16_t api_version, Bytes body, Arena& arena) {
  using namespace messages;
  arena.reset();
  return has_error_as_one_of<AddRaftVoterResponse, BeginQuorumEpochResponse, ControllerRegistrationResponse,
                             DescribeQuorumResponse, EndQuorumEpochResponse, FetchResponse, FetchSnapshotResponse,
                             UpdateRaftVoterResponse, VoteResponse>(api_key, api_version, body, arena);
}

}  // namespace

PeerLink::PeerLink(ring::Port& port, Resolver& resolver, const PeersConfig& config, Replied replied)
    : port_(port),
      resolver_(resolver),
      config_(config),
      replied_(std::move(replied)),
      timeout_(
          port, [](void* owner) { static_cast<PeerLink*>(owner)->on_timeout(); }, this),
      socket_(port, *config.metrics,
              {.opened = [this] { log_in(); },
               .received = [this](Bytes text) { return take_frames(text); },
               .failed =
                   [this](int error) {
                     if (state_ == State::open) was_closed_by_peer_ = error == 0;
                     connection_failed(error);
                   },
               .closed = [this] { on_closed(); }}) {}

void PeerLink::send(core::SendToPeer request) {
  HAYWARD_ASSERT(!request_, "the previous request must have ended");
  request_ = std::move(request);
  if (stopped_) return fail(false);
  deadline_ns_ = port_.now_ns() + ms_to_ns(config_.request_timeout_ms);
  timeout_.set(deadline_ns_);
  const bool must_log_in_again = port_.now_ns() >= session_ends_ns_;
  if (state_ == State::open && (must_log_in_again || must_move_ || !same_place(endpoint_, request_->endpoint))) close();
  if (state_ == State::idle) start_connecting();
  else if (state_ == State::open) send_request();
}

// --- connecting

void PeerLink::start_connecting() {
  state_ = State::resolving;
  if (!same_place(endpoint_, request_->endpoint)) addresses_ = {};
  is_useful_ = must_move_ = false;
  useless_since_ns_.reset();
  endpoint_ = request_->endpoint;
  versions_.clear();
  const std::uint64_t number = ++attempts_;
  resolver_.resolve(endpoint_.host, endpoint_.port, [this, number](const Addresses& addresses) {
    if (state_ != State::resolving || number != attempts_) return;
    const std::string error = resolver_.last_result(endpoint_.host, endpoint_.port).error;
    if (!error.empty()) report_name(error, !addresses.empty());
    if (addresses.empty()) return fail(false);
    connect(addresses);
  });
  if (state_ == State::resolving) timeout_.set_if_earlier(port_.now_ns() + name_patience_ns);
}

void PeerLink::on_timeout() {
  if (state_ != State::resolving) {
    is_useful_ = false;
    return connection_failed(0);
  }
  const bool has_time = port_.now_ns() < deadline_ns_;
  const Addresses last = has_time ? resolver_.last_result(endpoint_.host, endpoint_.port).addresses : Addresses{};
  if (has_time && last.empty()) return timeout_.set(deadline_ns_);
  report_name("the name server does not answer in time", has_time);
  has_time ? connect(last) : fail(false);
}

void PeerLink::report_name(const std::string& reason, bool has_addresses) {
  if (!config_.refused) return;
  config_.refused(endpoint_, "the look-up of its name", reason + (has_addresses ? "; trying its last addresses" : ""));
}

void PeerLink::connect(const Addresses& addresses) {
  state_ = State::connecting;
  timeout_.set(deadline_ns_);
  std::unique_ptr<tls::TlsStream> tls;
  if (config_.tls != nullptr) tls = std::make_unique<tls::TlsStream>(config_.tls->get(), endpoint_.host);
  if (!socket_.open(addresses_.choose(addresses), std::move(tls))) connection_failed(0);
}

// Called when the connection has failed or the request has timed out. Tells the caller of this link whether the peer is
// down, that is, whether no process listens on its port.
void PeerLink::connection_failed(int error) {
  const std::string tls_error = socket_.tls_error();
  if (!tls_error.empty() && config_.refused) config_.refused(endpoint_, "the TLS handshake", tls_error);
  if (state_ != State::connecting || socket_.has_connected()) return fail(false);
  fail(addresses_.not_connected(error == -ECONNREFUSED));
}

void PeerLink::log_in() {
  if (config_.sasl == nullptr) return ask_versions();
  state_ = State::login;
  login_ = std::make_unique<sasl::ClientLogin>(
      config_.sasl, endpoint_.host, *config_.background,
      sasl::ClientLogin::Events{
          .send = [this](std::int16_t key, std::int16_t version, Bytes body) { send_frame(key, version, body); },
          .ended = [this](const std::string& error) { login_ended(error); }});
  login_->begin();
}

void PeerLink::login_ended(const std::string& error) {
  if (!error.empty()) {
    if (config_.refused) config_.refused(endpoint_, "the SASL login", error);
    return fail(false);
  }
  // The peer closes the connection if a request comes after the end of the session. So after 80 % of the session's
  // lifetime, the next request opens a new connection, which begins a new session.
  const std::int64_t lifetime_ms = login_->lifetime_ms();
  const bool is_endless = lifetime_ms <= 0 || lifetime_ms > INT64_MAX / 2'000'000;
  session_ends_ns_ = is_endless ? INT64_MAX : port_.now_ns() + ms_to_ns(lifetime_ms) / 10 * 8;
  ask_versions();
}

void PeerLink::ask_versions() {
  state_ = State::asking_versions;
  ApiVersionsRequest request;
  request.client_software_name = "hayward";
  request.client_software_version = HAYWARD_VERSION;
  Buffer body(encoded_size(request, asked_version));
  Writer writer(body);
  encode(writer, request, asked_version);
  send_frame(ApiVersionsRequest::api_key, asked_version, body);
}

void PeerLink::take_versions(Bytes body) {
  Arena arena;
  ApiVersionsResponse response;
  Reader reader(body);
  if (!decode(reader, asked_version, arena, response) || response.error_code != ErrorCode::none) return fail(false);
  for (const auto& api : response.api_keys) versions_[api.api_key] = api.max_version;
  state_ = State::open;
  was_closed_by_peer_ = false;
  if (request_) send_request();
}

// --- requests and responses

void PeerLink::send_request() {
  const auto known = versions_.find(request_->api_key);
  const std::int16_t highest = known == versions_.end() ? std::int16_t{-1} : known->second;
  if (highest < request_->api_version) {
    const bool is_optional = request_->api_key == messages::HaywardBrokerAddressesRequest::api_key;
    if (highest < 0 && !is_optional) judge_response(true);  // for example, the peer is a broker
    return end_request({.peer = {}, .failed = true, .highest_version = highest, .body = {}});
  }
  send_frame(request_->api_key, request_->api_version, request_->body);
}

void PeerLink::send_frame(std::int16_t api_key, std::int16_t api_version, Bytes body) {
  ++config_.metrics->requests;
  socket_.send(request_frame({api_key, api_version, ++correlation_id_}, config_.client_id, body));
}

std::size_t PeerLink::take_frames(Bytes text) {
  std::size_t handled = 0;
  while (state_ == State::login || state_ == State::asking_versions || state_ == State::open) {
    const Frame frame = next_frame(text.subspan(handled), config_.largest_frame);
    if (frame.status == FrameStatus::bad_size) fail(false);
    if (frame.status != FrameStatus::complete) break;
    take_frame(frame.payload);
    handled += frame.consumed;
  }
  return handled;
}

void PeerLink::take_frame(Bytes frame) {
  ++config_.metrics->responses;
  Reader reader(frame);
  const bool is_expected = reader.read_i32() == correlation_id_ && (state_ != State::open || request_);
  if (!is_expected) return fail(false);
  if (state_ == State::login) return login_->receive(reader.rest());
  if (state_ == State::asking_versions) return take_versions(reader.rest());
  const messages::ApiInfo* api = messages::find_api(request_->api_key);
  if (api->response_header_version(request_->api_version) >= 1) skip_tagged_fields(reader);
  if (!reader.ok()) return fail(false);
  const Bytes body = reader.rest();
  judge_response(response_has_error(request_->api_key, request_->api_version, body, arena_));
  end_request({.peer = {}, .body = body});
}

// A bootstrap server is only asked who leads. If it is asked again, its last response has not helped, whatever it was.
void PeerLink::judge_response(bool has_error) {
  const bool is_bootstrap = request_->peer.value < 0;
  is_useful_ = !has_error && !is_bootstrap;
  if (is_useful_) return useless_since_ns_.reset();
  if (!useless_since_ns_) useless_since_ns_ = port_.now_ns();
  must_move_ = (is_bootstrap && addresses_.has_untried()) || port_.now_ns() - *useless_since_ns_ >= useless_patience_ns;
}

// `result` contains only how the request has ended. This function adds the fields that identify the request.
void PeerLink::end_request(core::PeerReply result) {
  timeout_.set(INT64_MAX);
  result.peer = request_->peer;
  result.api_key = request_->api_key;
  result.api_version = request_->api_version;
  result.token = request_->token;
  request_.reset();
  replied_(result);
}

// --- closing

void PeerLink::fail(bool refused) {
  const bool unresolved = state_ == State::resolving;
  timeout_.set(INT64_MAX);
  close();
  if (request_)
    end_request({.peer = {},
                 .failed = true,
                 .refused = refused,
                 .ended = was_closed_by_peer_,
                 .unresolved = unresolved,
                 .body = {}});
}

void PeerLink::close() {
  if (state_ == State::idle || state_ == State::closing) return;
  if (state_ != State::resolving && socket_.has_connected()) {
    addresses_.connected();
    if (!is_useful_) addresses_.give_up();
  }
  state_ = socket_.is_closed() ? State::idle : State::closing;
  socket_.close();
  login_.reset();  // if one of its steps is still running, the result is ignored
}

void PeerLink::on_closed() {
  state_ = State::idle;
  session_ends_ns_ = INT64_MAX;
  if (request_ && !stopped_) start_connecting();
}

void PeerLink::stop() {
  stopped_ = true;
  fail(false);
}

bool PeerLink::quiet() const { return state_ == State::idle && timeout_.quiet(); }

ResolvedAddress AddressChoice::choose(const Addresses& addresses) {
  std::erase_if(queue_, [&](const Entry& entry) { return std::ranges::none_of(addresses, is_address(entry.address)); });
  for (const ResolvedAddress& address : addresses) {
    if (std::ranges::any_of(queue_, is_address(address), &Entry::address)) continue;
    const auto has_failed = [](const Entry& entry) { return entry.was_given_up && !entry.in_use; };
    queue_.insert(std::ranges::find_if(queue_, has_failed), Entry{.address = address});
  }
  return queue_.front().address;
}

void AddressChoice::connected() {
  for (Entry& entry : queue_) entry.refuses = false;
  queue_.front().in_use = true;
}

void AddressChoice::give_up() {
  queue_.front().in_use = false;
  queue_.front().was_given_up = true;
  std::ranges::rotate(queue_, queue_.begin() + 1);
}

bool AddressChoice::not_connected(bool refused) {
  queue_.front().refuses = refused;
  const bool is_down = refused && (queue_.front().in_use || std::ranges::all_of(queue_, &Entry::refuses));
  give_up();
  return is_down;
}

bool AddressChoice::has_untried() const {
  return !std::ranges::all_of(queue_.begin() + 1, queue_.end(), &Entry::was_given_up);
}

}  // namespace hayward::net
