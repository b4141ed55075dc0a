// The response to CreateTopics lists every config of the new topic, and looking them all up costs more than creating
// the topic. Most topics have no configs of their own, so their list is kept until a config of the brokers changes.
// Runs on shard 0.
#pragma once

#include "engine/core/image/configs.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/runtime/arena.h"

namespace hayward::core {

struct TopicDefaults {
  // The dynamic configs from which the list was made. Static configs do not change.
  ConfigMap own_node;
  ConfigMap cluster_default;
  Arena arena;
  Array<messages::CreateTopicsResponse::CreatableTopicConfigs> configs;
};

}  // namespace hayward::core
