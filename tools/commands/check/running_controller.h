// Finds the controller that uses a log directory now, Java's or Hayward: the process that holds the directory's lock.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <vector>

namespace hayward::tools::check {

struct User {
  uid_t id = 0;
  gid_t group = 0;
  std::vector<gid_t> groups{};
};

struct RunningController {
  struct Process {
    User user;
    std::set<std::uint16_t> ports{};   // on which it listens
    bool passes_on_low_ports = false;  // it has CAP_NET_BIND_SERVICE from its service, and not from its program file
    std::filesystem::path jvm{};       // in /proc: the process that would have Kafka's classes
  };

  bool exists = false;
  std::optional<Process> process{};  // nullopt also if it belongs to another user, container or machine
};

RunningController find_running_controller(const std::filesystem::path& directory);

}  // namespace hayward::tools::check
