// Frames, request headers, and the stored input and output of a connection, without a socket.
#include "net/wire/frame.h"

#include <gtest/gtest.h>

#include "net/inbound/input.h"
#include "net/inbound/output.h"
#include "net/wire/request_header.h"
#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

constexpr std::int32_t max_bytes = 1000;

TEST(Frame, AFrameWithMissingBytesIsIncomplete) {
  const Buffer frame = request_frame(18, 0, 7, "body");
  for (std::size_t n = 0; n < frame.size(); ++n) {
    EXPECT_EQ(next_frame(Bytes(frame).first(n), max_bytes).status, FrameStatus::incomplete) << n;
  }
  const Frame whole = next_frame(frame, max_bytes);
  EXPECT_EQ(whole.status, FrameStatus::complete);
  EXPECT_EQ(whole.consumed, frame.size());
  EXPECT_EQ(whole.payload.size(), frame.size() - 4);
}

TEST(Frame, SizesOutsideTheLimitsAreRefused) {
  const auto status = [](std::int32_t size) { return next_frame(size_prefix(size), max_bytes).status; };
  EXPECT_EQ(status(0), FrameStatus::bad_size);
  EXPECT_EQ(status(-1), FrameStatus::bad_size);
  EXPECT_EQ(status(INT32_MIN), FrameStatus::bad_size);
  EXPECT_EQ(status(INT32_MAX), FrameStatus::bad_size);
  EXPECT_EQ(status(max_bytes + 1), FrameStatus::bad_size);
  EXPECT_EQ(status(max_bytes), FrameStatus::incomplete);
  EXPECT_EQ(status(1), FrameStatus::incomplete);
}

TEST(Frame, OtherProtocolsAreRecognized) {
  const auto guess = [](std::string_view text) {
    const char* protocol = guess_protocol(as_bytes(text));
    return std::string_view(protocol == nullptr ? "?" : protocol);
  };
  EXPECT_EQ(guess(std::string_view("\x16\x03\x01\x02\x00", 5)), "TLS");
  EXPECT_EQ(guess("GET / HTTP/1.1"), "HTTP");
  EXPECT_EQ(guess("PRI * HTTP/2.0"), "HTTP");
  EXPECT_EQ(guess("SSH-2.0"), "SSH");
  EXPECT_EQ(guess("GET"), "?");
  EXPECT_EQ(guess(std::string_view("\0\0\0\x20", 4)), "?");
}

HeaderError parse(Bytes frame, RequestHeader& header) {
  return parse_request_header(frame.subspan(4), test_apis, header);
}

TEST(RequestHeaderTest, ReadsBothHeaderVersions) {
  RequestHeader header;
  const Buffer classic = request_frame(19, 4, 42, "abc");
  ASSERT_EQ(parse(classic, header), HeaderError::none);
  EXPECT_EQ(header.api_key, 19);
  EXPECT_EQ(header.api_version, 4);
  EXPECT_EQ(header.correlation_id, 42);
  EXPECT_EQ(header.client_id, "test");
  EXPECT_EQ(as_text(header.body), "abc");
  const Buffer flexible = request_frame(19, 5, 43, "abc", /*flexible=*/true);
  ASSERT_EQ(parse(flexible, header), HeaderError::none);
  EXPECT_EQ(as_text(header.body), "abc");
}

TEST(RequestHeaderTest, AcceptsANullClientIdAndUnknownTags) {
  Buffer frame(64);
  Writer writer(frame);
  writer.write_i32(0);
  writer.write_i16(63);
  writer.write_i16(1);
  writer.write_i32(9);
  writer.write_nullable_string(std::nullopt, false);
  writer.write_uvarint(2);
  for (const unsigned tag : {5u, 300u}) {
    writer.write_uvarint(tag);
    writer.write_uvarint(3);
    writer.write_raw(as_bytes("xyz"));
  }
  writer.write_raw(as_bytes("body"));
  frame.resize(writer.written());
  RequestHeader header;
  ASSERT_EQ(parse(frame, header), HeaderError::none);
  EXPECT_EQ(header.client_id, std::nullopt);
  EXPECT_EQ(as_text(header.body), "body");
}

TEST(RequestHeaderTest, AHeaderThatEndsTooEarlyIsMalformed) {
  const Buffer frame = request_frame(63, 1, 9, "", /*flexible=*/true);
  for (std::size_t n = 4; n < frame.size(); ++n) {
    RequestHeader header;
    EXPECT_EQ(parse(Bytes(frame).first(n), header), HeaderError::malformed) << n;
  }
}

