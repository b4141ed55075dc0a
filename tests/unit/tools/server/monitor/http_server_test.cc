// Responses that take long do not delay other responses.
#include "tools/server/monitor/http_server.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <future>

#include "net/inbound/listener.h"

namespace hayward::tools {
namespace {

using std::chrono::seconds;

// Returns the socket of the new connection.
int send_request(std::uint16_t port, const std::string& path, const std::string& headers = {}) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval timeout{60, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  const std::string request = "GET " + path + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n";
  EXPECT_EQ(::send(fd, request.data(), request.size(), MSG_NOSIGNAL), static_cast<ssize_t>(request.size()));
  return fd;
}

// Returns everything that the server sends before it closes the connection.
std::string receive_all(int fd) {
  std::string answer;
  std::array<char, 4096> part{};
  for (ssize_t size = 0; (size = ::recv(fd, part.data(), part.size(), 0)) > 0;)
    answer.append(part.data(), static_cast<std::size_t>(size));
  ::close(fd);
  return answer;
}

std::string get(std::uint16_t port, const std::string& path) { return receive_all(send_request(port, path)); }

// The response to /slow waits until the test sets `finish_`. All other responses are ready immediately.
class HttpServerTest : public ::testing::Test {
 protected:
  HttpServerTest() {
    const net::ListenerSpec spec{.name = "HTTP", .host = "127.0.0.1"};
    const auto listeners = net::open_listeners({&spec, 1});
    port_ = listeners->front().port;
    server_ = std::move(
        *HttpServer::start(listeners->front().fd, {.get = [this](auto path) { return answer(path); }, .tick = [] {}}));
  }

  HttpResponse answer(std::string_view path) {
    if (path != "/slow") return {.body = "fast"};
    asked_.set_value();  // throws if the server asks for the slow response a second time
    return {.later = [finished = finished_] {
      finished.wait();
      return HttpResponse{.body = "slow"};
    }};
  }

  std::promise<void> asked_, finish_;
  const std::shared_future<void> finished_ = finish_.get_future();
  std::uint16_t port_ = 0;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, ASlowResponseDoesNotDelayOtherResponses) {
  auto first = std::async(std::launch::async, get, port_, "/slow");
  asked_.get_future().wait();
  const int second = send_request(port_, "/slow");
  EXPECT_TRUE(get(port_, "/fast").ends_with("fast"));
  EXPECT_EQ(first.wait_for(seconds(0)), std::future_status::timeout);
  finish_.set_value();
  EXPECT_TRUE(first.get().ends_with("slow"));
  EXPECT_TRUE(receive_all(second).ends_with("slow"));
}

TEST_F(HttpServerTest, TheServerStopsWithoutWaitingForASlowResponse) {
  auto waiting = std::async(std::launch::async, get, port_, "/slow");
  asked_.get_future().wait();
  server_.reset();
  EXPECT_EQ(waiting.get(), "");
  finish_.set_value();
}

// A header with cookies that have about `bytes` together.
std::string cookies(std::size_t count, std::size_t bytes) {
  std::string header = "Cookie: a=" + std::string(bytes % count, 'x');
  for (std::size_t i = 0; i < count; ++i) header += "; c=" + std::string(bytes / count - 4, 'x');
  return header + "\r\n";
}

TEST_F(HttpServerTest, ServesTheHeadersOfLoginProxies) {
  for (const std::size_t bytes : {8000UZ, 32'768UZ, 65'536UZ}) {
    for (const std::string& headers :
         {cookies(1, bytes), cookies(500, bytes), "Authorization: " + std::string(bytes, 'x') + "\r\n"})
      EXPECT_TRUE(receive_all(send_request(port_, "/fast", headers)).ends_with("fast")) << bytes;
  }
}

// The critical sizes are those at which the request just fits into the library's memory.
TEST_F(HttpServerTest, AnswersLargerHeadersWith431) {
  const auto is_served = [&](const std::string& headers) {
    const std::string answer = receive_all(send_request(port_, "/fast", headers));
    const bool served = answer.starts_with("HTTP/1.1 200");
    EXPECT_TRUE(served || answer.starts_with("HTTP/1.1 431")) << headers.size() << " bytes: " << answer;
    EXPECT_FALSE(answer.contains("Date:") && answer.contains("Content-Length: 0")) << "two answers: " << answer;
    return served;
  };
  constexpr std::size_t memory = std::size_t{192} * 1024;
  for (std::size_t bytes = memory - 1000; bytes < memory + 200; bytes += 50) {
    is_served("Authorization: " + std::string(bytes, 'x') + "\r\n");
    EXPECT_FALSE(is_served(cookies(1, bytes)));
    is_served(cookies(1, bytes / 2));
  }
  std::size_t count = 2000;
  while (count < 5000 && is_served(cookies(count, 5 * count))) count += 3;
  EXPECT_GT(count, 2000U);
  EXPECT_LT(count, 5000U);
}

TEST(HttpQueries, GetTheirOwnArgumentsAndDelayNeitherOthersNorTheStop) {
  const net::ListenerSpec spec{.name = "HTTP", .host = "127.0.0.1"};
  const auto listener = net::open_listeners({&spec, 1})->front();
  std::promise<void> stuck;
  const auto query = [&](const HttpQuery& asked) -> HttpAnswer {
    if (asked.path == "/other") return {};
    if (asked.path == "/never") stuck.set_value();
    return [asked, calls = 0]() mutable -> std::optional<HttpResponse> {
      if (asked.path == "/never" || ++calls < 3) return std::nullopt;
      return HttpResponse{.body = asked.arguments.at("text")};
    };
  };
  const auto other = [](std::string_view) { return HttpResponse{.body = "other"}; };
  auto server = std::move(*HttpServer::start(listener.fd, {.get = other, .tick = [] {}, .query = query}));
  const int waiting = send_request(listener.port, "/never");
  stuck.get_future().wait();
  EXPECT_TRUE(get(listener.port, "/echo?text=a+b%26c&flag").ends_with("a b&c"));
  EXPECT_TRUE(get(listener.port, "/echo?text=second").ends_with("second"));
  EXPECT_TRUE(get(listener.port, "/other?text=x").ends_with("other"));
  server.reset();
  EXPECT_FALSE(receive_all(waiting).contains("200"));
}

}  // namespace
}  // namespace hayward::tools
