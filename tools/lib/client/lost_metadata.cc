// See lost_metadata.h.
#include "tools/lib/client/lost_metadata.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "schemas/messages/describe_quorum_response.h"
#include "tools/lib/base/wait.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {
namespace {

constexpr int testimony_ms = 1000;

struct Testimony {
  std::string problem;
  std::optional<QuorumView> leads;
};

Testimony hear(const std::string& address, const LeaderSearchOptions& options) {
  Testimony heard;
  auto client = Client::connect(address, testimony_ms, options.security);
  if (!client) return heard;
  Arena arena;
  const auto request = describe_quorum_request(arena);
  const auto answer = client->call<messages::DescribeQuorumResponse>(request, 2);
  if (!answer || answer->error_code != ErrorCode::none) return heard;
  const std::string_view message = answer->error_message.value_or("");
  if (message.starts_with("two histories:") || message.starts_with("lost metadata:") || is_about_few_brokers(message))
    heard.problem = message;
  if (answer->topics.size() == 1 && answer->topics[0].partitions.size() == 1 &&
      answer->topics[0].partitions[0].error_code == ErrorCode::none)
    heard.leads = make_view(*answer, options.patience_ms);
  return heard;
}

// A replaced leader may not know it yet, but it can commit nothing that it appends from now on.
bool goes_on_committing(const std::string& address, Epoch epoch, const LeaderSearchOptions& options) {
  Wait wait(std::chrono::seconds(5), std::chrono::milliseconds(100));
  std::int64_t first_end = -1;
  do {
    const auto view = hear(address, options).leads;
    if (!view || view->epoch != epoch) return false;
    if (first_end < 0) first_end = view->log_end;
    if (view->high_watermark > first_end) return true;
  } while (wait.again());
  return false;
}

std::set<std::string> addresses_to_hear(const LeaderSearchOptions& options, const Leader* leader) {
  std::set<std::string> addresses;
  if (leader != nullptr) addresses.insert(leader->address);
  if (!options.probe) return addresses;
  for (std::string& address : options.addresses()) addresses.insert(std::move(address));
  if (leader == nullptr) return addresses;
  for (const auto* group : {&leader->view.voters, &leader->view.observers}) {
    for (const ReplicaView& replica : *group) {
      if (replica.answers.value_or(false)) addresses.insert(replica.address);
      else addresses.erase(replica.address);
    }
  }
  return addresses;
}

}  // namespace

bool is_about_few_brokers(std::string_view sign) { return sign.starts_with("broker ahead:"); }

std::vector<std::string> find_lost_metadata(const LeaderSearchOptions& options, const Leader* leader) {
  std::set<std::string> lines;  // a controller can have several addresses
  for (const std::string& address : addresses_to_hear(options, leader)) {
    const Testimony heard = hear(address, options);
    if (!heard.problem.empty()) lines.insert(heard.problem);
    if (leader == nullptr || !heard.leads) continue;
    const QuorumView& first = leader->view;
    const QuorumView& second = *heard.leads;
    bool both_lead = first.leader != second.leader;
    if (first.epoch < second.epoch) both_lead = goes_on_committing(leader->address, first.epoch, options);
    if (second.epoch < first.epoch) both_lead = goes_on_committing(address, second.epoch, options);
    if (!both_lead) continue;
    lines.insert(fmt::format(
        "two histories: expected one leader, found {} at {} in epoch {}, and {} at {} in epoch {}. If both belong to "
        "one cluster, stop the controllers whose history the brokers do not have; see docs/operating/recovery.md",
        first.leader.value, leader->address, first.epoch.value, second.leader.value, address, second.epoch.value));
  }
  return {lines.begin(), lines.end()};
}

}  // namespace hayward::tools
