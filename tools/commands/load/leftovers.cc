// Removes what an earlier run has left. That run may have been killed, so the metadata log says what it has added.

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "engine/base/counted.h"
#include "engine/base/parse_number.h"
#include "tools/commands/load/brokers.h"
#include "tools/commands/load/clean_up.h"
#include "tools/lib/log_copy/private_copy.h"
#include "tools/server/monitor/topics/phrases.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

std::expected<void, std::string> with_image(const LeaderSearchOptions& search, const LoadOptions& load,
                                            const std::function<void(const core::Image&)>& use) {
  try {
    const recovery::PrivateCopy copy;
    use(recovery::Metadata(copy.fetch({.directory = {}, .cluster_id = load.cluster_id, .search = search})).image);
    return {};
  } catch (const std::runtime_error& error) {  // Stop, or an error of std::filesystem
    return std::unexpected(std::string("cannot read the metadata log: ") + error.what());
  }
}

Footprint footprint_in(const core::Image& image, const LoadOptions& load, const std::string& topic_prefix) {
  Footprint left;
  const auto is_real = [](const core::Endpoint& listener) { return is_real_listener(listener.host, listener.port); };
  for (const auto& [id, broker] : image.cluster().brokers()) {
    if (is_model_id(load, id.value) && std::ranges::none_of(broker.endpoints, is_real))
      left.brokers.push_back({id, broker.epoch});
  }
  if (topic_prefix.empty()) return left;
  std::map<std::string, std::uint64_t> ends;
  for (const auto& [ordinal, topic] : image.topics().all()) {
    if (!topic.name.starts_with(topic_prefix)) continue;
    const std::string series = topic.name.substr(0, topic.name.rfind('-') + 1);
    if (const auto number = parse_number<std::uint32_t>(topic.name.substr(series.size())))
      ends[series] = std::max(ends[series], std::uint64_t{*number} + 1);
  }
  for (const auto& [series, end] : ends) left.topics.push_back({series, end});
  return left;
}

}  // namespace

std::string topic_prefix_of_run(std::uint32_t random) { return fmt::format("load-{:08x}-", random); }

bool is_topic_prefix_of_run(std::string_view text) {
  return text.size() == topic_prefix_of_run(0).size() && text.starts_with("load-") && text.ends_with('-') &&
         text.find_first_not_of("0123456789abcdef", text.find('-') + 1) == text.size() - 1;
}

// Only model brokers have no listener.
bool is_real_listener(std::string_view host, int port) { return port != 0 && host != model_broker_host; }

std::string advice_on_removal(ControllerAccess access, const LoadOptions& load) {
  std::error_code error;
  if (const auto file = std::filesystem::absolute(access.command_config, error); !error) access.command_config = file;
  const bool has_topics = std::ranges::count(load.phases, PhaseKind::create) > 0;
  const std::string command =
      fmt::format("load --remove-brokers --first-id {} --brokers {}{} --cluster-id={}", load.first_id, load.brokers,
                  has_topics ? " --remove-topics " + load.topic_prefix : "", as_shell_word(load.cluster_id));
  return printable("To remove what this run leaves in the cluster, run " + access.advise(command));
}

void remove_leftovers(const LeaderSearchOptions& search, const LoadOptions& load, const std::string& topic_prefix) {
  Footprint left;
  const auto read =
      with_image(search, load, [&](const core::Image& image) { left = footprint_in(image, load, topic_prefix); });
  if (!read) throw Stop(exit_failed, read.error() + ". Nothing was removed");
  const Removed removed = clean_up(search, load.cluster_id, left);
  terminal::print("Removed {} and {}.\n", counted(removed.brokers, "model broker"), counted(removed.topics, "topic"));
  if (const std::string warning = find_stranded_topics(search, load); !warning.empty())
    terminal::print("warning: {}\n", warning);
  if (!removed.problem.empty())
    throw Stop(exit_failed, "the clean-up is incomplete: {}. This command can be repeated", removed.problem);
}

std::string find_stranded_topics(const LeaderSearchOptions& search, const LoadOptions& load) {
  constexpr std::size_t most_named = 20;
  std::set<std::string> topics;
  const auto read = with_image(search, load, [&](const core::Image& image) {
    for (std::size_t i = 0; i < load.brokers; ++i) {
      const NodeId id{static_cast<std::int32_t>(static_cast<std::size_t>(load.first_id) + i)};
      if (image.cluster().broker(id) != nullptr) continue;
      for (const core::Partition& partition : image.topics().replica_of(id))
        topics.insert(image.topics().topic_of(partition).name);
    }
  });
  if (!read) return "other topics may have replicas on the model brokers; " + read.error();
  if (topics.empty()) return {};
  std::string of_a_run;
  for (const std::string& topic : topics) {
    if (const std::string prefix = topic.substr(0, topic_prefix_of_run(0).size()); is_topic_prefix_of_run(prefix))
      of_a_run = ". To delete the topics of a load test instead, use --remove-brokers --remove-topics " + prefix;
  }
  std::vector<std::string> named(topics.begin(), topics.end());
  named.resize(std::min(named.size(), most_named));
  return fmt::format(
      "the removed brokers still have replicas of {}: {}. Reassign these replicas to real brokers. A partition that "
      "was created only on model brokers has no records, and stays offline until its topic is created again{}",
      counted(topics.size(), "other topic"), enumeration(named, topics.size()), of_a_run);
}

}  // namespace hayward::tools
