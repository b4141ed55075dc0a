// See topic_pattern.h.
#include "engine/base/patterns/topic_pattern.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "engine/base/parse_number.h"
#include "engine/base/patterns/java_syntax.h"
#include "engine/base/unicode.h"

namespace hayward {
namespace {

using ItemKind = PatternItem::Kind;
using Choices = std::span<const PatternChoice>;

constexpr std::string_view topic_characters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
constexpr std::size_t longest_topic_name = 249;
// This length stands for a part that no name can match.
constexpr std::size_t impossible = longest_topic_name + 1;
// Each class is compiled to test it, and the pattern comes from the network. Further classes count as possible.
constexpr std::size_t most_tested_classes = 64;
constexpr std::size_t longest_quoted_part = 40;
constexpr std::string_view wildcard_advice = "Write .* for any text";

std::string as_utf8(std::u32string_view characters) {
  std::string text;
  for (const char32_t c : characters) append_character(text, c);
  return text;
}

// Whether the item is one of these characters, without an escape and without a quantifier.
bool is_bare(const PatternItem& item, std::u32string_view characters) {
  return item.text.size() == 1 && item.quantifier.empty() && characters.contains(item.text[0]);
}

// Whether the item is a character that stands for itself, such as a or \.
bool is_literal(const PatternItem& item) {
  return item.kind == ItemKind::character && item.text != U"." &&
         (item.text.size() == 1 || item.text == U"\\." || item.text == U"\\-" || item.text == U"\\_");
}

std::size_t fewest_repetitions(std::string_view quantifier) {
  if (quantifier.empty() || quantifier[0] == '+') return 1;
  if (quantifier[0] != '{') return 0;
  return parse_number<std::size_t>(quantifier.substr(1, quantifier.find_first_of(",}") - 1)).value_or(1);
}

// Finds the fewest characters that a part of a pattern takes from a topic name. The result is never too high, so
// `impossible` is a proof.
class ShortestMatch {
 public:
  std::size_t of(const PatternChoice& choice) {
    if (const auto known = choices_.find(&choice); known != choices_.end()) return known->second;
    std::size_t length = 0;
    bool has_ended = false;
    for (const PatternItem& item : choice.items) {
      const std::size_t times = std::min(fewest_repetitions(item.quantifier), impossible);
      if (times == 0) continue;
      const std::size_t more = times * of_one(item);
      const bool is_misplaced = (has_ended && more > 0) || (item.kind == ItemKind::start && length > 0);
      length = is_misplaced ? impossible : std::min(length + more, impossible);
      has_ended = has_ended || item.kind == ItemKind::end;
    }
    return choices_[&choice] = length;
  }

 private:
  std::size_t of_one(const PatternItem& item) {
    if (item.kind == ItemKind::character) return is_possible(item) ? 1 : impossible;
    if (item.choices.empty() || item.kind == ItemKind::negative_look) return 0;
    std::size_t least = impossible;
    for (const PatternChoice& choice : item.choices) least = std::min(least, of(choice));
    return item.kind == ItemKind::look_around && least < impossible ? 0 : least;
  }

  bool is_possible(const PatternItem& item) {
    if (item.text.size() == 1 && item.text[0] < 128) return topic_characters.contains(static_cast<char>(item.text[0]));
    const std::string search = ".*?(?" + item.flags + ":" + as_utf8(item.text) + ").*";
    if (const auto known = classes_.find(search); known != classes_.end()) return known->second;
    if (classes_.size() == most_tested_classes) return true;
    const auto compiled = BoundedPattern::compile(search);
    std::size_t steps = 10'000;
    return classes_[search] = !compiled || compiled->matches(topic_characters, steps) != false;
  }

