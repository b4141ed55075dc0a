// Defines broker_config_keys() of broker_configs.h. The table itself is in broker_config_keys.inc.
// Owner: engine/core/control; constant data. Runs on any shard.
#include <array>

#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/own_defaults.h"

namespace hayward::core {
namespace {

#define KEY(name, type, value, kind, valid, use) \
  BrokerKey{name, ConfigType::type, default_in_hayward(name, value), BrokerKey::Kind::kind},
constexpr auto broker_keys = std::to_array<BrokerKey>({
#include "engine/core/control/configs/broker_config_keys.inc"
});

}  // namespace

std::span<const BrokerKey> broker_config_keys() { return broker_keys; }

}  // namespace hayward::core
