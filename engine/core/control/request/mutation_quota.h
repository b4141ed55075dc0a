// The quota controller_mutation_rate (KIP-599): how many partitions per second a client may create and delete. As in
// Kafka, the active controller enforces it with a token bucket per user, per client id, or per pair of both. One
// operation may take more tokens than the bucket holds. Further operations are then refused until the balance is back
// at 0. The buckets are not stored: a new active controller starts with full buckets.
// Owner: the node owns the buckets, each request owns a MutationQuota. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "engine/base/time.h"
#include "engine/core/image/quotas.h"

namespace hayward::core {

// The quota that applies to a client: the key of its token bucket, and the rate at which the bucket is refilled.
struct MutationRate {
  std::pair<std::string, std::string> client;  // user and client id; each is empty if the quota does not depend on it
  double per_second = 0;
};

// The most specific quota for this client, in Kafka's order: user quotas before client id quotas, named entities before
// defaults. nullopt: the client has no quota.
std::optional<MutationRate> mutation_rate_of(const ClientQuotas& quotas, const std::string& user,
                                             std::string_view client_id);

class MutationBuckets {
 public:
  // A full bucket holds the tokens of `burst_s` seconds.
  explicit MutationBuckets(double burst_s) : burst_s_(burst_s) {}

  // The balance of the client's bucket at the time `now`. The reference is valid until the next call.
  double& tokens(const MutationRate& rate, MonoTime now);
  std::size_t size() const { return buckets_.size(); }

 private:
  struct Bucket {
    double tokens = 0;
    double burst = 0;
    double per_second = 0;
    MonoTime updated;
    double tokens_at(MonoTime now) const;
  };
  void remove_idle(MonoTime now);

  double burst_s_;
  std::map<std::pair<std::string, std::string>, Bucket> buckets_;
  // Above this number of buckets, idle buckets are removed. Otherwise clients could fill the memory by inventing new
  // ids.
  std::size_t cleanup_size_ = 1024;
};

// Charges one request to the bucket of its client.
class MutationQuota {
 public:
  // `strict`: refuse operations while the balance is below 0. Old clients do not know the error code of a refused
  // operation. So their operations are accepted, and the response only asks the clients to wait (throttle time).
  MutationQuota(MutationBuckets& buckets, std::optional<MutationRate> rate, bool strict, MonoTime now)
      : buckets_(buckets), rate_(std::move(rate)), strict_(strict), now_(now) {}

  // Takes one token per partition. False: the operation must be refused with THROTTLING_QUOTA_EXCEEDED; no token was
  // taken.
  bool charge(std::size_t partitions);
  // Gives back all tokens that this request has taken, because it will be decided again.
  void refund();
  // How long the client should wait before its next request; 0 if it does not have to wait.
  std::int32_t throttle_time_ms() const { return throttle_time_ms_; }

 private:
  void set_throttle_time(double tokens);

  MutationBuckets& buckets_;
  std::optional<MutationRate> rate_;
  bool strict_;
  MonoTime now_;
  std::size_t charged_ = 0;
  std::int32_t throttle_time_ms_ = 0;
};

}  // namespace hayward::core
