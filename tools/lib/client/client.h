// A small blocking client for the listener of a controller. Commands such as `hayward quorum` use it.
// Owner: tools. Only one thread may use it.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/request_header.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/codec.h"
#include "schemas/runtime/reader.h"
#include "schemas/runtime/writer.h"
#include "tools/lib/client/client_security.h"
#include "tools/lib/client/peer.h"
#include "tools/server/security/channel.h"

namespace hayward::tools {

struct ClientError {
  std::string line;
  // The server runs, but TLS or the login has failed. Another attempt would most likely end in the same way. A
  // connection that is closed without a reason is no refusal, because a restart looks like that.
  bool is_refusal = false;
  bool is_unreachable = false;  // no connection was made
};

inline constexpr std::string_view usual_client_id = "hayward";

class Client {
 public:
  // `address` is host:port. Logs in if `security` has a login. The error is one line that says what was expected and
  // what was found.
  static std::expected<Client, ClientError> connect(const std::string& address, int timeout_ms,
                                                    const ClientSecurity& security);
  Client(Client&& other) noexcept
      : channel_(std::move(other.channel_)),
        address_(std::move(other.address_)),
        timeout_ms_(other.timeout_ms_),
        security_(std::move(other.security_)),
        correlation_id_(other.correlation_id_),
        is_accepted_(other.is_accepted_),
        peer_(std::move(other.peer_)) {}
  Client& operator=(Client&&) = delete;
  // After a failure, every call() returns the same error.
  bool usable() const { return failure_.line.empty(); }
  // Whether that failure is a refusal; see ClientError. Without a login, the first request finds out about TLS.
  bool is_refused() const { return failure_.is_refusal; }
  void set_timeout(int timeout_ms);
  // Writes the IP address and port of the controller to `out`. Returns the length of this address.
  socklen_t peer_address(sockaddr_storage& out) const { return channel_.peer_address(out); }
  std::vector<key_store::CertificateInfo> certificates() const { return channel_.certificates(); }

  // Asks the server what it is, once for each connection.
  std::expected<Peer, std::string> peer();
  // Sends this ApiVersions request, with the name of the tools in it. An unknown version can give an error.
  std::expected<messages::ApiVersionsResponse, std::string> api_versions(messages::ApiVersionsRequest request,
                                                                         std::int16_t version);

  // Sends `request` and waits for the response. The strings and arrays in the response are valid until the next call.
  // A request that the server does not know is not sent, and gives an error.
  template <class Response, class Request>
  std::expected<Response, std::string> call(const Request& request, std::int16_t version,
                                            std::string_view client_id = usual_client_id) {
    if (auto known = check_known(Request::api_key, version); !known) return std::unexpected(known.error());
    return send<Response>(request, version, client_id);
  }

 private:
  template <class Response, class Request>
  std::expected<Response, std::string> send(const Request& request, std::int16_t version,
                                            std::string_view client_id = usual_client_id) {
    const bool flexible = version >= Request::first_flexible_version;
    messages::RequestHeader header;
    header.request_api_key = Request::api_key;
    header.request_api_version = version;
    header.correlation_id = ++correlation_id_;
    header.client_id = client_id;
    const std::int16_t header_version = flexible ? 2 : 1;
    Buffer frame(encoded_size(header, header_version) + encoded_size(request, version));
    Writer writer(frame);
    encode(writer, header, header_version);
    encode(writer, request, version);
    if (auto exchanged = exchange(frame); !exchanged) return std::unexpected(exchanged.error());
    Reader reader(response_);
    const bool matches = reader.read_i32() == correlation_id_;
    constexpr std::int16_t api_versions = 18;  // the API key of ApiVersions; its response header has no tagged fields
    if (flexible && Request::api_key != api_versions) skip_tagged_fields(reader);
    arena_.reset();
    Response response;
    if (!matches || !decode(reader, version, arena_, response)) return std::unexpected(malformed_response());
    is_accepted_ = is_accepted_ || Request::api_key != api_versions;
    return response;
  }

  Client(Channel channel, std::string address, int timeout_ms, ClientSecurity security)
      : channel_(std::move(channel)),
        address_(std::move(address)),
        timeout_ms_(timeout_ms),
        security_(std::move(security)) {}
  std::expected<void, ClientError> log_in(const std::string& host);
  std::expected<void, ClientError> authenticate(net::sasl::Exchange& exchange, net::sasl::Step step);
  std::unexpected<ClientError> refused_login(const std::string& reason) const;
  std::expected<void, std::string> check_known(std::int16_t api_key, std::int16_t version);
  // Sends one frame and receives one frame into response_.
  std::expected<void, std::string> exchange(const Buffer& frame);
  // Why the first request got no response.
  ClientError no_response() const;
  std::string malformed_response() const;

  Channel channel_;
  std::string address_;
  int timeout_ms_;
  ClientSecurity security_;
  std::int32_t correlation_id_ = 0;
  bool is_accepted_ = false;  // a request other than ApiVersions, which needs no login, was answered
  std::optional<Peer> peer_;
  ClientError failure_;
  Buffer response_;
  Arena arena_;
};

// The errors of a Client speak of controllers.
std::string about_a_broker(std::string error);

}  // namespace hayward::tools
