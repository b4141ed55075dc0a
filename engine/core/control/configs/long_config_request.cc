// See long_config_request.h. The order of the fields is that of the schema of IncrementalAlterConfigsRequest.
#include "engine/core/control/configs/long_config_request.h"

#include <algorithm>

#include "engine/core/limits.h"

namespace hayward::core {
namespace {

constexpr std::size_t least_item_bytes = 4;  // of a resource or a config

Array<LongConfigRequest::AlterableConfig> read_configs(Reader& reader, bool flexible, Arena& arena) {
  Array<LongConfigRequest::AlterableConfig> configs;
  read_array(reader, {flexible, false, least_item_bytes}, arena, configs, [&](auto& config) {
    config.name = reader.read_string(flexible, arena);
    config.config_operation = reader.read_i8();
    config.value = reader.read_nullable_string(flexible, arena);
    if (flexible) skip_tagged_fields(reader);
  });
  return configs;
}

}  // namespace

LongConfigRequest::AlterConfigsResource LongConfigRequest::with_configs(const AlterConfigsResource& resource,
                                                                        Arena& arena) const {
  Reader reader(encoded_configs[static_cast<std::size_t>(&resource - resources.begin())]);
  return {resource.resource_type, resource.resource_name,
          read_configs(reader, version >= first_flexible_version, arena)};
}

LongConfigDecoder::LongConfigDecoder(Bytes body, std::int16_t version)
    : reader_(body),
      flexible_(version >= LongConfigRequest::first_flexible_version),
      resources_(reader_.read_count(flexible_, least_item_bytes)) {
  request_.version = version;
}

LongConfigDecoder::Progress LongConfigDecoder::step(WalkBudget& budget) {
  if (resources_ < 0) return Progress::malformed;
  const auto count = static_cast<std::size_t>(resources_);
  if (count > max_listed_resources) return Progress::too_large;
  request_.resources.reserve(arena_, count);
  request_.encoded_configs.reserve(arena_, count);
  while (request_.resources.size() < count) {
    if (budget.spent()) return Progress::unfinished;
    if (const Progress progress = read_resource(budget); progress != Progress::complete) return progress;
  }
  request_.validate_only = reader_.read_bool();
  if (flexible_) skip_tagged_fields(reader_);
  return reader_.ok() ? Progress::complete : Progress::malformed;
}

// One resource is the work of one step, so it has the limits of an ordinary request. The response repeats all names.
LongConfigDecoder::Progress LongConfigDecoder::read_resource(WalkBudget& budget) {
  constexpr std::size_t bytes_per_unit = 256;
  const std::size_t remaining = reader_.remaining();
  auto& resource = request_.resources.push_back(arena_);
  resource.resource_type = reader_.read_i8();
  resource.resource_name = reader_.read_string(flexible_, arena_);
  name_bytes_ += resource.resource_name.size();
  if (name_bytes_ > decoded_list_bytes) return Progress::too_large;

  const Bytes window = reader_.rest().first(std::min<std::size_t>(reader_.remaining(), max_request_bytes));
  Reader in_window(window);
  scratch_.reset();
  scratch_.limit_decoding(min_decoded_bytes);
  const std::size_t configs = read_configs(in_window, flexible_, scratch_).size();
  if (!in_window.ok())
    return scratch_.is_exhausted() || window.size() < reader_.remaining() ? Progress::too_large : Progress::malformed;
  request_.encoded_configs.push_back(arena_, reader_.read_raw(window.size() - in_window.remaining()));
  request_.most_configs = std::max(request_.most_configs, configs);
  if (flexible_) skip_tagged_fields(reader_);
  budget.charge(1 + (remaining - reader_.remaining()) / bytes_per_unit);
  return Progress::complete;
}

}  // namespace hayward::core
