// Envelope: a broker forwards the request of a client, with the client's principal and address. The Envelope response
// contains the response to the client's request, even if that response is an error. But in these cases, the Envelope
// response contains only an error code:
// - PRINCIPAL_DESERIALIZATION_FAILURE
// - INVALID_REQUEST: the client address is wrong, or brokers do not forward this API.
// - UNSUPPORTED_VERSION: the client's request cannot be decoded, or its version is not supported.
// - NOT_CONTROLLER: the client's request was refused with this error.
// - Any other error of the client's request, if no response to it can list that error (refuse_without_response()).
#include "engine/core/node/requests/envelope.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/core/control/request/access.h"
#include "engine/core/node/requests/api_versions.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/default_principal_data.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/request_header.h"

namespace hayward::core {
namespace {

using namespace messages;

// The APIs that Kafka's brokers forward. Hayward does not support all of them.
constexpr std::int16_t forwardable[] = {19, 20, 30, 31, 33, 37, 38, 39, 40, 43, 44,
                                        45, 46, 49, 51, 55, 57, 64, 67, 80, 81, 94};
constexpr std::int16_t highest_kafka_key = 94;

bool is_forwardable(std::int16_t key) {
  return std::binary_search(std::begin(forwardable), std::end(forwardable), key);
}
// Whether `key` is outside the range of Kafka's API keys.
bool is_unknown(std::int16_t key) { return key < 0 || key > highest_kafka_key; }

bool is_served_in_envelope(const NodeState& node, const RequestHeader& header) {
  if (is_served(header.request_api_key, header.request_api_version)) return true;
  const ServedApi* api = find_served(header.request_api_key);
  return api != nullptr && header.request_api_version <= api->max_version &&
         header.request_api_version >=
             lowest_forwarded_version(*api, node.image.features().level(metadata_version_feature));
}

std::optional<Principal> read_principal(const std::optional<Bytes>& bytes, Arena& arena) {
  if (!bytes) return std::nullopt;
  Reader reader(*bytes);
  const std::int16_t version = reader.read_i16();
  DefaultPrincipalData data;
  if (!reader.ok() || !decode(reader, version, arena, data)) return std::nullopt;
  return Principal{std::string(data.type), std::string(data.name), data.token_authenticated};
}

std::optional<ClientAddress> read_address(Bytes bytes) {
  if (bytes.size() != 4 && bytes.size() != 16) return std::nullopt;
  ClientAddress address;
  address.length = static_cast<std::uint8_t>(bytes.size());
  std::transform(bytes.begin(), bytes.end(), address.bytes.begin(),
                 [](std::byte b) { return std::to_integer<std::uint8_t>(b); });
  return address;
}

// The first two fields of a request header are the API key and the API version. They decide whether the header has
// version 1 or 2.
bool read_header(Reader& reader, Bytes bytes, Arena& arena, RequestHeader& header) {
  Reader head(bytes);
  const std::int16_t key = head.read_i16();
  const std::int16_t version = head.read_i16();
  if (!head.ok() || is_unknown(key)) return false;
  const ApiInfo* api = find_api(key);
  return decode(reader, api == nullptr ? 1 : api->request_header_version(version), arena, header);
}

Outcome wrap(const HandlerCall& outer, ErrorCode error, std::optional<Bytes> inner, WaitFor wait) {
  EnvelopeResponse response;
  response.error_code = error;
  response.response_data = inner;
  return outcome_with(outer, response, wait);
}

Outcome refuse_envelope(const HandlerCall& outer, ErrorCode error) {
  return wrap(outer, error, std::nullopt, WaitFor::nothing);
}

bool will_append(WaitFor wait) {
  return wait == WaitFor::busy_broker || wait == WaitFor::replay || wait == WaitFor::broker_removal;
}

// Unpacks the client's request, passes it to `handle(HandlerCall&) -> Outcome`, and wraps the response.
template <class Handle>
Outcome forward(HandlerCall& call, Handle&& handle) {
  EnvelopeRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  Arena& arena = call.node.arena;
  const std::optional<Principal> principal = read_principal(request.request_principal, arena);
  if (!principal) return refuse_envelope(call, ErrorCode::principal_deserialization_failure);
  const std::optional<ClientAddress> address = read_address(request.client_host_address);
  if (!address) return refuse_envelope(call, ErrorCode::invalid_request);
  RequestHeader header;
  Reader reader(request.request_data);
  if (!read_header(reader, request.request_data, arena, header))
    return refuse_envelope(call, ErrorCode::unsupported_version);
  if (!is_forwardable(header.request_api_key)) return refuse_envelope(call, ErrorCode::invalid_request);
  if (!is_served_in_envelope(call.node, header)) {
    return refuse_envelope(call, ErrorCode::unsupported_version);
  }
  RequestContext context = call.context;
  context.api_key = header.request_api_key;
  context.api_version = header.request_api_version;
  context.principal = *principal;
  context.forwarded = true;
  context.client_address = *address;
  context.client_id = header.client_id;
  const Decision access = access_of(context.api_key).check(call.node.authorizer, context, call.node.denied);
  HandlerCall inner{call.node, context, header.correlation_id, reader.rest(), call.now,
                    call.out,  access,  new_records(call.node)};
  const Forwarder forwarder = call.node.brokers.replica_work.forwarder_of(call.node, call.context);
  inner.broker_free_at = forwarder.free_at;
  const Offset log_end = call.node.raft.log.end();
  Outcome outcome = handle(inner);
  if (call.node.raft.log.end() != log_end || will_append(outcome.wait)) outcome.forwarder = forwarder;
  if (outcome.wait == WaitFor::next_part || outcome.wait == WaitFor::busy_broker) return outcome;
  if (outcome.malformed) return refuse_envelope(call, ErrorCode::unsupported_version);
  // As in Kafka, the errors count for the client's API.
  if (const ErrorCode error = outcome.not_controller ? ErrorCode::not_controller : outcome.unsent_error;
      error != ErrorCode::none) {
    Outcome refused = refuse_envelope(call, error);
    refused.errors = std::move(outcome.errors);
    return refused;
  }
  Outcome wrapped = wrap(call, ErrorCode::none, outcome.response, outcome.wait);
  wrapped.errors = std::move(outcome.errors);
  wrapped.refusal_errors = std::move(outcome.refusal_errors);
  wrapped.leaving_broker = outcome.leaving_broker;
  wrapped.forwarder = outcome.forwarder;
  if (outcome.wait == WaitFor::replay)
    wrapped.refusal = wrap(call, ErrorCode::none, outcome.refusal, outcome.wait).response;
  return wrapped;
}

// The parts of a long request inside an Envelope. Unpacking copies nothing of the request, so each part does it again.
class ForwardedParts final : public RequestParts {
 public:
  explicit ForwardedParts(std::unique_ptr<RequestParts> parts) : parts_(std::move(parts)) {}

  bool holds_image() const override { return parts_->holds_image(); }
  bool next(HandlerCall& call, Outcome& outcome) override {
    outcome = forward(call, [this](HandlerCall& inner) {
      Outcome result;
      if (!parts_->next(inner, result)) result.wait = WaitFor::next_part;
      return result;
    });
    return outcome.wait != WaitFor::next_part;
  }

 private:
  std::unique_ptr<RequestParts> parts_;
};

}  // namespace

std::optional<std::int16_t> forwarded_api_key(const Request& request) {
  if (request.api_key != EnvelopeRequest::api_key) return std::nullopt;
  Reader reader(request.body);
  const std::uint32_t size_plus_one = reader.read_uvarint();  // the client's request is the first field
  const std::int16_t key = reader.read_i16();
  if (!reader.ok() || size_plus_one <= sizeof key || !is_forwardable(key)) return std::nullopt;
  return key;
}

Outcome handle_envelope(HandlerCall& call) {
  Outcome outcome = forward(call, [](HandlerCall& inner) { return find_handler(inner.context.api_key)(inner); });
  if (outcome.parts) outcome.parts = std::make_unique<ForwardedParts>(std::move(outcome.parts));
  return outcome;
}

}  // namespace hayward::core
