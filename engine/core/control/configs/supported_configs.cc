// Defines is_supported_config() of engine/core/image/configs.h. During replay, the image ignores configs that this
// version does not know. An old log can contain configs that later versions of Kafka have removed.
// Owner: engine/core/control; constant data. Runs on any shard.
#include "engine/core/control/configs/client_metrics_configs.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/configs/group_configs.h"
#include "engine/core/control/configs/old_topic_configs.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/image/configs.h"

namespace hayward::core {

bool is_supported_config(std::int8_t type, std::string_view key) {
  switch (static_cast<ConfigResourceType>(type)) {
    case ConfigResourceType::topic:
      return find_key(topic_config_keys(), key) != nullptr || find_key(old_topic_config_keys(), key) != nullptr;
    case ConfigResourceType::broker: return true;
    case ConfigResourceType::client_metrics: return find_key(client_metrics_config_keys(), key) != nullptr;
    case ConfigResourceType::group: return find_key(group_config_keys(), key) != nullptr;
  }
  return false;
}

}  // namespace hayward::core
