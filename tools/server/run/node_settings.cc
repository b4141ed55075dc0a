#include "tools/server/run/node_settings.h"

#include <algorithm>
#include <utility>

#include "engine/core/image/image.h"

namespace hayward::tools {
namespace {

constexpr const char* address_entity = "ip";

Properties to_properties(const core::ConfigMap& configs) { return {configs.begin(), configs.end()}; }

// Returns the quota connection_creation_rate of each client address. The map of quotas is sorted, so all entities of
// the type "ip" follow each other.
std::map<std::optional<std::string>, double> connection_rates(const core::ClientQuotas& quotas) {
  std::map<std::optional<std::string>, double> rates;
  const auto& all = quotas.all();
  for (auto at = all.lower_bound({{address_entity, std::nullopt}});
       at != all.end() && at->first.begin()->first == address_entity; ++at) {
    const auto rate = at->second.find("connection_creation_rate");
    if (rate != at->second.end()) rates[at->first.begin()->second] = rate->second;
  }
  return rates;
}

}  // namespace

const NodeSettings* CommittedSettings::take_changed(const core::Node& node, NodeId self) {
  const core::NodeView view = node.view();
  if (!view.image_is_whole || view.applied_commit == looked_at_) return nullptr;
  looked_at_ = view.applied_commit;
  const core::Image& image = node.image();
  const Offset image_end{image.last_offset().value + 1};
  // There can be thousands of quotas, so a commit that changes none of the settings must not read them.
  if (std::exchange(read_at_, image.node_setting_changes()) != image.node_setting_changes()) {
    NodeSettings present{
        to_properties(image.configs().of(core::ConfigResourceType::broker, std::to_string(self.value))),
        to_properties(image.configs().of(core::ConfigResourceType::broker, "")),
        connection_rates(image.client_quotas()),
    };
    if (present != settings_) {
      settings_ = std::move(present);
      committed_from_ = image_end;
      taken_ = false;
    }
  }
  committed_from_ = std::min(committed_from_, image_end);  // a former leader may have undone the end of its image
  if (taken_ || view.applied_commit < committed_from_) return nullptr;
  taken_ = true;
  return &settings_;
}

}  // namespace hayward::tools
