// The names of simulated controllers, which all follow from their ids, and the unit of simulated time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "engine/core/effect.h"
#include "tests/sim/oracle/oracle.h"

namespace hayward::sim {

inline constexpr std::int64_t ms = 1'000'000;  // in nanoseconds

// The host name of controller N is host-N.
inline constexpr std::string_view host_prefix = "host-";

inline DirectoryId directory_of(Id id) { return DirectoryId{Uuid{0xd1, static_cast<std::uint64_t>(id)}}; }

// Some requests contain only the address of the peer, not its id. Then the id is in the host name.
inline Id id_of(const core::SendToPeer& request) {
  return request.peer.value >= 0 ? request.peer.value : std::stoi(request.endpoint.host.substr(host_prefix.size()));
}

}  // namespace hayward::sim
