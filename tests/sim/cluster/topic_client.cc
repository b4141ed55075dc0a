#include "tests/sim/cluster/topic_client.h"

#include <algorithm>
#include <utility>

#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

using namespace messages;

constexpr std::int16_t create_version = 7;
constexpr std::int16_t delete_version = 6;
constexpr std::int32_t request_timeout_ms = 2000;

Buffer creation(const std::string& name, const std::string& mark, std::int16_t replicas, std::int32_t correlation_id) {
  Arena arena;
  CreateTopicsRequest request;
  request.timeout_ms = request_timeout_ms;
  auto& topic = request.topics.push_back(arena);
  topic.name = name;
  topic.num_partitions = Judge::partitions_per_topic;
  topic.replication_factor = replicas;
  topic.configs.push_back(arena, {"retention.ms", mark});
  return request_frame(request, create_version, correlation_id);
}

Buffer deletion(const std::string& name, std::int32_t correlation_id) {
  Arena arena;
  DeleteTopicsRequest request;
  request.timeout_ms = request_timeout_ms;
  request.topics.push_back(arena).name = name;
  return request_frame(request, delete_version, correlation_id);
}

template <class Response>
std::optional<ErrorCode> error_in(Bytes frame, std::int16_t version, std::int32_t correlation_id, auto results) {
  Arena arena;
  Response response;
  if (!read_response(frame, version, correlation_id, arena, response)) return std::nullopt;
  if ((response.*results).size() != 1) return std::nullopt;
  return (response.*results)[0].error_code;
}

}  // namespace

TopicClient::TopicClient(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host,
                         const std::vector<Host>& controllers, std::uint64_t seed, Judge& judge, Story& story)
    : clock_(clock), judge_(judge), story_(story), host_(host), prng_(seed), port_(clock, disk, prng_.next()) {
  port_.attach(network, host, {.recv_buffers = 0, .recv_buffer_bytes = 0});
  for (std::size_t i = 0; i < topics_.size(); ++i) new_name(i);
  for (User& user : users_) {
    user.next_ns = clock_.now_ns() + 1000 * ms;
    user.connections = std::make_unique<Connections>(
        port_, controllers, prng_.next(),
        Connections::Events{.received = [this, &user](auto, Bytes frame) { received(user, frame); },
                            .ended = [this, &user](auto) { lose_connection(user); }});
  }
}

void TopicClient::new_name(std::size_t topic) {
  topics_[topic] = {};
  topics_[topic].name = "topic-" + std::to_string(++names_);
}

std::int64_t TopicClient::next_due_ns() const {
  std::int64_t due_ns = port_.next_due_ns();
  for (const User& user : users_) due_ns = std::min(due_ns, user.request ? user.request->time_limit_ns : user.next_ns);
  return std::max(due_ns, clock_.now_ns());
}

void TopicClient::run() {
  port_.run_once(false);
  for (User& user : users_) {
    if (user.request && clock_.now_ns() >= user.request->time_limit_ns) {
      last_unanswered_ns_ = user.request->sent_ns;
      end_request(user, TopicHistory::Result::unknown);
      user.connections->change_server();
    } else if (!user.request && clock_.now_ns() >= user.next_ns) {
      begin_request(user);
    }
  }
}

// A Kafka client sends the same request again after a reconnect. The controller may handle both requests.
void TopicClient::lose_connection(User& user) {
  if (!user.request) return;
  last_unanswered_ns_ = user.request->sent_ns;
  if (prng_.chance(1, 2)) user.again = user.request;
  end_request(user, TopicHistory::Result::unknown);
}

void TopicClient::send(User& user, Request request) {
  Topic& topic = topics_[request.topic];
  request.sent_ns = clock_.now_ns();
  request.time_limit_ns = clock_.now_ns() + request_timeout_ms * ms;
  request.number = topic.history.begin(request.creates, clock_.now_ns());
  ++topic.running;
  user.request = std::move(request);
  user.connections->send(0, user.request->frame);
}

