// See log_doubts.h.
#include "tools/server/run/log_doubts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "engine/base/counted.h"
#include "engine/core/image/configs.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/records/remove_access_control_entry_record.h"
#include "schemas/records/remove_delegation_token_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/remove_user_scram_credential_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/runtime/assert.h"
#include "tools/server/config/security/listener_values.h"

namespace hayward::tools {
namespace {

// Each key of a config is a reason of its own, so only a limit keeps their number small. Severe reasons have none.
constexpr std::size_t most_reasons = 50;
constexpr std::size_t arrivals_per_reason = 5;
constexpr std::int64_t arrival_period_ms = 3'600'000;

std::string config_resource(std::int8_t type, std::string_view name) { return fmt::format("{} {}", type, name); }

// The order of the parts does not matter.
std::string quota_resource(const records::ClientQuotaRecord& record) {
  std::map<std::string_view, std::optional<std::string_view>> parts;
  for (const auto& part : record.entity) parts[part.entity_type] = part.entity_name;
  std::string text;
  for (const auto& [type, name] : parts) text.append(type).append(name ? "=" : "").append(name.value_or("")) += '\0';
  return text;
}

}  // namespace

LogDoubts::LogDoubts(const config::ServerConfig& config, Report report)
    : scope_{std::to_string(config.node.node_id.value), {}},
      has_authorizer_(config.node.authorizer.enabled),
      report_(std::move(report)) {
  for (const auto& listener : config.net.listeners)
    scope_.listener_prefixes.push_back(config::listener_prefix(listener.name));
}

void LogDoubts::load_batch(Bytes batch) {
  HAYWARD_ASSERT(loading_, "batches are loaded before the start");
  read_batch(batch);
}

void LogDoubts::loaded(std::size_t most) {
  // The first part of the key is false for the severe reasons, so that they come first.
  std::map<std::pair<bool, std::string>, std::vector<std::string>> groups;
  for (auto& [place, doubt] : doubts_)
    if (!is_harmless_repeat(doubt)) groups[{!is_severe(doubt), doubt.reason}].push_back(std::move(doubt.subject));
  std::size_t reported = 0;
  for (auto& [group, subjects] : groups) {
    const auto& [mild, reason] = group;
    if (mild && reported >= most_reasons) break;
    ++reported;
    std::ranges::sort(subjects);
    for (std::size_t i = 0; i < std::min(most, subjects.size()); ++i) report_(!mild, subjects[i] + ": " + reason);
    if (subjects.size() > most) report_(!mild, fmt::format("{} more like this: {}", subjects.size() - most, reason));
  }
  if (reported < groups.size()) {
    report_(false,
            fmt::format("{} not obeyed. To see all keys, run: hayward inspect --type "
                        "ConfigRecord DIRECTORY",
                        counted(groups.size() - reported, "more key of a config is", "more keys of configs are")));
  }
  loading_ = false;
  doubts_.clear();
  topic_names_.clear();
  unsorted_topics_ = {};
}

void LogDoubts::follow(MonoTime now, const core::Effects& effects) {
  HAYWARD_ASSERT(!loading_, "loaded() comes before the first event");
  if (arrivals_.empty() || now - hour_began_ >= ms_to_ns(arrival_period_ms)) {
    hour_began_ = now;
    arrivals_.clear();
  }
  for (const core::Effect& effect : effects) {
    if (const auto* append = std::get_if<core::Append>(&effect)) read_batch(append->batch->bytes);
    else if (const auto* part = std::get_if<core::WriteSnapshotPart>(&effect)) read_snapshot_part(*part);
  }
}

void LogDoubts::read_snapshot_part(const core::WriteSnapshotPart& part) {
  if (part.position == 0) snapshot_rest_.clear();
  snapshot_rest_.insert(snapshot_rest_.end(), part.bytes.begin(), part.bytes.end());
  Bytes rest = snapshot_rest_;
  for (auto header = parse_batch_header(rest); header && header->size() <= rest.size();
       header = parse_batch_header(rest)) {
    read_batch(rest.first(header->size()));
    rest = rest.subspan(header->size());
  }
  snapshot_rest_ = part.last ? Buffer() : Buffer(rest.begin(), rest.end());
}

// The controller itself reports malformed batches and records.
void LogDoubts::read_batch(Bytes batch) {
  const auto header = parse_batch_header(batch);
  if (!header || header->is_control()) return;
  RecordIterator iterator(*header, batch);
  while (const auto record = iterator.next()) {
    if (const auto frame = records::parse_frame(record->value.value_or(Bytes{}))) read_record(*frame);
  }
}

void LogDoubts::read_record(const records::Frame& frame) {
  using namespace records;
  using enum RecordType;
  const auto with = [&]<class Record>(std::type_identity<Record>, const auto& use) {
    if (const auto record = decode_body<Record>(frame, arena_)) use(*record);
    arena_.reset();
  };
  const auto acl = [](const auto& r) { return Place{access_control_entry, r.id.to_string(), ""}; };
  const auto user = [](const auto& r) { return Place{user_scram_credential, r.name, std::to_string(r.mechanism)}; };
  const auto token = [](const auto& r) { return Place{delegation_token, r.token_id, ""}; };
  using std::type_identity;
  switch (frame.type) {
    case access_control_entry:
      return with(type_identity<AccessControlEntryRecord>{}, [&](const auto& r) {
        // There can be very many ACLs, so the place of one is computed only if it can matter.
        if (auto doubt = doubt_about(r); doubt || !doubts_.empty()) set(acl(r), std::move(doubt));
      });
    case remove_access_control_entry:
      return with(type_identity<RemoveAccessControlEntryRecord>{}, [&](const auto& r) { set(acl(r), {}); });
    case user_scram_credential:
      return with(type_identity<UserScramCredentialRecord>{}, [&](const auto& r) { set(user(r), doubt_about(r)); });
    case remove_user_scram_credential:
      return with(type_identity<RemoveUserScramCredentialRecord>{}, [&](const auto& r) { set(user(r), {}); });
    case delegation_token:
      return with(type_identity<DelegationTokenRecord>{}, [&](const auto& r) { set(token(r), doubt_about(r)); });
    case remove_delegation_token:
      return with(type_identity<RemoveDelegationTokenRecord>{}, [&](const auto& r) { set(token(r), {}); });
    case client_quota:
      return with(type_identity<ClientQuotaRecord>{},
                  [&](const auto& r) { set({frame.type, quota_resource(r), std::string(r.key)}, doubt_about(r)); });
    case RecordType::config:
      return with(type_identity<ConfigRecord>{}, [&](const auto& r) {
        set({frame.type, config_resource(r.resource_type, r.resource_name), std::string(r.name)},
            doubt_about(r, scope_));
      });
    case topic:
      if (loading_)
        with(type_identity<TopicRecord>{}, [&](const auto& r) { unsorted_topics_.emplace_back(r.topic_id, r.name); });
      return;
    case remove_topic:
      return with(type_identity<RemoveTopicRecord>{}, [&](const auto& r) { forget_topic(r.topic_id); });
    default: return;
  }
}

// The configs of a topic go with it, without records of their own.
void LogDoubts::forget_topic(TopicId id) {
  const std::string any_topic = config_resource(std::to_underlying(core::ConfigResourceType::topic), "");
  const auto first = doubts_.lower_bound({records::RecordType::config, any_topic, ""});
  if (first == doubts_.end() || !std::get<1>(first->first).starts_with(any_topic)) return;
  for (auto& [topic, topic_name] : std::exchange(unsorted_topics_, {})) topic_names_[topic] = std::move(topic_name);
  const auto name = topic_names_.extract(id);
  if (!name) return;
  const std::string resource = config_resource(std::to_underlying(core::ConfigResourceType::topic), name.mapped());
  doubts_.erase(doubts_.lower_bound({records::RecordType::config, resource, ""}),
                doubts_.lower_bound({records::RecordType::config, resource + '\0', ""}));
}

void LogDoubts::set(Place place, std::optional<Doubt> doubt) {
  if (!doubt) doubts_.erase(place);
  else if (loading_) doubts_[std::move(place)] = std::move(*doubt);
  else if (!is_harmless_repeat(*doubt)) report_arrival(*doubt);
}

bool LogDoubts::is_harmless_repeat(const Doubt& doubt) {
  if (!doubt.harmless) return false;
  if (named_harmless_.contains(doubt.reason)) return true;
  if (named_harmless_.size() < most_reasons) named_harmless_.insert(doubt.reason);
  return false;
}

void LogDoubts::report_arrival(const Doubt& doubt) {
  const bool severe = is_severe(doubt);
  const bool has_own_count = severe || arrivals_.size() < most_reasons || arrivals_.contains(doubt.reason);
  const std::size_t count = ++arrivals_[has_own_count ? doubt.reason : ""];
  if (count <= arrivals_per_reason) report_(severe, doubt.subject + ": " + doubt.reason);
  if (count == arrivals_per_reason + 1)
    report_(severe, "further records like this are not named within this hour. To see them, run: hayward check");
}

}  // namespace hayward::tools
