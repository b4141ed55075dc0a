// See brokers.h.
#include "tools/commands/load/brokers.h"

#include "engine/core/metadata_version.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/runtime/assert.h"
#include "tools/commands/load/frame.h"
#include "tools/commands/load/observer.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t registration_version = 4;
constexpr std::int16_t heartbeat_version = 1;  // controllers before Kafka 4.3 do not support later versions

// In a heartbeat, the metadata offset begins this many bytes before the end. After it come two flags and the number of
// tagged fields.
constexpr std::size_t offset_before_end = 8 + 1 + 1 + 1;

Buffer heartbeat_frame(const LoadBroker& broker) {
  messages::BrokerHeartbeatRequest request;
  request.broker_id = broker.id;
  request.broker_epoch = broker.epoch;
  request.current_metadata_offset = Offset{broker.epoch.value};  // until set_metadata_offset() changes it
  Buffer frame = load_frame(request, heartbeat_version);
  Reader offset(Bytes(frame).last(offset_before_end));
  HAYWARD_ASSERT(offset.read_i64() == broker.epoch.value,
                 "the metadata offset is where set_metadata_offset() writes it");
  return frame;
}

}  // namespace

std::vector<LoadBroker> make_brokers(const std::vector<std::int32_t>& ids, Prng& prng) {
  std::vector<LoadBroker> brokers(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) {
    brokers[i].id = NodeId{ids[i]};
    brokers[i].incarnation = IncarnationId{prng.uuid()};
    brokers[i].directory = DirectoryId{prng.uuid()};
  }
  return brokers;
}

void set_metadata_offset(LoadBroker& broker, Offset last) {
  const MutableBytes frame(broker.heartbeat);
  Writer(frame.subspan(frame.size() - offset_before_end, 8)).write_i64(last.value);
}

Bytes next_heartbeat(LoadBroker& broker) {
  if (broker.observer != nullptr) set_metadata_offset(broker, broker.observer->last_read());
  return broker.heartbeat;
}

Bytes RegisterWork::request(std::size_t slot) {
  const LoadBroker& broker = brokers_.all[slot];
  asked_[slot - brokers_.first] = true;
  arena_.reset();
  messages::BrokerRegistrationRequest request;
  request.broker_id = broker.id;
  request.cluster_id = cluster_id_;
  request.incarnation_id = broker.incarnation;
  // Only a port that is really ours is registered. Otherwise the controller would connect to a port of some other
  // program.
  if (broker.port != 0) request.listeners.push_back(arena_, {"LOAD", model_broker_host, broker.port, 0});
  const auto add_feature = [&](std::string_view name) {
    const core::FeatureInfo range = core::supported_feature(name, false);
    request.features.push_back(arena_, {range.name, range.min, range.max});
  };
  for (const core::FeatureInfo& known : core::known_features()) add_feature(known.name);
  add_feature(core::metadata_version_feature);
  request.rack.reset();
  request.log_dirs.push_back(arena_, broker.directory);
  frame_ = load_frame(request, registration_version);
  return frame_;
}

std::optional<ErrorCode> RegisterWork::handle_response(std::size_t slot, Bytes body) {
  ++answered_;
  arena_.reset();
  messages::BrokerRegistrationResponse response;
  Reader reader(body);
  if (!decode(reader, registration_version, arena_, response)) return std::nullopt;
  if (response.error_code == ErrorCode::none) {
    LoadBroker& broker = brokers_.all[slot];
    broker.epoch = broker.last_epoch = response.broker_epoch;
    broker.heartbeat = heartbeat_frame(broker);
    broker.fenced = true;
  }
  return response.error_code;
}

bool HeartbeatWork::has_next(std::size_t slot) {
  if (until_ == Until::unfenced) return brokers_.all[slot].fenced;
  return until_ == Until::stopped || !begun_[slot - brokers_.first];
}

Bytes HeartbeatWork::request(std::size_t slot) {
  begun_[slot - brokers_.first] = true;
  return next_heartbeat(brokers_.all[slot]);
}

bool HeartbeatWork::finished() const {
  if (until_ == Until::stopped) return false;
  return (until_ == Until::unfenced ? unfenced_ : answered_) == brokers_.count;
}

std::optional<ErrorCode> HeartbeatWork::handle_response(std::size_t slot, Bytes body) {
  ++answered_;
  arena_.reset();
  messages::BrokerHeartbeatResponse response;
  Reader reader(body);
  if (!decode(reader, heartbeat_version, arena_, response)) return std::nullopt;
  LoadBroker& broker = brokers_.all[slot];
  if (response.error_code == ErrorCode::none) {
    if (broker.fenced && !response.is_fenced) ++unfenced_;
    broker.fenced = response.is_fenced;
    if (until_ == Until::unfenced) broker.running = !broker.fenced;
  }
  return response.error_code;
}

}  // namespace hayward::tools