TEST(RequestHeaderTest, AHugeNumberOfTagsIsMalformed) {
  // This frame has no tags, so the parser reads the body as the number of tags.
  Buffer frame = request_frame(63, 1, 9, "\xff\xff\xff\xff\x0f", /*flexible=*/false);
  RequestHeader header;
  EXPECT_EQ(parse(frame, header), HeaderError::malformed);
}

TEST(RequestHeaderTest, UnknownApisAndVersionsAreRefused) {
  RequestHeader header;
  EXPECT_EQ(parse(request_frame(3, 0, 1, ""), header), HeaderError::unknown_api);
  EXPECT_EQ(parse(request_frame(-1, 0, 1, ""), header), HeaderError::unknown_api);
  EXPECT_EQ(parse(request_frame(INT16_MAX, 0, 1, ""), header), HeaderError::unknown_api);
  EXPECT_EQ(parse(request_frame(19, 1, 1, ""), header), HeaderError::unsupported_version);
  EXPECT_EQ(parse(request_frame(19, 8, 1, ""), header), HeaderError::unsupported_version);
  EXPECT_EQ(parse(request_frame(19, -1, 1, ""), header), HeaderError::unsupported_version);
}

TEST(RequestHeaderTest, EveryVersionOfApiVersionsIsAccepted) {
  RequestHeader header;
  ASSERT_EQ(parse(request_frame(18, 99, 5, "", /*flexible=*/true), header), HeaderError::none);
  EXPECT_EQ(header.api_version, 99);
  EXPECT_EQ(header.correlation_id, 5);
  ASSERT_EQ(parse(request_frame(18, -3, 6, ""), header), HeaderError::none);
  EXPECT_EQ(header.api_version, -3);
}

TEST(InputTest, FramesKeepTheirOrderAndArrivalTime) {
  Input input(max_bytes);
  const Buffer first = request_frame(18, 0, 1, "first");
  const Buffer second = request_frame(18, 0, 2, "second");
  input.append(Bytes(first).first(5));
  EXPECT_FALSE(input.take_arrived_frame({10}));
  input.append(Bytes(first).subspan(5));
  input.append(Bytes(second).first(9));
  EXPECT_TRUE(input.take_arrived_frame({20}));
  EXPECT_FALSE(input.take_arrived_frame({20}));
  input.append(Bytes(second).subspan(9));
  EXPECT_TRUE(input.take_arrived_frame({30}));

  ASSERT_TRUE(input.front());
  EXPECT_EQ(input.front()->arrival.ns, 20);
  EXPECT_EQ(input.front()->payload.size(), first.size() - 4);
  input.pop();
  ASSERT_TRUE(input.front());
  EXPECT_EQ(input.front()->arrival.ns, 30);
  input.pop();
  EXPECT_FALSE(input.front());
  EXPECT_TRUE(input.empty());
}

TEST(InputTest, AnInvalidSizeIsReportedAfterTheCompleteFrames) {
  Input input(max_bytes);
  input.append(request_frame(18, 0, 1, "ok"));
  input.append(size_prefix(-5));
  EXPECT_TRUE(input.take_arrived_frame({1}));
  EXPECT_FALSE(input.take_arrived_frame({1}));
  EXPECT_FALSE(input.bad());
  input.pop();
  EXPECT_TRUE(input.bad());
  EXPECT_EQ(input.next().size, -5);
}

