// Fuzzes the code that every request passes first: it splits the input of a connection into frames, stores them, and
// parses the request header. The frames must be the same if the bytes arrive in pieces.
// links: hayward_net
#include <cstdint>
#include <string>
#include <vector>

#include "net/inbound/input.h"
#include "net/wire/frame.h"
#include "net/wire/request_header.h"
#include "schemas/runtime/assert.h"

namespace {

using namespace hayward;

constexpr std::int32_t max_frame_bytes = 90'000;  // less than -max_len (CMakeLists.txt), so a frame fits into an input
constexpr core::ServedApi apis[] = {{1, 4, 18, 12, true}, {18, 0, 4, 3, true}, {63, 0, 2, 0, true}};

void parse_header(Bytes payload) {
  net::RequestHeader header;
  if (net::parse_request_header(payload, apis, header) != net::HeaderError::none) return;
  HAYWARD_ASSERT(header.body.size() < payload.size(), "the body must be smaller than the whole request");
  HAYWARD_ASSERT(!header.client_id || header.client_id->size() <= payload.size(),
                 "the client id must be a view into the frame");
}

std::vector<std::string> frames_of_whole(Bytes input) {
  std::vector<std::string> frames;
  for (;;) {
    const net::Frame frame = net::next_frame(input, max_frame_bytes);
    if (frame.status != net::FrameStatus::complete) break;
    parse_header(frame.payload);
    frames.emplace_back(as_text(frame.payload));
    input = input.subspan(frame.consumed);
  }
  net::guess_protocol(input);
  return frames;
}

// Splits the input into pieces. The first byte of each piece determines its length.
std::vector<std::string> frames_of_pieces(Bytes input) {
  std::vector<std::string> frames;
  net::Input stored(max_frame_bytes);
  std::int64_t clock = 0;
  while (!input.empty()) {
    const std::size_t piece = std::min<std::size_t>(input.size(), 1 + std::to_integer<std::size_t>(input[0]));
    stored.append(input.first(piece));
    input = input.subspan(piece);
    while (stored.take_arrived_frame({++clock})) {
    }
    if (clock % 3 == 0) continue;  // as if a request were in progress: the frames must wait
    while (const auto waiting = stored.front()) {
      frames.emplace_back(as_text(waiting->payload));
      stored.pop();
    }
  }
  while (const auto waiting = stored.front()) {
    frames.emplace_back(as_text(waiting->payload));
    stored.pop();
  }
  return frames;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input{reinterpret_cast<const std::byte*>(data), size};
  HAYWARD_ASSERT(frames_of_whole(input) == frames_of_pieces(input),
                 "the frames must not depend on how the bytes are split");
  return 0;
}
