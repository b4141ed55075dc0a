// The controller under test: a node that leads a small cluster with brokers, topics, ACLs, users, quotas and a
// delegation token. After each hostile request, it must pass the checks in fault().
// Owner: the test.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "tests/hostile/case.h"
#include "tests/node_machine/machine.h"

namespace hayward::hostile {

class Subject {
 public:
  explicit Subject(const Catalogue& catalogue);

  const Placeholders& placeholders() const { return placeholders_; }
  // Sends the request and waits for the response as long as a client does. meter.h measures the costs.
  void ask(const Message& message);
  // Checks the node after the last request. Returns the error, or nullopt.
  std::optional<std::string> fault();
  // The CPU time that a restart needs to read everything that was written since the cluster was set up. Set by fault().
  double reload_ms() const { return reload_ms_; }
  std::size_t written_bytes() const { return written_bytes_; }
  // The first error code in the response, or a description if there is no response.
  std::string outcome() const;

 private:
  void set_up();
  void set_placeholders();
  void set_hmac();
  void send(std::int16_t key, std::int16_t version, Bytes body);
  std::string read_answer(std::int16_t key, std::int16_t version, Bytes bytes) const;
  std::optional<std::string> fault_of_log();
  std::optional<std::string> fault_of_events();

  const Catalogue& catalogue_;
  core::Machine machine_;
  Placeholders placeholders_;
  // The following members describe the last request.
  std::int16_t key_ = 0;
  std::int16_t version_ = 0;
  bool forwarded_ = false;
  core::NodeView before_;
  std::uint64_t hash_before_ = 0;
  std::size_t batches_before_ = 0;
  double reload_ms_ = 0;
  std::size_t written_bytes_ = 0;
};

}  // namespace hayward::hostile
