// Takes surveys (engine/core/node/survey.h) from the HTTP thread to the controller, and their results back.
//
// The page has no password, so its clients must not be able to keep the controller busy. Only one survey runs at a
// time, and the controller gets a rest after each. Clients that ask the same question share a survey. The queue is
// short, and one address can fill only a part of it.
// Owner: Monitor. serve() runs on shard 0, and the other functions on the HTTP thread. Neither waits for the other.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "engine/base/time.h"
#include "engine/core/node/survey.h"
#include "engine/host/shard/mailbox.h"
#include "tools/server/monitor/http_server.h"

namespace hayward::tools {

struct SurveyRequest {
  std::string question;  // requests with the same text have the same response
  std::shared_ptr<core::Survey> survey;
  std::function<HttpResponse()> respond;  // is called when the survey is complete
};

class SurveyQueue {
 public:
  static constexpr std::size_t most_open = 16;
  static constexpr std::size_t most_of_one_address = 4;
  // A rest is twice as long as the survey before it. It has a limit, because a survey also takes long if it has to wait
  // for more urgent work.
  static constexpr std::int64_t rest_factor = 2;
  static constexpr std::int64_t longest_rest_ns = ms_to_ns(250);

  using Begin = std::function<void(std::shared_ptr<core::Survey>)>;
  struct Ticket {
    SurveyRequest request;
    core::ClientAddress client;
    std::optional<HttpResponse> response{};
  };

  // After `wake`, shard 0 must call serve().
  explicit SurveyQueue(std::function<void()> wake) : wake_(std::move(wake)) {}

  // Returns nullptr if there is no room. If nobody holds the ticket any more when its turn comes, it is dropped.
  std::shared_ptr<const Ticket> ask(SurveyRequest request, const core::ClientAddress& client);
  // Writes the response into the ticket of a complete survey, and sends the next one when the rest is over.
  void update(std::int64_t now_ns);

  // Call this after every loop iteration of shard 0.
  void serve(const Begin& begin);

 private:
  const std::function<void()> wake_;
  shard::Mailbox<std::shared_ptr<core::Survey>> to_controller_{1};
  shard::Mailbox<std::shared_ptr<core::Survey>> from_controller_{1};

  // --- The state of the HTTP thread.
  std::deque<std::shared_ptr<Ticket>> open_;
  std::optional<std::int64_t> sent_ns_;  // when the first open survey went to the controller; nullopt: not yet
  std::int64_t rest_until_ns_ = INT64_MIN;

  // --- The state of shard 0.
  std::shared_ptr<core::Survey> running_;
};

}  // namespace hayward::tools
