// LogDoubts: names everything in the metadata log that Hayward does not obey as it is written (record_doubts.cc), so
// that no rule is dropped without a word.
//
// It reads the records, because the image lacks the configs that replay skips, and because the image is complete only
// when there is a leader. At a start and for `hayward check`, it names what is still set at the end of the log. Later,
// it names each such record as it arrives, up to a number of lines for each hour.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "schemas/records/access_control_entry_record.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/delegation_token_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/user_scram_credential_record.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

struct Doubt {
  std::string subject;     // names the ACL, the topic, the user, ...
  std::string reason;      // what Hayward does, and the cure. Similar records have the same reason
  bool locks_out = false;  // Hayward may deny clients that Java lets in
  bool harmless = false;   // nothing needs to be done
};

// What decides whether a broker config concerns this controller.
struct ConfigScope {
  std::string node_id;
  std::vector<std::string> listener_prefixes;  // such as "listener.name.controller."
};

std::optional<Doubt> doubt_about(const records::AccessControlEntryRecord& record);
std::optional<Doubt> doubt_about(const records::ConfigRecord& record, const ConfigScope& scope);
std::optional<Doubt> doubt_about(const records::ClientQuotaRecord& record);
std::optional<Doubt> doubt_about(const records::UserScramCredentialRecord& record);
std::optional<Doubt> doubt_about(const records::DelegationTokenRecord& record);

class LogDoubts {
 public:
  // `severe`: the authorizer may deny clients that Java lets in.
  using Report = std::function<void(bool severe, const std::string& line)>;

  LogDoubts(const config::ServerConfig& config, Report report);

  // Call this for the batches of the newest snapshot, and then for those of the log after it.
  void load_batch(Bytes batch);
  // Reports what the loaded batches have left, the severe things first, and `most` subjects for each reason.
  void loaded(std::size_t most);
  // Call this after each event of the controller.
  void follow(MonoTime now, const core::Effects& effects);

 private:
  // What a later record can replace or delete: the type of the record, a resource, and a key of this resource.
  using Place = std::tuple<records::RecordType, std::string, std::string>;

  void read_batch(Bytes batch);
  void read_record(const records::Frame& frame);
  void read_snapshot_part(const core::WriteSnapshotPart& part);
  void forget_topic(TopicId id);
  void set(Place place, std::optional<Doubt> doubt);
  void report_arrival(const Doubt& doubt);
  bool is_harmless_repeat(const Doubt& doubt);
  bool is_severe(const Doubt& doubt) const { return has_authorizer_ && doubt.locks_out; }

  ConfigScope scope_;
  bool has_authorizer_;
  Report report_;
  Arena arena_;

  bool loading_ = true;
  std::map<Place, Doubt> doubts_;               // only while loading
  std::map<TopicId, std::string> topic_names_;  // only while loading
  // Sorting all names would take a third of a start. They move to topic_names_ only if a deletion can end a doubt.
  std::deque<std::pair<TopicId, std::string>> unsorted_topics_;

  Buffer snapshot_rest_;  // the beginning of a batch whose end is in the next part of the leader's snapshot
  MonoTime hour_began_{0};
  std::map<std::string, std::size_t> arrivals_;  // of this hour, by reason
  // Strimzi writes some configs again at each reconciliation. So a harmless reason is named only once.
  std::set<std::string> named_harmless_;
};

}  // namespace hayward::tools
