#include "tools/server/config/authorizer_config.h"

#include <string_view>

#include "tools/server/config/settings.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view standard_authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
constexpr std::string_view super_users_key = "super.users";
constexpr std::string_view allow_everyone_key = "allow.everyone.if.no.acl.found";

std::vector<std::string> read_super_users(const std::string& value, Faults& faults) {
  std::vector<std::string> users = split_list(value, ';');
  for (const std::string& user : users) {
    if (user.find(':') == std::string::npos) {
      faults.push_back(std::string(super_users_key) + ": expected Type:name;Type:name, found \"" + user + "\"");
    }
  }
  return users;
}

void read_authorizer(const Properties& properties, core::AuthorizerConfig& authorizer, Faults& faults,
                     std::vector<std::string>& notes) {
  const std::string name = Settings(properties).text("authorizer.class.name");
  if (name.empty()) {
    for (const std::string_view key : {super_users_key, allow_everyone_key}) {
      if (properties.contains(std::string(key)))
        notes.push_back(std::string(key) + " has no effect without authorizer.class.name");
    }
    return;
  }
  if (name != standard_authorizer) {
    faults.push_back("authorizer.class.name: expected " + std::string(standard_authorizer) + " or nothing, found \"" +
                     name + "\": no other is supported by Hayward. Keep this node on Kafka's own controller");
    return;
  }
  authorizer.enabled = true;
  authorizer.super_users = read_super_users(Settings(properties).text(super_users_key), faults);
  authorizer.allow_everyone_if_no_acl_found = lower(Settings(properties).text(allow_everyone_key)) == "true";
}

void read_tokens(const Properties& properties, core::NodeConfig& node) {
  // Like Kafka 3.9, accept the old name of the key.
  const bool has_new_name = properties.contains("delegation.token.secret.key");
  const std::string secret_key =
      Settings(properties).text(has_new_name ? "delegation.token.secret.key" : "delegation.token.master.key");
  if (!secret_key.empty()) node.delegation_token_secret_key = secret_key;
  const Settings settings(properties);
  settings.integer("delegation.token.max.lifetime.ms", node.delegation_token_max_lifetime_ms);
  settings.integer("delegation.token.expiry.time.ms", node.delegation_token_expiry_time_ms);
  settings.integer("delegation.token.expiry.check.interval.ms", node.delegation_token_expiry_check_interval_ms);
}

}  // namespace

void read_authorizer_and_tokens(const Properties& properties, core::NodeConfig& node, Faults& faults,
                                std::vector<std::string>& notes) {
  read_authorizer(properties, node.authorizer, faults, notes);
  read_tokens(properties, node);
}

}  // namespace hayward::config
