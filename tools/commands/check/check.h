// Answers "can I switch this node to Hayward?" while another controller still runs on it.
//
// The check rehearses a start with the server's own code, and leaves out the steps that would disturb the running
// controller: it takes no lock, writes no file and listens on no port. It goes on after a problem where it can, so that
// one run names everything that must be corrected.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <filesystem>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/image/image.h"
#include "engine/core/start.h"
#include "net/inbound/listener.h"
#include "tools/lib/client/client_security.h"
#include "tools/server/config/server_config.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/security/key_store/certificates.h"

namespace hayward::tools::check {

// What `hayward check` has found out about a node.
struct Finding {
  enum class Result : std::uint8_t { ok, note, problem };
  Result result;
  std::string subject;
  std::string text;
};

struct Findings {
  void ok(const char* subject, std::string text) { all.push_back({Finding::Result::ok, subject, std::move(text)}); }
  // Something that would differ from Java, or that could not be checked. It does not prevent the switch.
  void note(const char* subject, std::string text) { all.push_back({Finding::Result::note, subject, std::move(text)}); }
  void problem(ExitCode code, const char* subject, std::string text) {
    all.push_back({Finding::Result::problem, subject, std::move(text)});
    if (exit_code == exit_ok) exit_code = code;
  }

  std::vector<Finding> all;
  ExitCode exit_code = exit_ok;  // that of the first problem
  std::string java_home;         // set if only the launcher can start this node
};

struct Options {
  bool container = false;  // the settings are those of `hayward container`
  std::string config;      // the file that the settings come from; empty for a container
  std::string user;        // see become_user_of_controller()
  std::string kafka;       // see check_kafka_classes()
  bool skip_voters = false;
  int timeout_ms = 10000;
};

void check_node(std::expected<Properties, config::Faults> properties, const Options& options, Findings& findings);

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

// Finds the process that holds the lock of this log directory (running_controller.cc).
RunningController find_running_controller(const std::filesystem::path& directory);

// The steps of check_node(). Each is explained at the top of its file.

// Takes the user `wanted` (a name or a number). If that is empty, takes the user of the running controller, or else the
// owner of the log in `directory`. Returns whether the user of this process has changed.
bool become_user_of_controller(const std::string& wanted, const RunningController& running,
                               const std::filesystem::path& directory, Findings& findings);

// Also says whether Hayward would use io_uring.
void check_resources(const config::ServerConfig& settings, Findings& findings);

// `kafka` is the folder that has Kafka's `libs`. If it is empty, the Java and the class path of the running node count.
void check_kafka_classes(const std::string& kafka, const RunningController& running, Findings& findings);

// What the other checks need from the directory. A field is empty if the directory does not have it or is unreadable.
struct Stored {
  bool is_replayed = false;
  std::string cluster_id;
  DirectoryId directory_id{};
  std::vector<core::Voter> voters;
  Properties node_settings;  // those that were changed at run time, such as a new key store
};

// Also tries the brokers that the log names, for at most `brokers_ms`; see check_brokers().
Stored check_directory(const config::ServerConfig& settings, std::optional<int> brokers_ms, Findings& findings);

// A broker that cannot be reached is no problem, because it works as under Java. Without `timeout_ms`, this only names
// the ports that a firewall must leave open.
void check_brokers(const core::NodeConfig& config, const core::Image& image, std::optional<int> timeout_ms,
                   Findings& findings);

void check_handshakes(const config::ServerConfig& settings, const key_store::Certificates& certificates,
                      Findings& findings);

// Also tries hayward.http.listener. Leaves out the hosts that cannot be resolved.
void check_ports(const config::ServerConfig& settings, std::span<const net::ListenerSpec> listeners,
                 const RunningController& running, Findings& findings);

// A copied file may have the setting by accident, and a trial must not change the quorum.
void check_auto_join(const core::NodeConfig& node, const Stored& stored, Findings& findings);

void check_voters(const config::ServerConfig& settings, const Stored& stored, const ClientSecurity& security,
                  int timeout_ms, Findings& findings);

}  // namespace hayward::tools::check
