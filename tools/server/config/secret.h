// Secret: text that must not be shown, like a password or a private key. A stream prints "[hidden]" instead, as Kafka
// does. Code that passes a Secret to fmt does not compile.
// Owner: the object that holds the setting. Any shard may read it.
#pragma once

#include <ostream>
#include <string>
#include <utility>

#include "engine/base/secret_parts.h"

namespace hayward::config {

class Secret {
 public:
  Secret() = default;
  explicit Secret(std::string text) : text_(std::move(text)) {}

  // The text itself. Never pass it to a log line or an error text.
  const std::string& reveal() const { return text_; }

  friend std::ostream& operator<<(std::ostream& out, const Secret&) { return out << hidden_text; }

 private:
  std::string text_;
};

}  // namespace hayward::config
