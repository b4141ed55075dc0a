// HandlerContext: the input of every request handler in engine/core/control. A handler reads the image and the request.
// It puts the new records into a RecordList, and returns the response. It never changes the image, and it adds no
// records for an item that fails. Strings and arrays of the response live in the context's arena.
// Owner: the node (engine/core/node/node.h), which creates one context per request. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "engine/base/prng.h"
#include "engine/base/time.h"
#include "engine/core/start.h"
#include "engine/core/types.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Authorizer;     // engine/core/authorizer/authorizer.h
class Image;          // engine/core/image/image.h
class MutationQuota;  // engine/core/control/request/mutation_quota.h
class RecordList;     // engine/core/image/record_list.h

// The authenticated client of a request. Without SASL or TLS it is User:ANONYMOUS. In an Envelope request, a broker
// names the client whose request it forwards.
struct Principal {
  std::string type = "User";
  std::string name = "ANONYMOUS";
  bool token_authenticated = false;
};

struct RequestContext {
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;
  Principal principal;
  bool forwarded = false;  // a broker forwarded the request in an Envelope
  std::string_view listener;
  ClientAddress client_address;
  Time now;
  MonoTime arrival;
  std::optional<std::string_view> client_id;
};

// A log directory that a broker has lost. HandlerContext lists it until all its partitions have been updated.
struct LostDirectory {
  NodeId broker;
  DirectoryId directory;
  friend constexpr auto operator<=>(const LostDirectory&, const LostDirectory&) = default;
};

// What elections must know about brokers after a failover (control/brokers/broker_life.h, invariant L15).
class AwaitedBrokers {
 public:
  virtual ~AwaitedBrokers() = default;
  virtual bool is_awaited(NodeId broker) const = 0;  // it may not learn of a change
  virtual bool is_overdue(NodeId broker) const = 0;  // Java's controller would have fenced it by now
};

struct TopicDefaults;
class TopicRules;

struct HandlerContext {
  const Image& image;
  const NodeConfig& config;
  const RequestContext& request;
  Offset next_offset;  // where the first record of this request will be written
  Arena& arena;
  Prng& prng;
  const Authorizer& authorizer;  // handlers do not use it directly, but call is_allowed() of control/request/access.h
  // Brokers that are being fenced or shut down in slices. Handlers must not make them leader, ISR member or first
  // replica of a new partition. In ascending order.
  std::span<const NodeId> ineligible_brokers{};
  // Replicas in these directories must not lead a partition or be in an ISR. In ascending order.
  std::span<const LostDirectory> lost_directories{};
  // Those of the `ineligible_brokers` that are being unregistered. They get no new replicas. In ascending order.
  std::span<const NodeId> unregistering_brokers{};
  // Counts the partitions that the client creates and deletes; nullptr: no limit.
  MutationQuota* mutation_quota = nullptr;
  // Gets a text for the log if the client lacks a permission (see control/request/access.h); nullptr: no log.
  std::string* denied = nullptr;
  TopicDefaults* topic_defaults = nullptr;          // nullptr: they are not kept between requests
  TopicRules* topic_rules = nullptr;                // nullptr: their patterns are compiled for each request
  const AwaitedBrokers* awaited_brokers = nullptr;  // nullptr: no broker is awaited longer than by Java's controller
  // Brokers have copied the logs of these directories to new ones. In ascending order.
  std::span<const LostDirectory> copied_directories{};
};

// Kafka's error text for a user operation that is too large.
inline constexpr std::string_view excessively_large = "Unable to perform excessively large batch operation.";

}  // namespace hayward::core
