// SecurityFiles: the file of --command-config, and all files that it names. Some tools run for months, and meanwhile
// certificates and passwords are renewed. So before a new connection, the files are checked for changes, at most once a
// second. Without a change, the old ClientSecurity stays, because it holds tokens that are still valid.
// Owner: each ClientSecurity that was made from these files. Runs on any thread.
#pragma once

#include <chrono>
#include <expected>
#include <mutex>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "tools/lib/client/client_security.h"

namespace hayward::tools {

class SecurityFiles {
 public:
  // `properties` were read from `path`. If that is no regular file, such as a pipe, it is not read again.
  SecurityFiles(std::string path, Properties properties) : path_(std::move(path)), properties_(std::move(properties)) {}

  // The first reading. The error is one line.
  std::expected<ClientSecurity, std::string> load();
  // If the files cannot be used, this warns once, and returns what has worked before.
  ClientSecurity current();

 private:
  std::expected<void, std::string> read_again();
  std::expected<void, std::string> read(const Properties& properties);

  std::mutex mutex_;
  const std::string path_;
  Properties properties_;
  ClientSecurity security_;
  std::vector<std::string> inputs_;  // all that `security_` was made from; empty before the first reading
  std::size_t unresolved_ = 0;       // how many variables had no value then
  std::string last_error_;
  std::chrono::steady_clock::time_point checked_at_;
};

}  // namespace hayward::tools