void TopicClient::begin_request(User& user) {
  if (auto again = std::exchange(user.again, std::nullopt);
      again && again->name == topics_[again->topic].name && !topics_[again->topic].history.is_full()) {
    story_.count("request that is sent again after a reconnect");
    return send(user, std::move(*again));
  }
  const auto index = static_cast<std::size_t>(prng_.below(topics_.size()));
  Topic& topic = topics_[index];
  if (topic.history.is_full()) {
    user.next_ns = clock_.now_ns() + 100 * ms;
    if (topic.running > 0) return;
    check(topic);
    new_name(index);
  }
  Request request;
  request.topic = index;
  request.name = topic.name;
  request.creates = prng_.chance(1, 2);
  request.correlation_id = ++requests_;
  if (request.creates) {
    request.mark = std::to_string(1'000'000'000 + requests_);
    judge_.oracle().expect(as_bytes(request.mark));
    const auto replicas = static_cast<std::int16_t>(1 + prng_.below(3));
    request.frame = creation(topic.name, request.mark, replicas, request.correlation_id);
  } else {
    request.frame = deletion(topic.name, request.correlation_id);
  }
  send(user, std::move(request));
}

void TopicClient::received(User& user, Bytes frame) {
  if (!user.request) return;
  const Request& request = *user.request;
  const auto error = request.creates ? error_in<CreateTopicsResponse>(frame, create_version, request.correlation_id,
                                                                      &CreateTopicsResponse::topics)
                                     : error_in<DeleteTopicsResponse>(frame, delete_version, request.correlation_id,
                                                                      &DeleteTopicsResponse::responses);
  if (!error) return judge_.report("a client got a response that it cannot read");
  if (*error == ErrorCode::policy_violation && meets_rules) return end_request(user, TopicHistory::Result::unknown);
  switch (*error) {
    case ErrorCode::none:
      ++acknowledged_;
      story_.count("C12");
      if (request.creates) judge_.oracle().acknowledged(as_bytes(request.mark));
      return end_request(user, TopicHistory::Result::done);
    case ErrorCode::topic_already_exists:
    case ErrorCode::unknown_topic_or_partition: return end_request(user, TopicHistory::Result::refused);
    // INVALID_REPLICATION_FACTOR means that too few brokers are registered, so the topic was not created. The result is
    // not `refused`, because that would mean that the topic existed already.
    case ErrorCode::invalid_replication_factor:
    case ErrorCode::request_timed_out: return end_request(user, TopicHistory::Result::unknown);
    // NOT_CONTROLLER may come from a leader that has just resigned. The records of the request may still be committed.
    case ErrorCode::not_controller:
      end_request(user, TopicHistory::Result::unknown);
      return user.connections->change_server();
    default: judge_.report("a client got error " + std::to_string(static_cast<int>(*error)));
  }
}

void TopicClient::end_request(User& user, TopicHistory::Result result) {
  if (!user.request) return;
  const Request request = *std::exchange(user.request, std::nullopt);
  Topic& topic = topics_[request.topic];
  topic.history.end(request.number, result, clock_.now_ns());
  --topic.running;
  if (request.creates && result == TopicHistory::Result::refused)
    judge_.oracle().stop_expecting(as_bytes(request.mark));
  const auto wait_ms = static_cast<std::int64_t>(prng_.below(result == TopicHistory::Result::unknown ? 100 : 1000));
  user.next_ns = clock_.now_ns() + wait_ms * pause_factor() * ms;
  if (pause_factor() > 1) user.next_ns = std::min(user.next_ns, rests_until_ns_);
}

void TopicClient::check(const Topic& topic) {
  story_.count("C22");
  if (!topic.history.is_linearizable())
    judge_.report("C22: the results of the requests for " + topic.name +
                  " contradict each other:" + topic.history.describe());
}

void TopicClient::check_remaining_requests() {
  for (const Topic& topic : topics_) check(topic);
}

}  // namespace hayward::sim
