// The limits for connections, from server.properties and from changes at run time.
#include "tools/server/run/connection_limits.h"

#include <gtest/gtest.h>

namespace hayward::tools {
namespace {

constexpr const char* overrides = "max.connections.per.ip.overrides";

TEST(ConnectionLimits, LimitsCanChangeAtRunTimeEvenIfTheFileHasHostNames) {
  const Properties file = resolve_host_names({{overrides, "localhost:7, [::2]:8"}, {"max.connections", "100"}});
  NodeSettings changed;
  changed.own = {{"max.connections", "5"}};
  const ReadLimits read = read_connection_limits(file, changed);
  EXPECT_EQ(read.faults, std::vector<std::string>{});
  EXPECT_EQ(read.limits.connections, 5);
  EXPECT_EQ(read.limits.per_address_overrides, (std::map<std::string, std::int32_t>{{"127.0.0.1", 7}, {"::2", 8}}));
}

TEST(ConnectionLimits, AnInvalidLimitDoesNotDisableTheOtherLimits) {
  NodeSettings changed;
  changed.defaults = {{overrides, "monitor.example.com:500,10.0.0.1:6"}, {"max.connections", "70"}};
  changed.own = {{"max.connections", "many"}};
  changed.connection_rates = {{"10.0.0.2", 3}};
  const ReadLimits read = read_connection_limits({}, changed);
  EXPECT_EQ(read.faults.size(), 2u);
  EXPECT_EQ(read.limits.connections, 70);
  EXPECT_EQ(read.limits.of_address("10.0.0.1"), 6);
  EXPECT_EQ(read.limits.address_rates.size(), 1u);
}

TEST(ConnectionLimits, SomeDescriptorsAreReservedForTheLog) {
  EXPECT_EQ(read_connection_limits({}, {}, 900).limits.connections, 900);
  EXPECT_EQ(read_connection_limits({{"max.connections", "5000"}}, {}, 900).limits.connections, 900);
  EXPECT_EQ(read_connection_limits({{"max.connections", "100"}}, {}, 900).limits.connections, 100);
}

TEST(ConnectionLimits, WrongOverridesAreRefused) {
  const auto fault = [](const std::string& value) {
    return read_connection_limits(resolve_host_names({{overrides, value}}), {}).faults.at(0);
  };
  EXPECT_EQ(fault("127.0.0.1"), std::string(overrides) + " contains invalid addresses : 127.0.0.1");
  EXPECT_EQ(fault("no such host:5"), std::string(overrides) + " contains invalid addresses : no such host");
  EXPECT_NE(fault("127.0.0.1:x").find("expected a number"), std::string::npos);
}

}  // namespace
}  // namespace hayward::tools
