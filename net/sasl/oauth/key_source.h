// KeySource: the current keys of an identity provider. It reads them from the provider's address at start, then again
// from time to time, and when a token contains an unknown key id. A thread of its own does this, so that no login waits
// for the network.
// Owner: the OAUTHBEARER mechanism. Any thread may ask for the keys.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "net/sasl/oauth/json_web_keys.h"
#include "net/system/http_client/http_client.h"

namespace hayward::net::sasl {

struct KeySourceSettings {
  std::string url;  // http, https or file
  HttpAccessSource access = [] { return HttpAccess{}; };
  std::chrono::milliseconds refresh{3'600'000};
  std::chrono::milliseconds retry_backoff{100};
  std::chrono::milliseconds retry_backoff_max{10'000};
  // This callback gets the error, as one line of text, when the keys cannot be read. Any thread may call it.
  std::function<void(const std::string&)> warn = [](const std::string&) {};
};

class KeySource {
 public:
  // Waits until the keys are read, and tries again for retry_backoff_max after a temporary failure. The error says why
  // they cannot be read.
  static std::expected<std::unique_ptr<KeySource>, std::string> start(KeySourceSettings settings);
  ~KeySource();

  std::shared_ptr<const JsonWebKeys> keys() const;
  // Reads the keys again soon, because a token contains the unknown key id `id`. The same id has this effect at most
  // once a minute.
  void report_unknown_key(const std::string& id);

 private:
  using Clock = std::chrono::steady_clock;

  explicit KeySource(KeySourceSettings settings) : settings_(std::move(settings)) {}
  std::expected<JsonWebKeys, HttpError> read();
  void run();
  void refresh(std::unique_lock<std::mutex>& lock);

  const KeySourceSettings settings_;
  std::vector<std::string> ignored_;  // the last warnings about single keys; only for read()
  std::atomic<bool> ended_ = false;   // also cancels a running request
  mutable std::mutex mutex_;          // for everything below
  std::condition_variable changed_;
  std::shared_ptr<const JsonWebKeys> keys_;
  std::map<std::string, Clock::time_point> unknown_;  // the reported key ids, and when each was reported
  bool refresh_soon_ = false;
  std::thread thread_;
};

// KeyFile: the keys of an identity provider in a local file. The operator withdraws a key by changing or removing the
// file, and this must count for the next login, as in Kafka. So each login reads the file. It is parsed only if its
// content has changed.
class KeyFile {
 public:
  // `url` begins with "file:". `warn` gets one line for each key that cannot be used.
  KeyFile(std::string url, std::function<void(const std::string&)> warn)
      : url_(std::move(url)), warn_(std::move(warn)) {}

  std::expected<std::shared_ptr<const JsonWebKeys>, std::string> keys();

 private:
  const std::string url_;
  const std::function<void(const std::string&)> warn_;
  std::mutex mutex_;  // for everything below
  std::string content_;
  std::shared_ptr<const JsonWebKeys> keys_;
};

}  // namespace hayward::net::sasl
