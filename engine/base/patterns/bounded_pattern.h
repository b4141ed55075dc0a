// A regular expression of Java whose cost is limited, for patterns and texts that come from the network.
//
// PCRE2 can limit one match, but it does not tell how much work a match took. One request has thousands of names, so
// the work is counted here, in steps. The count depends only on the pattern and the text, never on a clock.
// Only one thread may use an object.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace hayward {

class BoundedPattern {
 public:
  static constexpr std::size_t max_bytes = 4096;

  // The error text contains the reason.
  static std::expected<BoundedPattern, std::string> compile(std::string_view pattern);

  // Returns whether the pattern matches the whole text, and subtracts the work from `steps`. A step takes up to 50 ns.
  // Returns nullopt if the match needs more steps or too much memory, or if the text is not valid UTF-8.
  std::optional<bool> matches(std::string_view text, std::size_t& steps) const;

 private:
  struct Compiled;
  explicit BoundedPattern(std::shared_ptr<const Compiled> compiled) : compiled_(std::move(compiled)) {}

  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace hayward
