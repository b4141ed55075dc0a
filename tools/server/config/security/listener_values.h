// ListenerValues: the settings of one listener. For each key, "listener.name.<listener>.<key>" takes precedence over
// "<key>", which takes precedence over Kafka's default.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/properties.h"
#include "tools/server/config/secret.h"

namespace hayward::config {

// Returns the prefix of a listener's settings: "listener.name.controller." for CONTROLLER. Kafka reads the prefix in
// lower case only.
std::string listener_prefix(std::string_view listener);

class ListenerValues {
 public:
  // `properties` must outlive this object, and the types and ranges of their values must have been checked before.
  ListenerValues(const Properties& properties, std::string_view listener)
      : properties_(properties), prefix_(listener_prefix(listener)) {}

  // Returns the value without white space at both ends. nullopt: the key is not set and has no default.
  std::optional<std::string> find(std::string_view key) const;
  // Reads only the setting "listener.name.<listener>.<key>".
  std::optional<std::string> find_prefixed(std::string_view key) const;
  // Reads only the setting "listener.name.<listener>.<mechanism>.<key>", with the mechanism in lower case.
  std::optional<std::string> find_of_mechanism(std::string_view mechanism, std::string_view key) const;

  std::string text(std::string_view key) const { return find(key).value_or(""); }
  std::optional<Secret> secret(std::string_view key) const;
  // Returns the items of a list without repetitions.
  std::vector<std::string> list(std::string_view key) const;
  std::int64_t integer(std::string_view key) const;
  bool boolean(std::string_view key) const;

 private:
  std::optional<std::string> given(const std::string& name) const;

  const Properties& properties_;
  std::string prefix_;
};

}  // namespace hayward::config
