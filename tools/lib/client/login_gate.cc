// See login_gate.h.
#include "tools/lib/client/login_gate.h"

#include <algorithm>

namespace hayward::tools {

std::chrono::milliseconds pause_after_refusals(int refusals) {
  constexpr std::chrono::seconds first{10}, longest{300};
  std::chrono::seconds pause = first;
  for (int i = 1; i < refusals && pause < longest; ++i) pause *= 3;
  return std::min(pause, longest);
}

std::optional<std::string> LoginGate::objection(const std::string& address, Time now) const {
  const std::scoped_lock lock(mutex_);
  if (now < no_credential_until_) return no_credential_;
  const auto server = std::ranges::find(refusing_, address, &Server::address);
  if (server == refusing_.end()) {
    if (new_servers_ < 2 || now >= new_server_at_ + pause_after_refusals(new_servers_ - 1)) return std::nullopt;
    return address + ": no login was tried, because other servers have refused it";
  }
  // After a rolling restart, every server may have refused once. A single new refusal does not bring those back.
  if (refusals_ < 2 && now >= server->refused_at + pause_after_refusals(server->refusals)) return std::nullopt;
  // The servers take turns, so that one which always refuses cannot hide one that accepts again.
  const auto pause = pause_after_refusals(std::max(server->refusals, refusals_));
  if (now >= refused_at_ + pause + pause * (server - refusing_.begin()) / std::ssize(refusing_)) return std::nullopt;
  return server->error;
}

LoginGate::Turn LoginGate::wait_for_turn(Time now) {
  Turn turn(turn_);
  const std::scoped_lock lock(mutex_);
  if (accepted_at_ && now < *accepted_at_ + std::chrono::seconds(1)) turn.unlock();
  return turn;
}

void LoginGate::accepted(const std::string& address, Time now) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(refusing_, [&](const Server& server) { return server.address == address; });
  refusals_ = new_servers_ = 0;
  accepted_at_ = now;
}

void LoginGate::refused(const std::string& address, const std::string& error, const Turn& turn, Time now) {
  const std::scoped_lock lock(mutex_);
  int earlier = 0;
  if (const auto known = std::ranges::find(refusing_, address, &Server::address); known != refusing_.end()) {
    earlier = known->refusals;
    refusing_.erase(known);
  }
  refusing_.push_back({address, error, earlier + 1, now});
  refused_at_ = now;
  if (!turn.owns_lock()) return;
  ++refusals_;
  if (earlier > 0) return;
  ++new_servers_;
  new_server_at_ = now;
}

void LoginGate::got_no_credential(const std::string& error, Time now) {
  const std::scoped_lock lock(mutex_);
  no_credential_ = error;
  no_credential_until_ = now + pause_after_refusals(1);
}

}  // namespace hayward::tools
