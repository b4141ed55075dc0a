// KeyFile: the keys of an identity provider in a local file. The operator withdraws a key by changing or removing the
// file, and this must count for the next login, as in Kafka. So each login reads the file. It is parsed only if its
// content has changed.
// Owner: the OAUTHBEARER mechanism. Any thread may ask for the keys.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "net/sasl/oauth/json_web_keys.h"

namespace hayward::net::sasl {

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
