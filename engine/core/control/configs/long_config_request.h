// Decodes an IncrementalAlterConfigs request in steps. MirrorMaker repeats all configs of all topics in one request,
// which is too long to be decoded in one step, and whose decoded form would be even larger. So the configs of each
// resource are only checked here. They stay encoded until the resource has its turn.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>

#include "engine/core/image/walk_budget.h"
#include "schemas/messages/incremental_alter_configs_request.h"

namespace hayward::core {

// Its `resources` have no configs.
struct LongConfigRequest : messages::IncrementalAlterConfigsRequest {
  std::int16_t version = 0;
  Array<Bytes> encoded_configs{};  // for each resource
  std::size_t most_configs = 0;    // of one resource

  // `resource` must be an element of `resources`.
  AlterConfigsResource with_configs(const AlterConfigsResource& resource, Arena& arena) const;
};

class LongConfigDecoder {
 public:
  enum class Progress : std::uint8_t { unfinished, complete, malformed, too_large };

  // The request refers to `body` and to this object.
  LongConfigDecoder(Bytes body, std::int16_t version);
  Progress step(WalkBudget& budget);
  const LongConfigRequest& request() const { return request_; }

 private:
  Progress read_resource(WalkBudget& budget);

  Reader reader_;
  const bool flexible_;
  const std::int32_t resources_;
  std::size_t name_bytes_ = 0;
  Arena arena_;
  Arena scratch_;  // for the configs of one resource
  LongConfigRequest request_;
};

}  // namespace hayward::core
