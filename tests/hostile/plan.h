// Selects the requests: every field of every API with every extreme shape that fits it (see shapes.h), and random
// sequences of requests with several changes.
// Owner: the test.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/hostile/case.h"

namespace hayward::hostile {

struct Choice {
  std::string api;           // "CreateTopics", or "CreateTopics/2" for the second request of this API; empty: all APIs
  int version = -1;          // -1: the lowest, the first flexible and the highest version
  bool only_newest = false;  // of these versions
  std::vector<std::string> shapes;  // what makes a request hostile, for example long texts; empty: all kinds
  std::vector<std::size_t> sizes;   // in ascending order
};

class Plan {
 public:
  Plan(const Catalogue& catalogue, Choice choice) : catalogue_(catalogue), choice_(std::move(choice)) {}

  // Sends each request with one change. If `send` returns false, larger sizes of the same field are skipped.
  void send_single_changes(bool forwarded, const std::function<bool(const Case&)>& send) const;
  // Makes a random sequence of requests, which depends only on `seed`. One cluster receives them one after the other.
  std::vector<Case> random(std::uint64_t seed) const;

  std::vector<const Catalogue::Entry*> requests() const;
  std::vector<int> versions(const Catalogue::Entry& request) const;

 private:
  bool wants(const Possible& possible) const;

  const Catalogue& catalogue_;
  const Choice choice_;
};

}  // namespace hayward::hostile
