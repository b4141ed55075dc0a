// Finds what a record asks for and Hayward does not do as it is written: an ACL that it cannot interpret or that never
// matches, and a config, quota, credential or token that it cannot use. No text contains the value of a config.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "schemas/records/access_control_entry_record.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/delegation_token_record.h"
#include "schemas/records/user_scram_credential_record.h"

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

}  // namespace hayward::tools
