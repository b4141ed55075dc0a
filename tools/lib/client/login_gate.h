// LoginGate: keeps a command from locking its account. Many sites lock one after a few refused logins, and commands
// connect again and again, to many servers. So each login asks here first.
//
// One refusal does not prove that the password is wrong: a controller that has just started may not know its users yet.
// So a second server may be asked at once. If that refuses too, all logins pause, and at most two follow each
// pause. A server that refuses while others accept gets such pauses alone.
// Owner: the ClientSecurity with these credentials, so changed credentials start without a pause. Runs on any thread.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace hayward::tools {

// 10 s after the first refusal, then 30 s and 90 s, and at most 5 minutes.
std::chrono::milliseconds pause_after_refusals(int refusals);

class LoginGate {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Turn = std::unique_lock<std::mutex>;

  // Why no login may be tried at `address` now. The line does not change during a pause.
  std::optional<std::string> objection(const std::string& address, Time now) const;
  // Logins run one at a time, so that many threads do not all try a wrong password. But if it was accepted a moment
  // before `now`, they run in parallel: the result then holds no lock, and a refusal says nothing about the password.
  Turn wait_for_turn(Time now);
  void accepted(const std::string& address, Time now);
  void refused(const std::string& address, const std::string& error, const Turn& turn, Time now);
  // Kerberos or an identity provider has given no ticket or token. That is more often an outage than a wrong password,
  // so the pause does not grow. Java's clients also try to renew a token every 10 s.
  void got_no_credential(const std::string& error, Time now);

 private:
  struct Server {
    std::string address, error;
    int refusals = 0;
    Time refused_at;
  };

  std::mutex turn_;
  mutable std::mutex mutex_;
  std::vector<Server> refusing_;  // in the order of their last refusals
  int refusals_ = 0;              // since the last accepted login
  int new_servers_ = 0;           // how many of these were the first refusal of a server
  Time refused_at_, new_server_at_;
  std::optional<Time> accepted_at_;
  std::string no_credential_;  // the error
  Time no_credential_until_;
};

}  // namespace hayward::tools
