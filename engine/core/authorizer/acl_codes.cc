#include "engine/core/authorizer/acl_codes.h"

#include <array>
#include <cstddef>
#include <span>

namespace hayward::core {
namespace {

// A later Kafka can store any code.
std::string_view name_or_unknown(std::span<const std::string_view> names, std::size_t code) {
  return names[code < names.size() ? code : 0];
}

}  // namespace

std::string_view name_of(AclOperation operation) {
  static constexpr std::array<std::string_view, 16> names{"UNKNOWN",
                                                          "ANY",
                                                          "ALL",
                                                          "READ",
                                                          "WRITE",
                                                          "CREATE",
                                                          "DELETE",
                                                          "ALTER",
                                                          "DESCRIBE",
                                                          "CLUSTER_ACTION",
                                                          "DESCRIBE_CONFIGS",
                                                          "ALTER_CONFIGS",
                                                          "IDEMPOTENT_WRITE",
                                                          "CREATE_TOKENS",
                                                          "DESCRIBE_TOKENS",
                                                          "TWO_PHASE_COMMIT"};
  return name_or_unknown(names, static_cast<std::size_t>(operation));
}

std::string_view name_of(ResourceType type) {
  static constexpr std::array<std::string_view, 8> names{
      "UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
  return name_or_unknown(names, static_cast<std::size_t>(type));
}

}  // namespace hayward::core
