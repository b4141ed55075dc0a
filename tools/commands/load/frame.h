// Encodes request frames: size, header (version 2), body. `hayward load` uses only flexible versions of requests.
// Owner: `hayward load`. Has only pure functions.
#pragma once

#include <cstdint>

#include "schemas/messages/request_header.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/writer.h"

namespace hayward::tools {

// The correlation id is 0 here. LoadConnection::send() sets the real one.
template <class Request>
Buffer load_frame(const Request& request, std::int16_t version) {
  messages::RequestHeader header;
  header.request_api_key = Request::api_key;
  header.request_api_version = version;
  header.client_id = "hayward-load";
  const std::size_t size = encoded_size(header, 2) + encoded_size(request, version);
  Buffer frame(4 + size);
  Writer writer(frame);
  writer.write_i32(static_cast<std::int32_t>(size));
  encode(writer, header, 2);
  encode(writer, request, version);
  return frame;
}

}  // namespace hayward::tools
