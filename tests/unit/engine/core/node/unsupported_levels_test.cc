// The text for a broker that does not fit the feature levels of the cluster.
#include "engine/core/node/events/unsupported_levels.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "schemas/runtime/arena.h"

namespace hayward::core::events {
namespace {

struct BrokerRange {
  const char* feature;
  std::int16_t lowest, highest;
};

// The cluster has level 1 of kraft.version and of group.version.
std::string refusal_at(std::int16_t metadata_version, const std::vector<BrokerRange>& ranges) {
  Features features;
  Offset changed_at{1};
  std::optional<std::int16_t> first = metadata_version, second = 1;
  features.exchange("metadata.version", first, changed_at);
  features.exchange("group.version", second, changed_at);
  Arena arena;
  messages::BrokerRegistrationRequest request;
  for (const BrokerRange& range : ranges) {
    auto& feature = request.features.push_back(arena);
    feature.name = range.feature;
    feature.min_supported_version = range.lowest;
    feature.max_supported_version = range.highest;
  }
  return explain_unsupported_levels(features, 1, request);
}

TEST(UnsupportedLevels, TheReleasesAreNamedEvenIfAnotherFeatureComesFirst) {
  EXPECT_EQ(refusal_at(33, {{"group.version", 0, 0}, {"metadata.version", 7, 30}}),
            "the cluster has metadata.version 4.4-IV2, but the broker supports at most 4.3-IV0. "
            "Upgrade the broker to Kafka 4.4 or later. The level cannot be lowered. Only if the cluster is new and has "
            "no data, you can instead empty the directories of all controllers and brokers, and format them again with "
            "`--release-version 4.3`");
}

TEST(UnsupportedLevels, ADowngradeIsAdvisedOnlyIfNoFormatHasChanged) {
  EXPECT_TRUE(refusal_at(29, {{"metadata.version", 7, 27}}).ends_with("downgrade --release-version 4.1`"));
  EXPECT_FALSE(refusal_at(30, {{"metadata.version", 7, 27}}).contains("downgrade"));
  EXPECT_TRUE(refusal_at(33, {{"metadata.version", 1, 2}})
                  .ends_with("at most level 2. Upgrade the broker to Kafka 4.4 or later"));
}

TEST(UnsupportedLevels, ABrokerCanAlsoBeTooNew) {
  EXPECT_TRUE(refusal_at(7, {{"metadata.version", 21, 99}}).contains("needs at least 3.9-IV0. Raise the level"));
}

TEST(UnsupportedLevels, OtherFeaturesHaveTheirOwnCure) {
  EXPECT_TRUE(refusal_at(33, {{"metadata.version", 7, 33}}).ends_with("downgrade --feature group.version=0`"));
  EXPECT_TRUE(refusal_at(33, {{"metadata.version", 7, 33}, {"group.version", 0, 1}}).ends_with("cannot be lowered"));
}

TEST(UnsupportedLevels, ANameOfTheClientNeverBecomesPartOfACommand) {
  for (const BrokerRange& range : {BrokerRange{"a; b", 1, 2}, {"a; b", -5, -3}})
    EXPECT_FALSE(refusal_at(33, {range}).contains("--feature a"));
}

}  // namespace
}  // namespace hayward::core::events
