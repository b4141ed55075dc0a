// Tests which users a PLAIN listener accepts.
#include "tools/server/security/sasl/mechanisms.h"

#include <gtest/gtest.h>

namespace hayward::tools {
namespace {

using State = net::sasl::Step::State;

State log_in_as_alice(const std::string& module) {
  config::SaslMechanism plain{.name = "PLAIN", .login = {}};
  plain.login.module = "org.apache.kafka.common.security." + module;
  plain.login.options.emplace("user_alice", config::Secret("secret"));
  config::SaslSettings settings;
  settings.mechanisms = {plain};
  const auto mechanisms = make_server_mechanisms(settings, {});
  const std::string_view token("\0alice\0secret", 13);
  return mechanisms->front()->begin()->handle(std::as_bytes(std::span(token)), 0).state;
}

TEST(PlainUsers, OnlyPlainLoginModuleDefinesPlainUsers) {
  EXPECT_EQ(log_in_as_alice("plain.PlainLoginModule"), State::complete);
  EXPECT_EQ(log_in_as_alice("scram.ScramLoginModule"), State::failed);
}

}  // namespace
}  // namespace hayward::tools
