// See admin.h. Encodes a request, and decodes its response.
#pragma once

#include <utility>

#include "tests/sim/cluster/work/admin.h"

namespace hayward::sim {

inline constexpr std::int32_t admin_timeout_ms = 2000;

// The error of the whole response, or else that of its first item.
template <class Response>
ErrorCode first_error(const Response& response) {
  const auto of_first = [](const auto& items) { return items.empty() ? ErrorCode::none : first_error(items[0]); };
  if constexpr (requires { response.error_code; }) return response.error_code;
  else if constexpr (requires { response.results; }) return of_first(response.results);
  else if constexpr (requires { response.responses; }) return of_first(response.responses);
  else if constexpr (requires { response.topics; }) return of_first(response.topics);
  else if constexpr (requires { response.entries; }) return of_first(response.entries);
  else if constexpr (requires { response.filter_results; }) return of_first(response.filter_results);
  else return ErrorCode::none;
}

template <class Response, class Request>
void Admin::call(const Request& request, std::function<void(const Response&)> handle) {
  auto version = static_cast<std::int16_t>(Request::max_version - prng_.below(Request::max_version + 1));
  if (version < Request::min_version || !representable(request, version)) version = Request::max_version;
  Buffer body(encoded_size(request, version));
  Writer writer(body);
  encode(writer, request, version);
  send(Request::api_key, version, std::move(body), [this, version, handle = std::move(handle)](Bytes bytes) {
    Reader reader(bytes);
    Response response;
    if (!decode(reader, version, arena_, response) || reader.remaining() != 0) return false;
    answered(first_error(response));
    if (handle) handle(response);
    return true;
  });
}

}  // namespace hayward::sim
