// What `hayward status` has learned from one controller: its report, and what only the command can see. For Java's
// controller, the report is filled from Kafka's own requests and from a copy of the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/core/node/report.h"
#include "tools/lib/client/client.h"

namespace hayward::tools::status {

// A voter fetches twice per second. One that neither answers nor fetches for this long has stopped, whereas one that
// only does not answer may be behind a firewall.
inline constexpr std::int64_t unreachable_ms = 1000;

struct Report {
  std::string address;
  Implementation implementation = Implementation::hayward;
  bool java_leads = false;                 // in a mixed quorum, this does not follow from `implementation`
  core::Report values;                     // what Hayward's controller has sent is stored in `client`
  std::vector<NodeId> unreachable_voters;  // they did not answer this command `unreachable_ms` before `values`
  std::map<std::string, std::int16_t> features;
  std::vector<key_store::CertificateInfo> certificates;
  std::string why_no_metadata;        // empty if the topics and brokers are known
  std::unique_ptr<Report> of_leader;  // for the verdict of a standby, which does not see the other voters
  std::unique_ptr<Client> client;

  bool is_java() const { return implementation == Implementation::java; }
};

}  // namespace hayward::tools::status
