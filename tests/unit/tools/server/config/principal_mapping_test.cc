// ssl.principal.mapping.rules. The expected results come from Kafka's own class SslPrincipalMapper.
#include "tools/server/config/security/principal_mapping.h"

#include <gtest/gtest.h>

namespace hayward::config {
namespace {

constexpr const char* kafka1 = "CN=kafka1,OU=ops,O=ACME,L=Kassel,ST=Hessen,C=DE";

// The mapped name; "refused" when the rules are invalid; "none" when the connection must be closed.
std::string map_name(const std::string& rules, const std::string& name) {
  const auto mapping = PrincipalMapping::parse(rules);
  if (!mapping) return "refused";
  return mapping->apply(name).value_or("none");
}

TEST(PrincipalMapping, AppliesTheFirstRuleThatMatchesTheWholeName) {
  EXPECT_EQ(map_name("DEFAULT", kafka1), kafka1);
  EXPECT_EQ(map_name("", kafka1), "none");
  EXPECT_EQ(map_name("RULE:^CN=(.*?),OU=ops.*$/$1/", kafka1), "kafka1");
  EXPECT_EQ(map_name("RULE:^CN=(.*?),OU=dev.*$/$1/", kafka1), "none");
  EXPECT_EQ(map_name("RULE:^CN=(.*?),OU=dev.*$/$1/,DEFAULT", kafka1), kafka1);
  EXPECT_EQ(map_name("DEFAULT,RULE:^CN=(.*)$/$1/", "CN=x"), "CN=x");
  EXPECT_EQ(map_name("RULE:CN=kafka1/x/", kafka1), "none");
  EXPECT_EQ(map_name("  RULE:^CN=(.*),O=a$/$1/  ,  RULE:^CN=(.*)$/second-$1/L ,DEFAULT", "CN=X"), "second-x");
}

TEST(PrincipalMapping, ChangesCaseAsJavaDoes) {
  EXPECT_EQ(map_name("RULE:^CN=(.*?),OU=ops.*$/$1/L", "CN=KaFka1,OU=ops,O=ACME"), "kafka1");
  EXPECT_EQ(map_name("RULE:^CN=(.*?),OU=ops.*$/$1/U", kafka1), "KAFKA1");
  EXPECT_EQ(map_name("RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L", kafka1), "kafka1");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/$1/U", "CN=stra\xC3\x9F\x65"), "STRASSE");
}

TEST(PrincipalMapping, UnderstandsJavasRegularExpressions) {
  EXPECT_EQ(map_name("RULE:^CN=(.*?),(.*)$/$2-$1/", "CN=a,O=b"), "O=b-a");
  EXPECT_EQ(map_name("RULE:^CN=(\\w*).*$/$1/", "CN=kafka1.example.com,O=b"), "kafka1");
  EXPECT_EQ(map_name("RULE:^CN=(.*?),O=Acme\\\\, Inc\\.$/$1/", "CN=x,O=Acme\\, Inc."), "x");
  EXPECT_EQ(map_name("RULE:(?i)^cn=(.*)$/$1/", "CN=x"), "x");
  EXPECT_EQ(map_name("RULE:^CN=([a-z]+(?=,)).*$/$1/", "CN=abc,O=d"), "abc");
  EXPECT_EQ(map_name("RULE:.*/admin/", "CN=x,O=y"), "adminadmin") << "the pattern also matches the empty end";
}

TEST(PrincipalMapping, RulesMayContainSlashesAndCommas) {
  EXPECT_EQ(map_name("RULE:^CN=(.*?)\\/(.*)$/$1_$2/", "CN=http/host"), "http_host");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/user\\/$1/", "CN=x"), "user/x");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/a,b-$1/", "CN=x"), "a,b-x");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/$1/L,", "CN=X"), "x");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$//", "CN=x"), "");
}

TEST(PrincipalMapping, ReplacementsMayContainGroups) {
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/$0/", "CN=x"), "CN=x");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/$12/", "CN=x"), "x2");
  EXPECT_EQ(map_name("RULE:^CN=(.*?),OU=ops.*$/$1@$2/", "CN=kafka1,OU=ops"), "kafka1@$2");
  EXPECT_EQ(map_name("RULE:^CN=.*$/$1/", "CN=x"), "none") << "the start succeeds, each name fails";
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/$/", "CN=x"), "none");
  EXPECT_EQ(map_name("RULE:^CN=(.*)$/\\$1/", "CN=x"), "$1");
  EXPECT_EQ(map_name("RULE:^CN=(?<n>.*)$/${n}/", "CN=x"), "x");
}

TEST(PrincipalMapping, InvalidRulesStopTheStart) {
  for (const char* rules : {"RULE:^CN=([^/]*)$/$1/", "RULE:^CN=(.*)$/$1", "RULE:^CN=(.*)$/$1/l", "RULE:^CN=(.*)$/$1/g",
                            "RULE:^CN=(.*)$/$1/LU", "rule:^CN=(.*)$/$1/", "default", "DEFAULT,garbage",
                            "RULE:a/b/ RULE:c/d/", "RULE:^CN=($/$1/"})
    EXPECT_EQ(map_name(rules, "CN=x"), "refused") << rules;
  EXPECT_EQ(PrincipalMapping::parse("RULE:foo").error(), "Invalid rule: `RULE:foo`, unmatched substring: `RULE:foo`");
}

TEST(PrincipalMapping, AnExpressionThatTakesTooLongMatchesNothing) {
  EXPECT_EQ(map_name("RULE:^(a+)+$/x/", std::string(60, 'a') + "!"), "none");
  EXPECT_EQ(map_name("RULE:^(a+)+$|.*!/guest/,DEFAULT", std::string(60, 'a') + "!"), "none") << "no later rule counts";
}

}  // namespace
}  // namespace hayward::config
