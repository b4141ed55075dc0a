#include "tools/commands/format/plan.h"

#include <algorithm>

#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tools/lib/base/stop.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/text.h"

namespace hayward::tools {
namespace {

using core::MetadataVersion;

std::map<std::string, std::int16_t> parse_features(const std::vector<std::string>& arguments) {
  std::map<std::string, std::int16_t> levels;
  for (const auto& argument : arguments) {
    const auto equals = argument.find('=');
    const auto level = equals == std::string::npos ? std::nullopt : config::parse_integer(argument.substr(equals + 1));
    if (!level || *level < 0 || *level > INT16_MAX)
      throw Stop(exit_usage, "--feature: expected name=level, found \"" + argument + "\"");
    if (!levels.emplace(argument.substr(0, equals), static_cast<std::int16_t>(*level)).second)
      throw Stop(exit_usage, "--feature: expected each feature once, found " + argument.substr(0, equals) + " twice");
  }
  return levels;
}

MetadataVersion choose_version(const FormatArguments& arguments, const std::map<std::string, std::int16_t>& levels,
                               bool unstable) {
  const auto given = levels.find(std::string(core::metadata_version_feature));
  if (given != levels.end() && !arguments.release_version.empty())
    throw Stop(exit_usage, "expected either --release-version or --feature metadata.version, found both");
  const MetadataVersion latest = core::latest_metadata_version(unstable);
  if (given == levels.end() && arguments.release_version.empty()) return latest;
  const auto version = given != levels.end() ? core::metadata_version_from_level(given->second)
                                             : core::metadata_version_from_name(arguments.release_version);
  if (!version || *version > latest || *version < core::minimum_metadata_version) {
    const std::string found = given != levels.end() ? std::to_string(given->second) : arguments.release_version;
    throw Stop(exit_usage, "metadata.version: expected a release from 3.3 to " + std::string(latest.name()) +
                               ", found \"" + found + "\"");
  }
  return *version;
}

// The kraft.version is 1 if the voters are dynamic, else 0.
std::int16_t choose_kraft_version(const std::map<std::string, std::int16_t>& levels, bool dynamic) {
  const auto given = levels.find(std::string(core::kraft_version_feature));
  const std::int16_t wanted = dynamic ? 1 : 0;
  if (given == levels.end() || given->second == wanted) return wanted;
  if (dynamic)
    throw Stop(exit_usage, "kraft.version: expected 1, since controller.quorum.voters is not set, found " +
                               std::to_string(given->second));
  throw Stop(exit_usage, "kraft.version: expected 0, since controller.quorum.voters is set, found " +
                             std::to_string(given->second) +
                             "; for a dynamic quorum, remove controller.quorum.voters and use --standalone");
}

void choose_features(const std::map<std::string, std::int16_t>& levels, FormatPlan& plan) {
  for (const auto& [name, level] : levels) {
    const auto& known = core::known_features();
    if (name != core::metadata_version_feature &&
        std::ranges::find(known, name, &core::FeatureInfo::name) == known.end())
      throw Stop(exit_usage, "--feature: expected a feature that Hayward knows, found " + name);
  }
  plan.features[std::string(core::metadata_version_feature)] = plan.metadata_version.level;
  for (const auto& feature : core::known_features()) {
    if (feature.name == core::kraft_version_feature) continue;
    const auto given = levels.find(std::string(feature.name));
    const std::int16_t level =
        given != levels.end() ? given->second : core::default_feature_level(feature.name, plan.metadata_version);
    if (level < feature.min || level > feature.max)
      throw Stop(exit_usage, std::string(feature.name) + ": expected a level from " + std::to_string(feature.min) +
                                 " to " + std::to_string(feature.max) + ", found " + std::to_string(level));
    if (const auto needed = core::required_metadata_version(feature.name, level);
        needed && *needed > plan.metadata_version)
      throw Stop(exit_usage, std::string(feature.name) + "=" + std::to_string(level) + ": expected metadata.version " +
                                 std::string(needed->name()) + " or later, found " +
                                 std::string(plan.metadata_version.name()));
    if (level > 0) plan.features[std::string(feature.name)] = level;
  }
}

// Parses "id@host:port:directoryId". The endpoint gets the name of the first controller listener. Kafka takes any text
// as the host here, so a wrong one is only added to `wrong_hosts`.
core::Voter parse_controller(const std::string& item, const std::string& listener, config::Faults& wrong_hosts) {
  const std::string fault = "--initial-controllers: expected id@host:port:directoryId, found \"" + item + "\"";
  const std::size_t at = item.find('@'), last = item.rfind(':'), colon = item.rfind(':', last - 1);
  if (at >= colon || colon >= last) throw Stop(exit_usage, fault);
  const auto id = parse_integer(item.substr(0, at), 0, INT32_MAX);
  const auto port = parse_integer(item.substr(colon + 1, last - colon - 1), 0, UINT16_MAX);
  const auto directory = Uuid::parse(item.substr(last + 1));
  std::string host = item.substr(at + 1, colon - at - 1);
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  if (has_brackets) host = host.substr(1, host.size() - 2);
  if (!id || !port || host.empty() || !directory || is_reserved(DirectoryId{*directory})) throw Stop(exit_usage, fault);
  if (const auto cure = config::cure_for_host(host)) wrong_hosts.push_back(fault + ". " + *cure);
  else if (host.contains(':') && !has_brackets) throw Stop(exit_usage, fault + ". Put the IPv6 address in brackets");
  core::Voter voter;
  voter.id = NodeId{static_cast<std::int32_t>(*id)};
  voter.directory = DirectoryId{*directory};
  voter.endpoints.push_back({listener, std::move(host), static_cast<std::uint16_t>(*port)});
  return voter;
}

void read_initial_controllers(const FormatArguments& arguments, const config::ServerConfig& config, FormatPlan& plan) {
  const std::string& listener = config.node.advertised[0].listener;
  for (const auto& item : config::split_list(arguments.initial_controllers)) {
    auto voter = parse_controller(item, listener, plan.wrong_hosts);
    const auto same = [&](const core::Voter& v) { return v.id == voter.id || v.directory == voter.directory; };
    if (std::ranges::any_of(plan.voters, same))
      throw Stop(exit_usage,
                 "--initial-controllers: expected each id and directory id once, found \"" + item + "\" again");
    if (voter.id == config.node.node_id) plan.metadata_directory_id = voter.directory;
    plan.voters.push_back(std::move(voter));
  }
  std::ranges::sort(plan.voters, {}, &core::Voter::id);
}

// Chooses the first voters of the quorum from the options on the command line and the setting controller.quorum.voters.
// The error message names the missing option or the options that contradict each other.
void choose_voters(const FormatArguments& arguments, const config::ServerConfig& config, FormatPlan& plan) {
  const int ways = (arguments.standalone ? 1 : 0) + (arguments.initial_controllers.empty() ? 0 : 1) +
                   (arguments.no_initial_controllers ? 1 : 0);
  if (ways > 1)
    throw Stop(exit_usage,
               "expected one of --standalone, --initial-controllers, --no-initial-controllers, found several");
  if (!config.node.static_voters.empty()) {
    if (arguments.standalone || !arguments.initial_controllers.empty())
      throw Stop(
          exit_usage,
          "expected no --standalone or --initial-controllers together with controller.quorum.voters, found both (two "
          "sets of voters would make two quorums); for a dynamic quorum, remove controller.quorum.voters");
    return;
  }
  if (ways == 0)
    throw Stop(
        exit_usage,
        "expected --standalone (a quorum of this node alone), --initial-controllers (a list of all first voters) or "
        "--no-initial-controllers (this node joins an existing quorum), since controller.quorum.voters is not set; "
        "found none of them");
  if (!arguments.initial_controllers.empty()) return read_initial_controllers(arguments, config, plan);
  if (arguments.standalone) {
    core::Voter self{config.node.node_id, plan.metadata_directory_id, config.node.advertised};
    plan.voters.push_back(std::move(self));
  }
}

void add_scram(const FormatArguments& arguments, FormatPlan& plan) {
  for (const auto& argument : arguments.scram) plan.scram.push_back(parse_scram(argument));
  if (!plan.scram.empty() && !plan.metadata_version.scram())
    throw Stop(exit_usage, "--add-scram: expected metadata.version 3.5-IV2 or later, found " +
                               std::string(plan.metadata_version.name()));
}

template <class Record>
void add_frame(std::vector<Buffer>& frames, const Record& record) {
  records::append_frame(frames.emplace_back(), record, 0);
}

// The first two numbers of a release.
std::optional<std::pair<std::int64_t, std::int64_t>> parse_release(std::string_view text) {
  const auto numbers = config::split_list(text.substr(0, text.find("-IV")), '.');
  if (numbers.size() < 2 || !config::parse_integer(numbers.back())) return std::nullopt;
  const auto major = config::parse_integer(numbers[0]), minor = config::parse_integer(numbers[1]);
  if (!major || !minor) return std::nullopt;
  return std::pair(*major, *minor);
}

}  // namespace

// Other numbers are mistakes. Confluent's 7.9, for example, is Kafka 3.9.
bool is_later_release(std::string_view text, MetadataVersion version) {
  constexpr std::int64_t most_minor_steps = 9;
  const auto asked = parse_release(text), known = parse_release(version.name());
  return asked && known && *asked > *known && asked->first <= known->first + 1 &&
         asked->second <= known->second + most_minor_steps;
}

std::vector<Buffer> FormatPlan::bootstrap_records() const {
  std::vector<Buffer> frames;
  const auto add_feature = [&](std::string_view name, std::int16_t level) {
    records::FeatureLevelRecord record;
    record.name = name;
    record.feature_level = level;
    add_frame(frames, record);
  };
  add_feature(core::metadata_version_feature, metadata_version.level);
  for (const auto& [name, level] : features)
    if (name != core::metadata_version_feature) add_feature(name, level);
  for (const auto& credential : scram) {
    records::UserScramCredentialRecord record;
    record.name = credential.name;
    record.mechanism = credential.mechanism;
    record.salt = credential.salt;
    record.stored_key = credential.stored_key;
    record.server_key = credential.server_key;
    record.iterations = credential.iterations;
    add_frame(frames, record);
  }
  return frames;
}

FormatPlan plan_format(const FormatArguments& arguments, const config::ServerConfig& config,
                       DirectoryId new_directory_id) {
  FormatPlan plan;
  plan.cluster_id = arguments.cluster_id;
  plan.metadata_directory_id = new_directory_id;
  // Kafka accepts any text as the cluster id. Hayward refuses obvious typing mistakes, such as an id that begins with
  // "=", because nodes with the right id could not join this cluster.
  // An empty id is usually an unset variable. But Kafka runs such clusters, and they need new nodes, too.
  const bool founds_without_id = plan.cluster_id.empty() && arguments.standalone;
  if (founds_without_id || plan.cluster_id.starts_with('=') || config::trim(plan.cluster_id) != plan.cluster_id)
    throw Stop(exit_usage,
               "-t: expected a cluster id (hayward random-uuid makes one), found \"" + plan.cluster_id + "\"");
  const auto levels = parse_features(arguments.features);
  plan.metadata_version = choose_version(arguments, levels, config.node.unstable_feature_versions);
  plan.kraft_version = choose_kraft_version(levels, config.node.static_voters.empty());
  choose_features(levels, plan);
  choose_voters(arguments, config, plan);
  add_scram(arguments, plan);
  return plan;
}

}  // namespace hayward::tools
