// See survey_queue.h.
#include "tools/server/monitor/survey_queue.h"

#include <algorithm>

#include "schemas/runtime/assert.h"

namespace hayward::tools {

std::shared_ptr<const SurveyQueue::Ticket> SurveyQueue::ask(SurveyRequest request, const core::ClientAddress& client) {
  std::size_t of_this_address = 0;
  for (const auto& ticket : open_) {
    if (ticket->request.question == request.question) return ticket;
    if (ticket->client.bytes == client.bytes) ++of_this_address;
  }
  if (open_.size() >= most_open || of_this_address >= most_of_one_address) return nullptr;
  return open_.emplace_back(std::make_shared<Ticket>(Ticket{std::move(request), client}));
}

void SurveyQueue::update(std::int64_t now_ns) {
  if (sent_ns_) {
    std::shared_ptr<core::Survey> complete;
    if (!from_controller_.pop(complete)) return;
    Ticket& ticket = *open_.front();
    HAYWARD_ASSERT(complete == ticket.request.survey, "the controller returns the survey that it was given");
    ticket.response = ticket.request.respond();
    open_.pop_front();
    rest_until_ns_ = now_ns + std::min(rest_factor * (now_ns - *sent_ns_), longest_rest_ns);
    sent_ns_.reset();
  }
  std::erase_if(open_, [](const auto& ticket) { return ticket.use_count() == 1; });
  if (open_.empty() || now_ns < rest_until_ns_) return;
  const bool sent = to_controller_.push(std::shared_ptr(open_.front()->request.survey));
  HAYWARD_ASSERT(sent, "only one survey is on its way");
  sent_ns_ = now_ns;
  wake_();
}

void SurveyQueue::serve(const Begin& begin) {
  if (running_ == nullptr) {
    if (to_controller_.pop(running_)) begin(running_);
  } else if (running_->is_complete()) {
    const bool sent = from_controller_.push(std::exchange(running_, nullptr));
    HAYWARD_ASSERT(sent, "only one survey is on its way");
  }
}

}  // namespace hayward::tools
