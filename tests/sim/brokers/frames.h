// Encodes requests and decodes responses as a broker does. The frames do not include their length.
// Owner: tests/sim/brokers.
#pragma once

#include <cstdint>
#include <string_view>

#include "schemas/messages/request_header.h"
#include "schemas/messages/response_header.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"

namespace hayward::sim {

// All requests of a model broker use header version 2.
template <class Request>
Buffer request_frame(const Request& request, std::int16_t version, std::int32_t correlation_id,
                     std::string_view client_id = "model-broker") {
  messages::RequestHeader header;
  header.request_api_key = Request::api_key;
  header.request_api_version = version;
  header.correlation_id = correlation_id;
  header.client_id = client_id;
  Buffer frame(encoded_size(header, 2) + encoded_size(request, version));
  Writer writer(frame);
  encode(writer, header, 2);
  encode(writer, request, version);
  return frame;
}

// Decodes a response into `out`, which then refers to the memory of `frame` and `arena`. Returns false if the frame is
// malformed, or if it is not the response to the request `correlation_id`.
template <class Response>
bool read_response(Bytes frame, std::int16_t version, std::int32_t correlation_id, Arena& arena, Response& out) {
  Reader reader(frame);
  messages::ResponseHeader header;
  if (!decode(reader, 1, arena, header) || header.correlation_id != correlation_id) return false;
  return decode(reader, version, arena, out) && reader.remaining() == 0;
}

}  // namespace hayward::sim
