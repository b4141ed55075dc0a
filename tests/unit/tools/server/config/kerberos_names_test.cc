// sasl.kerberos.principal.to.local.rules. The expected results come from Kafka's own class KerberosShortNamer.
#include "tools/server/config/security/kerberos_names.h"

#include <gtest/gtest.h>

namespace hayward::config {
namespace {

// The name of the user; "none" if the connection must be closed.
std::string map(const std::vector<std::string>& rules, std::string_view principal) {
  const auto names = KerberosNames::parse(rules, "LAB");
  if (!names) return names.error();
  return names->apply(principal).value_or("none");
}

TEST(KerberosNames, ANameInTheDefaultRealmIsMappedToItsFirstPart) {
  EXPECT_EQ(map({"DEFAULT"}, "alice@LAB"), "alice");
  EXPECT_EQ(map({"DEFAULT"}, "kafka/h1@LAB"), "kafka");
  EXPECT_EQ(map({"DEFAULT"}, "alice@OTHER"), "none");
  EXPECT_EQ(map({"DEFAULT"}, "a/b/c@LAB"), "none");
  EXPECT_EQ(map({}, "alice"), "alice") << "without a realm";
}

TEST(KerberosNames, RulesMapPrincipalsToUserNames) {
  const std::vector<std::string> other = {"RULE:[1:$1@$0](.*@OTHER)s/@.*//", "DEFAULT"};
  EXPECT_EQ(map(other, "alice@OTHER"), "alice");
  EXPECT_EQ(map(other, "bob@LAB"), "bob");
  EXPECT_EQ(map(other, "bob@THIRD"), "none");
  EXPECT_EQ(map({"RULE:[2:$1-$2]"}, "kafka/h1@LAB"), "kafka-h1");
  EXPECT_EQ(map({"RULE:[2:$1@$2]"}, "kafka/h1@LAB"), "none") << "the name of a user has no @";
  EXPECT_EQ(map({"RULE:[1:$1]s/a/x/"}, "banana@LAB"), "bxnana");
  EXPECT_EQ(map({"RULE:[1:$1]s/a/x/g"}, "banana@LAB"), "bxnxnx");
  EXPECT_EQ(map({"RULE:[1:$1]s/(b)a/$1-/"}, "banana@LAB"), "b-nana");
  EXPECT_EQ(map({"RULE:[1:$1]/L"}, "ALICE@LAB"), "alice");
  EXPECT_EQ(map({"RULE:[1:$1]s/a/b/U"}, "alice@LAB"), "BLICE");
  EXPECT_EQ(map({"RULE:[2:$1]"}, "alice@LAB"), "none");
  EXPECT_EQ(map({"RULE:[1:$3]"}, "alice@LAB"), "none");
}

TEST(KerberosNames, InvalidRulesAreRefused) {
  EXPECT_EQ(map({"rule"}, "a@LAB"), "Invalid rule: rule");
  EXPECT_EQ(map({"DEFAULTS"}, "a@LAB"), "Invalid rule: `DEFAULTS`, unmatched substring: `S`");
  EXPECT_EQ(map({"RULE:[1:$1]x"}, "a@LAB"), "Invalid rule: `RULE:[1:$1]x`, unmatched substring: `x`");
  EXPECT_NE(map({"RULE:[1:$1](a"}, "a@LAB").find("unmatched substring: `(a`"), std::string::npos);
  EXPECT_NE(map({"RULE:[1:$1]([)"}, "a@LAB").find("Invalid rule"), std::string::npos);
}

}  // namespace
}  // namespace hayward::config
