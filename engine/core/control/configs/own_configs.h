// Decides about every broker config whose name is in Hayward's own namespace. Kafka stores a broker config that it does
// not know, so a misspelt name, or a setting that only works in the file, would be accepted and do nothing. Therefore
// only the names that work at run time pass: the rules for topics, the switches and the marks, each cluster-wide.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hayward::core {

struct OwnConfigFault {
  enum class Kind : std::uint8_t {
    no_effect,  // the name or the place is wrong
    invalid,    // the value cannot be read
    mistake,    // the value is obeyed, but it probably does something else than was meant
  };

  // Continues a sentence that begins with the stored config.
  std::string problem() const;
  // The error text for a request that sets the config.
  std::string refusal(std::string_view name, std::string_view value) const;

  Kind kind = Kind::no_effect;
  std::string reason;
  bool is_certain = true;  // otherwise the value may be meant, so a request can set it
};

// Also true for a name in other case, with spaces around it, or with the prefix of a listener.
bool is_own_config(std::string_view name);

// Whether the name is that of a mark (marks.h), or begins like one.
bool resembles_mark(std::string_view name);

// Returns nullopt if the config works, or if it is not one of Hayward's. `broker` is empty for a cluster-wide config.
std::optional<OwnConfigFault> find_own_config_fault(std::string_view broker, std::string_view name,
                                                    std::string_view value);

}  // namespace hayward::core
