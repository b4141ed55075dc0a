// See request_frame.h.
#include "net/wire/request_frame.h"

#include <algorithm>

#include "net/wire/frame.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/request_header.h"
#include "schemas/runtime/writer.h"

namespace hayward::net {

Buffer request_frame(const RequestId& id, std::string_view client_id, Bytes body) {
  messages::RequestHeader header;
  header.request_api_key = id.api_key;
  header.request_api_version = id.api_version;
  header.correlation_id = id.correlation_id;
  header.client_id = client_id;
  const std::int16_t header_version = messages::find_api(id.api_key)->request_header_version(id.api_version);
  const std::size_t size = encoded_size(header, header_version) + body.size();
  Buffer frame(frame_prefix_bytes + size);
  Writer writer(frame);
  writer.write_i32(static_cast<std::int32_t>(size));
  encode(writer, header, header_version);
  std::ranges::copy(body, frame.end() - static_cast<std::ptrdiff_t>(body.size()));
  return frame;
}

}  // namespace hayward::net
