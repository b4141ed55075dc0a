// See log_report.h.
#include "tools/lib/log_copy/log_report.h"

#include "engine/base/parse_number.h"
#include "tools/lib/client/addresses.h"

namespace hayward::tools::recovery {

void add_quorum_view(const QuorumView& view, core::Report& values) {
  Arena& arena = *values.arena;
  values.cluster_id = arena.copy(view.cluster_id);
  values.leader_id = view.leader;
  values.epoch = view.epoch;
  values.high_watermark = Offset{view.high_watermark};
  for (const ReplicaView& voter : view.voters) {
    auto& row = values.voters.push_back(arena);
    const std::size_t colon = voter.address.rfind(':');
    row.id = voter.id;
    row.directory_id = voter.directory;
    row.host = arena.copy(host_of(voter.address));
    row.port = parse_number<std::uint16_t>(voter.address.substr(colon + 1)).value_or(0);
    row.log_end_offset = Offset{voter.log_end};
    if (voter.id != view.leader) row.last_fetch_age_ms = voter.fetched_ago_ms.value_or(-1);
    row.caught_up_age_ms = voter.caught_up_ago_ms.value_or(-1);
  }
  for (const ReplicaView& observer : view.observers) {
    auto& row = values.observers.push_back(arena);
    row.id = observer.id;
    row.log_end_offset = Offset{observer.log_end};
    row.last_fetch_age_ms = observer.fetched_ago_ms.value_or(-1);
  }
}

}  // namespace hayward::tools::recovery
