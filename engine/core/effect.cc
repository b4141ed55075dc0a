// See effect.h.
#include "engine/core/effect.h"

#include <utility>

namespace hayward::core {

template <class E>
void Effects::push_back(E effect) {
  emplace_back(std::move(effect));
}

template void Effects::push_back(Effect);
template void Effects::push_back(Append);
template void Effects::push_back(PersistQuorumState);
template void Effects::push_back(Truncate);
template void Effects::push_back(Reply);
template void Effects::push_back(ReplyWithRecords);
template void Effects::push_back(ReplyWithSnapshotBytes);
template void Effects::push_back(CloseConnection);
template void Effects::push_back(SendToPeer);
template void Effects::push_back(WriteSnapshot);
template void Effects::push_back(WriteSnapshotPart);
template void Effects::push_back(ArmTimer);
template void Effects::push_back(ResetLeases);
template void Effects::push_back(GrantLease);
template void Effects::push_back(DropLease);
template void Effects::push_back(PublishBroker);
template void Effects::push_back(WithdrawBroker);
template void Effects::push_back(SignOfLife);
template void Effects::push_back(PublishClusterAccess);
template void Effects::push_back(PublishLog);
template void Effects::push_back(LogLine);
template void Effects::push_back(Fail);
template void Effects::push_back(Stopped);
template void Effects::push_back(WatchBroker);
template void Effects::push_back(ProbeBrokers);

}  // namespace hayward::core
