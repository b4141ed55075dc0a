// Encodes the requests of a load: size, header, body.
// Owner: `hayward load`. Has only pure functions.
#pragma once

#include <cstdint>

#include "net/wire/request_frame.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/writer.h"

namespace hayward::tools {

inline constexpr const char* load_client_id = "hayward-load";

// The correlation id is 0 here. LoadConnection::send() sets the real one.
template <class Request>
Buffer load_frame(const Request& request, std::int16_t version) {
  Buffer body(encoded_size(request, version));
  Writer writer(body);
  encode(writer, request, version);
  return net::request_frame({Request::api_key, version, 0}, load_client_id, body);
}

}  // namespace hayward::tools
