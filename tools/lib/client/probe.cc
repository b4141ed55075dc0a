#include "tools/lib/client/probe.h"

#include <utility>

#include "schemas/messages/request_header.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/runtime/codec.h"
#include "schemas/runtime/ids.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"
#include "tools/server/security/channel.h"

namespace hayward::tools {

// Returns whether the listener answers in TLS. This check needs neither a certificate nor a trust store.
bool uses_tls(const std::string& address, int timeout_ms) {
  const auto context = net::tls::TlsContext::make({}, {.role = net::tls::Role::client, .verify_host_name = false});
  if (!context) return false;
  auto channel = Channel::connect(address, timeout_ms, *context);
  return channel && channel->is_answered_in_tls();
}

// Asks for a SASL mechanism that does not exist. The error in the response shows whether the listener needs a login.
std::optional<Login> probe_login_needed(const std::string& address, int timeout_ms,
                                        std::shared_ptr<const net::tls::TlsContext> tls) {
  constexpr std::int16_t version = 1, header_version = 1;
  auto channel = Channel::connect(address, timeout_ms, std::move(tls));
  if (!channel) return std::nullopt;
  messages::RequestHeader header;
  header.request_api_key = messages::SaslHandshakeRequest::api_key;
  header.request_api_version = version;
  header.client_id = "hayward";
  messages::SaslHandshakeRequest request;
  request.mechanism = "?";
  Buffer frame(encoded_size(header, header_version) + encoded_size(request, version));
  Writer writer(frame);
  encode(writer, header, header_version);
  encode(writer, request, version);
  Buffer answer(10);  // size, correlation id, and error code
  if (!channel->send_frame(frame) || !channel->receive(answer)) return std::nullopt;
  const auto error = static_cast<ErrorCode>(Reader(Bytes(answer).subspan(8)).read_i16());
  if (error == ErrorCode::unsupported_sasl_mechanism) return Login::needed;
  return error == ErrorCode::illegal_sasl_state ? std::optional(Login::not_needed) : std::nullopt;
}

}  // namespace hayward::tools
