// Report: what `hayward status` has learned from one controller. For Java's controller, the fields of Hayward's
// response are filled from Kafka's own requests. A number that Java does not tell is -1.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "schemas/messages/hayward_status_response.h"
#include "tools/lib/client/client.h"

namespace hayward::tools::status {

using Values = messages::HaywardStatusResponse;

// How many topics a pattern of the rules for topics matches.
struct RuleCount {
  std::int64_t matched = 0;
  std::int64_t checked = 0;  // it lacks the topics that the caller may not describe, and those that were not reached
};

// A voter fetches twice per second. One that neither answers nor fetches for this long has stopped, whereas one that
// only does not answer may be behind a firewall.
inline constexpr std::int64_t unreachable_ms = 1000;

struct Report {
  std::string address;
  Implementation implementation = Implementation::hayward;
  bool java_leads = false;                 // in a mixed quorum, this does not follow from `implementation`
  Values values;                           // its texts and arrays are in `client` or in `arena`
  std::vector<NodeId> unreachable_voters;  // they did not answer this command `unreachable_ms` before `values`
  std::map<std::string, std::int16_t> features;
  std::vector<key_store::CertificateInfo> certificates;
  std::map<std::string, RuleCount, std::less<>> rule_counts;  // by the name of the setting
  std::string why_no_metadata;                                // empty if the topics and brokers are known
  std::unique_ptr<Report> of_leader;  // for the verdict of a standby, which does not see the other voters
  std::unique_ptr<Client> client;
  std::unique_ptr<Arena> arena = std::make_unique<Arena>();

  bool is_java() const { return implementation == Implementation::java; }
};

}  // namespace hayward::tools::status
