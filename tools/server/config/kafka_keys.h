// Every key of server.properties that Kafka or Hayward defines, with its type, default, valid values, and what Hayward
// does with it.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/core/control/configs/config_definition.h"

namespace hayward::config {

using Type = core::ConfigType;

enum class Use {
  honoured,  // has the same effect as in Kafka
  security,  // read for each listener whose protocol needs it (tools/server/config/security); no effect on other
             // listeners
  unused,    // a controller's key that has no effect in Hayward; a log line at start names it
  broker,    // a broker's key that has no effect on any controller; a log line at start names it
  refused,   // not supported yet: Hayward starts only if the key is absent or has its default value
};

struct Key {
  std::string_view name;
  Type type;
  std::string_view default_value;  // "" for none
  std::string_view valid;          // "[min,...]", "[min,...,max]" or a list such as "[a, b]"; "": every value is valid
  Use use;
};

// nullptr when `name` is neither one of Kafka's keys nor one of Hayward's own (hayward.*).
const Key* find_key(std::string_view name);

// Returns the known key that is most similar to `name`, or "" if none is similar. A key is similar if its edit distance
// to `name` is at most a third of the length of `name`.
std::string_view nearest_key(std::string_view name);

// Checks the type and the range of a value. The result is Kafka's error text, or nullopt when the value is fine. The
// text contains `shown` in place of the value, so that a value from a config provider stays hidden.
std::optional<std::string> check_value(const Key& key, std::string_view value, std::string_view shown);

}  // namespace hayward::config
