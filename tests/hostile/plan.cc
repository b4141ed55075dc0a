// See plan.h.
#include "tests/hostile/plan.h"

#include <algorithm>
#include <random>

#include "engine/core/node/requests/served_apis.h"

namespace hayward::hostile {

std::vector<const Catalogue::Entry*> Plan::requests() const {
  std::vector<const Catalogue::Entry*> chosen;
  for (const Catalogue::Entry& entry : catalogue_.requests()) {
    if (choice_.api.empty() || entry.name == choice_.api) chosen.push_back(&entry);
  }
  return chosen;
}

std::vector<int> Plan::versions(const Catalogue::Entry& request) const {
  if (choice_.version >= 0) return {choice_.version};
  const core::ServedApi& api = *core::find_served(static_cast<std::int16_t>(*request.table->key));
  if (choice_.only_newest) return {api.max_version};
  std::vector<int> versions{api.min_version};
  if (api.first_flexible_version > api.min_version && api.first_flexible_version < api.max_version)
    versions.push_back(api.first_flexible_version);
  if (api.max_version > api.min_version) versions.push_back(api.max_version);
  return versions;
}

bool Plan::wants(const Possible& possible) const {
  return choice_.shapes.empty() || std::ranges::find(choice_.shapes, possible.shape) != choice_.shapes.end();
}

void Plan::send_single_changes(bool forwarded, const std::function<bool(const Case&)>& send) const {
  for (const Catalogue::Entry* request : requests()) {
    for (const int version : versions(*request)) {
      const Case valid{request, version, forwarded, {}};
      send(valid);
      for (const Possible& possible : possible_edits(catalogue_, valid)) {
        for (const std::size_t size : choice_.sizes) {
          if (!wants(possible)) break;
          Case changed = valid;
          changed.edits.push_back({possible.path, possible.shape, size});
          if (!send(changed) || !possible.sized) break;
        }
      }
    }
  }
}

std::vector<Case> Plan::random(std::uint64_t seed) const {
  std::mt19937_64 bits(seed);
  const auto below = [&](std::size_t n) { return static_cast<std::size_t>(bits() % n); };
  const auto one_of = [&](const auto& all) { return all[below(all.size())]; };
  std::vector<Case> sequence(1 + below(4));
  for (Case& trial : sequence) {
    trial.request = one_of(requests());
    trial.version = one_of(versions(*trial.request));
    trial.forwarded = below(2) == 0;
    const std::vector<Possible> possible = possible_edits(catalogue_, trial);
    for (std::size_t edits = possible.empty() ? 0 : below(4); edits > 0; --edits) {
      const Possible chosen = one_of(possible);
      trial.edits.push_back({chosen.path, chosen.shape, one_of(choice_.sizes)});
    }
  }
  return sequence;
}

}  // namespace hayward::hostile