TEST(InputTest, OnlyChangesOfConfigsHaveTheHigherLimit) {
  const auto is_cut = [](std::int16_t key, std::string_view beginning, std::size_t size) {
    Input input(1'000'000, 100'000, 200'000);
    const Buffer frame = request_frame(key, 0, 1, std::string(beginning) + std::string(size, 'x'));
    for (const Bytes piece : {Bytes(frame).first(90'000), Bytes(frame).subspan(90'000)}) {
      input.append(piece);
      input.take_arrived_frame({1});
    }
    return input.front().value().cut;
  };
  using namespace std::literals;
  EXPECT_FALSE(is_cut(44, "", 150'000));
  EXPECT_TRUE(is_cut(44, "", 250'000));
  EXPECT_TRUE(is_cut(19, "", 150'000));
  // An Envelope has tagged fields in its header, and then the size and the key of the client's request.
  EXPECT_FALSE(is_cut(58, "\0\x81\x81\x09\0\x2c"sv, 150'000));
  EXPECT_TRUE(is_cut(58, "\0\x81\x81\x09\0\x13"sv, 150'000));
}

// If a frame is above the size limit, Input stores only the beginning of this frame. It stores the next frame
// completely. The result must be the same for all sizes of the received pieces.
TEST(InputTest, OnlyTheBeginningOfATooLargeFrameIsStored) {
  constexpr std::int32_t most = 100'000;
  Buffer stream = request_frame(18, 0, 1, "before");
  append(stream, as_text(request_frame(18, 0, 2, std::string(300'000, 'x'))));
  append(stream, as_text(request_frame(18, 0, 3, "after")));
  for (const std::size_t piece : {1uz, 7uz, 8192uz, 65536uz, 90'000uz}) {
    Input input(1'000'000, most);
    std::size_t largest = 0;
    for (std::size_t at = 0; at < stream.size(); at += piece) {
      input.append(Bytes(stream).subspan(at, std::min(piece, stream.size() - at)));
      while (input.take_arrived_frame({static_cast<std::int64_t>(at)})) {
      }
      largest = std::max(largest, input.size());
    }
    EXPECT_LE(largest, cut_frame_bytes + piece + 200) << piece;
    ASSERT_EQ(input.arrivals().size(), 3u) << piece;
    EXPECT_TRUE(input.has_too_large_frame());
    EXPECT_FALSE(input.front()->cut);
    input.pop();
    EXPECT_TRUE(input.front()->cut);
    EXPECT_EQ(input.front()->payload.size(), static_cast<std::size_t>(cut_frame_bytes));
    EXPECT_EQ(std::to_integer<int>(input.front()->payload[7]), 2) << "the stored part must contain the header";
    input.pop();
    EXPECT_FALSE(input.front()->cut);
    EXPECT_TRUE(as_text(input.front()->payload).ends_with("after"));
    input.pop();
    EXPECT_TRUE(input.empty());
  }
}

std::string text_of(const Output& output) {
  std::string text;
  for (const iovec& part : output.parts()) text.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return text;
}

driver::LogBytes slice_of(std::initializer_list<std::string_view> parts) {
  driver::LogBytes slice;
  for (const std::string_view part : parts) slice.parts.push_back(as_bytes(part));
  return slice;
}

TEST(OutputTest, TheLengthOfTheRecordsIsAVarintOrAnInt32) {
  Output output;
  output.set(to_buffer("head"), slice_of({"one", "", "three"}), to_buffer("tail"), true);
  EXPECT_EQ(text_of(output), std::string("\0\0\0\x11", 4) + "head\x09onethreetail");
  output.set(to_buffer("head"), slice_of({}), {}, true);
  EXPECT_EQ(text_of(output), std::string("\0\0\0\x05", 4) + "head\x01");
  output.set(to_buffer("h"), slice_of({"ab"}), to_buffer("t"), false);
  EXPECT_EQ(text_of(output), std::string("\0\0\0\x08h\0\0\0\x02"
                                         "abt",
                                         12));
}

TEST(OutputTest, ARemainderIsSentAfterAPartialSend) {
  const std::string whole = std::string("\0\0\0\x11", 4) + "head\x09onethreetail";
  for (std::size_t step = 1; step <= whole.size(); ++step) {
    Output output;
    output.set(to_buffer("head"), slice_of({"one", "three"}), to_buffer("tail"), true);
    std::string sent;
    while (!output.done()) {
      const std::string left = text_of(output);
      const std::size_t n = std::min(step, left.size());
      sent += left.substr(0, n);
      output.advance(n);
    }
    EXPECT_EQ(sent, whole) << step;
  }
}

TEST(OutputTest, ManyPartsAreSentInSeveralCalls) {
  Output output;
  driver::LogBytes slice;
  for (int i = 0; i < 3000; ++i) slice.parts.push_back(as_bytes("x"));
  output.set(to_buffer("h"), std::move(slice), {}, true);
  std::size_t sent = 0;
  while (!output.done()) {
    EXPECT_LE(output.parts().size(), 1024u);
    const std::string left = text_of(output);
    sent += left.size();
    output.advance(left.size());
  }
  EXPECT_EQ(sent, 4u + 1u + 2u + 3000u);
}

}  // namespace
}  // namespace hayward::net
