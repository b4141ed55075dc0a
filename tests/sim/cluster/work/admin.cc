// See admin.h. This file chooses and sends the requests; admin_topics.cc and admin_cluster.cc make them.
#include "tests/sim/cluster/work/admin.h"

#include <utility>

#include "schemas/messages/api_keys.h"
#include "schemas/messages/default_principal_data.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/coverage.h"
#include "tests/sim/cluster/names.h"
#include "tests/sim/cluster/work/admin_call.h"
#include "tests/sim/cluster/work/derived_state.h"

namespace hayward::sim {
namespace {

Buffer in_envelope(Bytes frame, NodeId broker, std::string_view user, std::int32_t correlation_id) {
  const messages::DefaultPrincipalData data{.type = "User", .name = user};
  Buffer principal(sizeof(std::int16_t) + encoded_size(data, 0));
  Writer writer(principal);
  writer.write_i16(0);
  encode(writer, data, 0);
  const Buffer address(4, std::byte{10});
  return request_frame(messages::EnvelopeRequest{frame, Bytes(principal), address}, 0, correlation_id,
                       std::to_string(broker.value));
}

}  // namespace

const std::vector<Admin::Choice>& Admin::choices() {
  static const std::vector<Choice> all = {
      {&Admin::create_topic, Work::everything, 12, true},
      {&Admin::delete_topic, Work::everything, 1, true},
      {&Admin::create_partitions, Work::reassignments, 2, true},
      {&Admin::reassign, Work::reassignments, 16, false},
      {&Admin::elect_leaders, Work::everything, 6, false},
      {&Admin::change_topic_configs, Work::min_isr, 8, true},
      {&Admin::replace_topic_configs, Work::min_isr, 2, true},
      {&Admin::change_broker_configs, Work::min_isr, 4, true},
      {&Admin::switch_elr, Work::min_isr, 2, true},
      {&Admin::assign_to_directory, Work::everything, 3, true},
      {&Admin::unregister_broker, Work::everything, 1, false},
      {&Admin::change_marks, Work::marks, 1, false},
      {&Admin::create_acls, Work::everything, 4, true},
      {&Admin::delete_acls, Work::everything, 4, true},
      {&Admin::change_scram, Work::logins, 4, true},
      {&Admin::create_token, Work::logins, 3, true},
      {&Admin::renew_token, Work::logins, 3, true},
      {&Admin::expire_token, Work::logins, 3, true},
      {&Admin::change_quotas, Work::everything, 4, true},
      {&Admin::change_controllers, Work::everything, 2, true},
      {&Admin::transfer_leadership, Work::logins, 1, false},
      {&Admin::describe, Work::everything, 10, true},
  };
  return all;
}

Admin::Admin(const SimClock& clock, const FreshReplay& fresh, PartitionRules& rules, SimPort& port,
             const std::vector<Host>& controllers, Work work, std::uint64_t seed, Judge& judge, Story& story)
    : clock_(clock),
      fresh_(fresh),
      rules_(rules),
      controllers_(controllers),
      work_(work),
      judge_(judge),
      story_(story),
      prng_(seed),
      connections_(port, controllers, prng_.next(),
                   {.received = [this](auto, Bytes frame) { received(frame); },
                    .ended =
                        [this](auto) {
                          if (std::exchange(read_, {})) last_unanswered_ns_ = sent_ns_;
                          wants_other_server_ = true;
                        }}) {}

void Admin::act(bool calm) {
  if (read_ && clock_.now_ns() < sent_ns_ + admin_timeout_ms * ms) return;
  if (read_ || wants_other_server_) connections_.change_server();
  wants_other_server_ = false;
  if (fresh_.image().cluster().brokers().empty()) return;
  arena_.reset();
  mark_.clear();
  user_ = {};
  const auto weight_of = [&](const Choice& choice) -> std::uint64_t {
    if (choice.work == Work::marks && work_ != Work::marks) return 0;
    if (calm && !choice.is_calm) return 0;
    return choice.work == work_ && work_ != Work::everything ? 10 * choice.weight : choice.weight;
  };
  if (work_ == Work::topic_rules && prng_.chance(1, 2)) return test_topic_rules(calm);
  std::uint64_t sum = 0;
  for (const Choice& choice : choices()) sum += weight_of(choice);
  std::uint64_t left = prng_.below(sum);
  for (const Choice& choice : choices()) {
    if (left < weight_of(choice)) return (this->*choice.send)();
    left -= weight_of(choice);
  }
}

void Admin::send(std::int16_t api_key, std::int16_t version, Buffer body, std::function<bool(Bytes body)> read) {
  const messages::ApiInfo& api = *messages::find_api(api_key);
  messages::RequestHeader header;
  header.request_api_key = api_key_ = api_key;
  header.request_api_version = version_ = version;
  header.correlation_id = ++requests_;
  header.client_id = "admin";
  Buffer frame(encoded_size(header, api.request_header_version(version)));
  Writer writer(frame);
  encode(writer, header, api.request_header_version(version));
  frame.insert(frame.end(), body.begin(), body.end());
  is_forwarded_ = !user_.empty() || (is_forwarded_by_brokers(api_key) && prng_.chance(1, 2));
  if (is_forwarded_ && user_.empty()) user_ = prng_.chance(2, 3) ? "admin" : any_of(forwarded_users);
  if (story_.is_told) story_.tell("an administrator sends " + name_in_tally(api, is_forwarded_));
  read_ = std::move(read);
  sent_ns_ = clock_.now_ns();
  if (!is_forwarded_) return connections_.send(0, frame);
  const auto& brokers = fresh_.image().cluster().brokers();
  forwarder_ = std::next(brokers.begin(), requests_ % std::ssize(brokers))->first;
  committed_when_sent_ = Offset{judge_.oracle().log().end()};
  connections_.send(0, in_envelope(frame, forwarder_, user_, requests_));
}

void Admin::received(Bytes frame) {
  const auto read = std::exchange(read_, {});
  const messages::ApiInfo& api = *messages::find_api(api_key_);
  const std::string unreadable = "an administrator cannot read the response to " + name_in_tally(api, is_forwarded_);
  if (is_forwarded_) {
    messages::EnvelopeResponse envelope;
    if (!read_response(frame, 0, requests_, arena_, envelope)) return judge_.report(unreadable);
    if (envelope.error_code == ErrorCode::not_controller) return answered(envelope.error_code);
    if (envelope.error_code != ErrorCode::none || !envelope.response_data) return judge_.report(unreadable);
    frame = *envelope.response_data;
    story_.count(name_in_tally(api, true));
  }
  Reader reader(frame);
  messages::ResponseHeader header;
  if (!read || !decode(reader, api.response_header_version(version_), arena_, header) ||
      header.correlation_id != requests_ || !read(reader.rest()))
    judge_.report(unreadable);
}

// Returns a number that no other request contains. The first item of the request must write it into the log.
std::string_view Admin::new_mark() {
  mark_ = std::to_string(2'000'000'000'000 + prng_.below(1'000'000'000'000));
  judge_.oracle().expect(as_bytes(mark_));
  return mark_;
}

void Admin::answered(ErrorCode error) {
  if (story_.is_told) story_.tell("the administrator gets error code " + std::to_string(static_cast<int>(error)));
  if (error == ErrorCode::not_controller) wants_other_server_ = true;
  if (mark_.empty()) return;
  // The margin is for clocks that run at different speeds.
  if (error == ErrorCode::none && is_forwarded_ &&
      clock_.now_ns() - sent_ns_ < ms_to_ns(core::NodeConfig{}.linger_ms) * 4 / 5) {
    story_.count("C31");
    if (judge_.fetched(forwarder_) <= committed_when_sent_)
      judge_.report("C31: a forwarded change is answered before the linger, although its broker has not fetched it");
  }
  if (error == ErrorCode::none) judge_.oracle().acknowledged(as_bytes(mark_));
  else judge_.oracle().stop_expecting(as_bytes(mark_));
}

}  // namespace hayward::sim
