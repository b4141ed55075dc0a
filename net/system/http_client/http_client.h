// Sends one HTTP request and waits for its response. A controller reads only few things from web servers: keys and
// tokens of an identity provider, and secrets of Kubernetes. libcurl does the work. Owner: start-up code, or a thread
// that may block. A shard may only read files.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "net/system/http_client/http_access.h"

namespace hayward::net {

struct HttpRequest {
  std::string url;                   // http, https or file
  std::vector<std::string> headers;  // "Name: value"
  std::optional<std::string> body;   // a form, which makes the request a POST; nullopt: GET
  HttpAccess access;
  // As in Java, a redirect must keep the scheme. Another host or port does not get the header Authorization.
  bool follow_redirects = false;
  std::chrono::milliseconds connect_timeout{10'000};
  std::chrono::milliseconds timeout{10'000};  // for the whole request, from the DNS lookup to the last byte
  std::size_t max_response_bytes = 8 << 20;
  // When this becomes true, the request ends with an error within about one second. May be null.
  const std::atomic<bool>* cancelled = nullptr;
};

struct HttpResponse {
  long status = 0;  // 0 for files
  std::string body;
  std::string redirect;  // the URL to which the server redirects; "": none
};

// Why there is no response.
struct HttpError {
  std::string text;           // never contains a header or the body of the request
  bool is_temporary = false;  // the same request may succeed later
};

std::expected<HttpResponse, HttpError> send_http_request(const HttpRequest& request);

}  // namespace hayward::net
