// Reads a pattern for the names of topics, and finds the mistakes that would make it match less than was meant.
//
// People write such a pattern as they do for `kafka-topics --topic`, which turns commas into '|' and removes spaces and
// the surrounding quotes. Kafka does this blindly, which breaks a{1,3} and [a, b]. Here it happens only in an
// alternative that no topic name can match as it is written. So a pattern never loses a name that it matches as a plain
// regular expression, and a pattern without such an alternative keeps its meaning.
// Only one thread may use an object.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "engine/base/patterns/bounded_pattern.h"

namespace hayward {

struct TopicPattern {
  // Fails only if `text` is no valid regular expression. The error text contains the reason.
  static std::expected<TopicPattern, std::string> read(std::string_view text);

  BoundedPattern pattern;
  // Names a part that is probably wrong, and the cure. If it is empty, the pattern can still be one that matches
  // nothing, such as (?=a)b.
  std::string mistake;
  // False for a pattern such as orders*, which may do what was meant. It deserves a warning, but no refusal.
  bool is_clearly_wrong = false;
};

}  // namespace hayward
