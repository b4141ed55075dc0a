// See secret_configs.h.
#include "engine/core/control/configs/secret_configs.h"

#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/image/configs.h"

namespace hayward::core {

bool is_secret_config(std::int8_t resource_type, std::string_view key, std::string_view value) {
  if (!is_supported_config(resource_type, key)) return true;
  if (static_cast<ConfigResourceType>(resource_type) != ConfigResourceType::broker) return false;
  if (is_topic_rule(key) || is_switch(key)) return false;
  return is_sensitive(broker_config_type(key)) || key.ends_with(".url") || !secret_parts(key, value).empty();
}

}  // namespace hayward::core
