// The texts of events (event_log.h). They name chosen fields, so a secret in a record cannot appear by accident.
// Runs on shard 0.
#pragma once

#include "engine/core/node/node_state.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/records/frame.h"

namespace hayward::core::events {

// A record with a text that is too long cannot be decoded. The image then refuses it, and its event is dropped.
template <class Record>
Record decoded(const records::Frame& frame, Arena& arena) {
  return records::decode_body<Record>(frame, arena).value_or(Record{});
}

// These functions copy the little that they need. The returned Text does the formatting.

// `image` does not have the record yet.
Text record_text(const Image& image, const records::Frame& frame);
// `image` has the PartitionChangeRecord.
Text partition_text(Kind kind, const Image& image, const records::Frame& frame);
// `image` has the record, which has changed the number of partitions below their minimum ISR by `more_below`.
Text min_isr_text(const Image& image, const records::Frame& frame, std::int64_t more_below);
// `what` is a constant.
Text broker_text(const BrokerRegistration& broker, const char* what);

std::string refusal_reason(const NodeState& node, const messages::BrokerRegistrationRequest& request, ErrorCode error);

}  // namespace hayward::core::events