  std::map<const PatternChoice*, std::size_t> choices_;
  std::map<std::string, bool> classes_;
};

// A shell's wildcard is a valid regular expression with another meaning: payments-* does not match payments-eu.
// Nobody wants to repeat a separator, but ab*c and _*schemas may be meant as they are written.
bool looks_like_wildcard(const PatternChoice& choice, bool guesses) {
  const auto is_plain = [](const PatternItem& item) {
    return is_literal(item) || item.text == U"." || item.kind == ItemKind::start || item.kind == ItemKind::end;
  };
  const auto has_star = [&](const PatternItem& item) {
    const bool is_separator = is_literal(item) && std::u32string_view(U"._-").contains(item.text.back());
    return is_literal(item) && item.quantifier == "*" && (guesses || (is_separator && &item != &choice.items.front()));
  };
  return std::ranges::all_of(choice.items, is_plain) && std::ranges::any_of(choice.items, has_star);
}

bool has_comma(const PatternChoice& choice) {
  return std::ranges::any_of(choice.items, [](const PatternItem& item) { return is_bare(item, U",;"); });
}

// The list [orders,payments] is a valid class, which matches one letter.
bool looks_like_list(const PatternChoice& choice, bool guesses) {
  if (choice.items.size() != 1 || !choice.items[0].quantifier.empty()) return false;
  const std::u32string& text = choice.items[0].text;
  const auto is_small_letter = [](char32_t c, bool) { return c >= 'a' && c <= 'z'; };
  return text.starts_with('[') && (guesses || text.contains(',') || text.contains('|')) &&
         !std::ranges::search_n(text, 3, true, is_small_letter).empty();
}

// Returns the advice for \d+ that has become d+, or for [a-z]+ that has become a-z+; empty if there is no such part.
std::string_view advice_on_lost_syntax(std::span<const PatternItem> items, bool guesses) {
  for (std::size_t i = 0; i < items.size(); ++i) {
    const PatternItem& item = items[i];
    if (item.quantifier.empty() || item.quantifier[0] == '?') continue;
    if (guesses &&
        ((item.text == U"d" && item.quantifier[0] != '*') || (item.text == U"w" && item.quantifier[0] == '+')))
      return "has probably lost a backslash, which shells and properties files remove. Write [0-9] or [a-zA-Z0-9_]";
    const std::u32string range = i < 2 ? U"" : items[i - 2].text + items[i - 1].text + item.text;
    if (range == U"a-z" || range == U"A-Z" || range == U"0-9")
      return "has probably lost its square brackets, which --add-config removes. Use --add-config-file";
  }
  return {};
}

// One text of a pattern, and what can be said about it.
class PatternReview {
 public:
  explicit PatternReview(std::string_view text) : text_(to_characters(text)), choices_(outline_java_pattern(text)) {}

  std::string as_kafka_reads_it() {
    std::map<std::size_t, std::u32string_view> edits;
    edit_separators(choices_, false, edits);
    if (!choices_.empty()) {
      remove_quotes(choices_.front().items.begin(), choices_.front().items.end(), edits);
      remove_quotes(choices_.back().items.rbegin(), choices_.back().items.rend(), edits);
    }
    std::u32string edited;
    for (std::size_t i = 0; i < text_.size(); ++i)
      edited += edits.contains(i) ? edits.at(i) : std::u32string_view(text_).substr(i, 1);
    return as_utf8(edited);
  }

  TopicPattern judge(BoundedPattern pattern) {
    if (std::string clear = clear_mistake(); !clear.empty()) return {std::move(pattern), std::move(clear), true};
    return {std::move(pattern), first_mistake(choices_, true, true), false};
  }

 private:
  using Edits = std::map<std::size_t, std::u32string_view>;

  std::string clear_mistake() {
    const auto is_empty = [](const PatternChoice& choice) {
      const auto is_anchor = [](const PatternItem& i) { return i.kind == ItemKind::start || i.kind == ItemKind::end; };
      return std::ranges::all_of(choice.items, is_anchor);
    };
    if (std::ranges::all_of(choices_, is_empty))
      return "It matches only the empty name. To turn the setting off, leave the value empty";
    if (const std::string word = to_lower(as_utf8(text_)); word == "true" || word == "false")
      return "The value is a pattern for names, and no switch. Write .* for all topics, or leave it empty for none";
    return first_mistake(choices_, true, false);
  }

  // A further alternative can make a look-around or an atomic group reject a name. So these are only edited as part of
  // an alternative that is impossible as a whole.
  void edit_separators(Choices choices, bool is_in_impossible, Edits& edits) {
    for (const PatternChoice& choice : choices) {
      const bool is_impossible = is_in_impossible || shortest_.of(choice) == impossible;
      if (is_impossible) edit_commas_and_spaces(choice.items, edits);
      for (const PatternItem& item : choice.items) {
        const bool is_possessive = item.quantifier.size() > 1 && item.quantifier.ends_with('+');
        if (is_impossible || (item.kind == ItemKind::group && !is_possessive))
          edit_separators(item.choices, is_impossible, edits);
      }
    }
  }

  // Kafka also removes the space in "orders payments", and then matches neither. Here it stays, and is a mistake.
  static void edit_commas_and_spaces(std::span<const PatternItem> items, Edits& edits) {
    const auto is_space = [](const PatternItem& item) { return is_bare(item, U" "); };
    for (auto at = items.begin(); at != items.end();) {
      if (is_bare(*at, U",")) edits[at->position] = U"|";
      const auto end = std::find_if_not(at, items.end(), is_space);
      if (at == items.begin() || end == items.end() || is_bare(*(at - 1), U",") || is_bare(*end, U",")) {
        for (const PatternItem& space : std::span(at, end)) edits[space.position] = U"";
      }
      at = std::max(end, at + 1);
    }
  }

  static void remove_quotes(auto at, const auto& end, Edits& edits) {
    for (; at != end && is_bare(*at, U"\"' "); ++at) edits[at->position] = U"";
  }

  std::string first_mistake(Choices choices, bool are_whole_names, bool guesses) {
    for (const PatternChoice& choice : choices) {
      if (are_whole_names && looks_like_list(choice, guesses))
        return quoted(choice) + " matches only names of one character. Write a list without the square brackets";
      if (are_whole_names && looks_like_wildcard(choice, guesses))
        return "In " + quoted(choice) + ", * only repeats the character before it. " + std::string(wildcard_advice);
      for (const PatternItem& item : choice.items) {
        // (?!.*\s) forbids what no name has, which does no harm. (?!a,b) was meant to forbid two names.
        if (item.kind == ItemKind::negative_look && std::ranges::none_of(item.choices, has_comma)) continue;
        const bool is_whole = are_whole_names && choice.items.size() == 1;
        if (std::string inner = first_mistake(item.choices, is_whole, guesses); !inner.empty()) return inner;
      }
      if (shortest_.of(choice) == impossible) {
        return "No topic name can match " + quoted(choice) +
               ". A name has 1 to 249 ASCII letters, digits, '.', '_' and '-'. Separate names with |";
      }
      if (const auto advice = advice_on_lost_syntax(choice.items, guesses); !advice.empty())
        return quoted(choice) + " " + std::string(advice);
    }
    return {};
  }

  std::string quoted(const PatternChoice& choice) const {
    const std::size_t size = choice.end - choice.begin;
    return "'" + as_utf8(std::u32string_view(text_).substr(choice.begin, std::min(size, longest_quoted_part))) +
           (size > longest_quoted_part ? "...'" : "'");
  }

  const std::u32string text_;
  const std::vector<PatternChoice> choices_;
  ShortestMatch shortest_;
};

}  // namespace

std::expected<TopicPattern, std::string> TopicPattern::read(std::string_view text) {
  auto written = BoundedPattern::compile(text);
  if (!written) {
    const bool has_wildcard = written.error().starts_with("Dangling") && text.contains('*');
    return std::unexpected(written.error() + (has_wildcard ? ". " + std::string(wildcard_advice) : ""));
  }
  PatternReview review(text);
  if (const std::string edited = review.as_kafka_reads_it(); edited != text) {
    if (auto pattern = BoundedPattern::compile(edited)) return PatternReview(edited).judge(std::move(*pattern));
  }
  return review.judge(std::move(*written));
}

}  // namespace hayward
