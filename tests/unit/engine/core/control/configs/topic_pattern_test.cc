// Tests how a pattern for topics is read: as `kafka-topics --topic` does, but without the loss of any name.
#include "engine/base/patterns/topic_pattern.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "engine/base/prng.h"

namespace hayward {
namespace {

using TopicNames = std::vector<std::string>;

TopicNames names_that_match(const BoundedPattern& pattern, const TopicNames& names) {
  TopicNames matching;
  for (const std::string& name : names) {
    std::size_t steps = 1'000'000;
    if (pattern.matches(name, steps).value()) matching.push_back(name);
  }
  return matching;
}

TEST(TopicPatterns, AListIsReadAsKafkaTopicsReadsIt) {
  const TopicNames names = {"orders", "payments", "orderspayments", "order", "other"};
  for (const char* text : {"orders,payments", "orders, payments", "orders | payments", "orders,payments,",
                           ",orders,,payments", "\"orders,payments\"", "'orders|payments'", "\" orders , payments \"",
                           "(orders, payments)", "( orders|payments )", "^orders$,^payments$", "(?i)ORDERS,PAYMENTS",
                           "(order,payment)s", "\\Qorders\\E,payments", "or[d,]ers,payments{1,3}",
                           "(?x) orders , payments # both, really", "ord(ers,ERS)|payments"}) {
    const TopicPattern read = TopicPattern::read(text).value();
    EXPECT_EQ(names_that_match(read.pattern, names), (TopicNames{"orders", "payments"})) << text;
    EXPECT_EQ(read.mistake, "") << text;
  }
}

TEST(TopicPatterns, CommasAndSpacesOfTheSyntaxKeepTheirMeaning) {
  const TopicNames names = {"a", "b", "aa", "ab", "aaaa", "A", "a.b", "1"};
  for (const char* text :
       {"a{1,3}", "a{2,}", "[a,b]",           "[a, b]+",   "[^,]+",     "[],a]",     "a,?b",           "a ?b",
        "a\\.b",  "(?i)a", "(?x) a b # c, d", "\\Qa.b\\E", "\\s*a\\s*", "(a|)b",     "(?!b).*",        "(?!.*\\s).*",
        "\\d+",   "\\w+",  "_*[a-z]+",        "[a]*",      "(a)\\1",    "a(?<=^a)b", "(?iu)\\u212a|a", ".*"}) {
    const TopicPattern read = TopicPattern::read(text).value();
    EXPECT_EQ(names_that_match(read.pattern, names), names_that_match(BoundedPattern::compile(text).value(), names))
        << text;
    EXPECT_EQ(read.mistake, "") << text;
  }
}

TEST(TopicPatterns, AMistakeNamesThePartAndTheCure) {
  const std::pair<const char*, const char*> mistakes[] = {
      {"orders;payments", "No topic name can match 'orders;payments'"},
      {"audit,orders payments", "match 'orders payments'"},
      {"/orders/", "match '/orders/'"},
      {"orders|(eu|u/s)-.*", "match 'u/s'"},
      {"\"orders\",\"payments\"", "match 'orders\"'"},
      {"orders\\,payments", "No topic name"},
      {"\\Qorders,payments\\E", "No topic name"},
      {"orders,\tpayments", "No topic name"},
      {"orders # important", "No topic name"},
      {"“orders”", "match '“orders”'"},
      {"aufträge", "No topic name"},
      {"orders\\s+", "No topic name"},
      {"orders[/:]eu", "No topic name"},
      {"payments-%", "No topic name"},
      {"$TOPICS", "No topic name"},
      {"orders^eu", "No topic name"},
      {"a{250}", "No topic name"},
      {"(?!tmp-,test-).*", "match 'tmp-,test-'"},
      {"\"\"", "leave the value empty"},
      {",", "leave the value empty"},
      {"^$", "leave the value empty"},
      {"True", "no switch"},
      {"orders*", "Write .* for any text"},
      {"orders,payments-*", "In 'payments-*', * only repeats"},
      {"orders,*-prod", "Write .*"},
      {"orders, *-prod", "Write .*"},
      {"(app-*-events|x)", "Write .*"},
      {"^prod\\.*", "Write .*"},
      {"\"*\"", "Write .*"},
      {"[orders,payments]", "without the square brackets"},
      {"[\"orders\", \"payments\"]", "without the square brackets"},
      {"[orders|payments]", "without the square brackets"},
      {"orders-d+", "lost a backslash"},
      {"a-z+", "lost its square brackets"},
  };
  for (const auto& [text, expected] : mistakes) {
    const std::string mistake = TopicPattern::read(text).value().mistake;
    EXPECT_TRUE(mistake.contains(expected)) << text << ": " << mistake;
  }
  for (const char* text : {"*", "*-prod", "orders|*"})
    EXPECT_TRUE(TopicPattern::read(text).error().ends_with("Write .* for any text")) << text;
}

// Makes patterns from pieces, and judges them by all short names.
class RandomTopicPatterns : public testing::Test {
 protected:
  RandomTopicPatterns() {
    for (std::size_t i = 0; names_[i].size() < 3; ++i) {
      for (const char c : {'a', 'b', 'A', '-'}) names_.push_back(names_[i] + c);
    }
    names_.erase(names_.begin());
  }
  std::string draw(const std::vector<std::string_view>& pieces) {
    std::string text;
    for (std::size_t left = 1 + prng_.below(7); left > 0; --left) text += pieces[prng_.below(pieces.size())];
    return text;
  }

  static constexpr int rounds = 6000;
  Prng prng_{1};
  TopicNames names_{""};
  // No piece needs a character that a name cannot have.
  std::vector<std::string_view> pieces_ = {"a",    "b",   "a",   "-",  ".",  "[a,b]", "[^ ,]", "a{1,2}", "b{0,}",
                                           "a,?",  "b ?", "\\-", "|",  "(",  ")",     "(a|b)", ".*",     "b+",
                                           "(?i)", "(?!", "(?>", ")?", ")+", ")?+",   "(?=",   "\\1",    "\\Qa\\E"};
};

TEST_F(RandomTopicPatterns, APatternThatWorksKeepsItsMeaning) {
  int valid = 0;
  for (int round = 0; round < rounds; ++round) {
    const std::string text = draw(pieces_);
    const auto before = BoundedPattern::compile(text);
    const auto read = TopicPattern::read(text);
    ASSERT_EQ(read.has_value(), before.has_value()) << text;
    if (!read) continue;
    ++valid;
    ASSERT_EQ(names_that_match(read->pattern, names_), names_that_match(*before, names_)) << text;
    ASSERT_FALSE(read->mistake.starts_with("No topic name")) << text;
  }
  EXPECT_GT(valid, rounds / 10);
}

TEST_F(RandomTopicPatterns, NoPatternLosesANameOrBecomesInvalid) {
  pieces_.insert(pieces_.end(), {",", ",", ", ", " ", "\"", "'", ";", "\\,", "\\Q,\\E", "(?x)", "#", "*", "^", "$",
                                 "(a,b)", "(?!a,b)", "(?>a,b|ab)", "(a,b)?+", "(?<!a,b)"});
  int widened = 0;
  for (int round = 0; round < 3 * rounds; ++round) {
    const std::string text = draw(pieces_);
    const auto before = BoundedPattern::compile(text);
    const auto read = TopicPattern::read(text);
    ASSERT_EQ(read.has_value(), before.has_value()) << text;
    if (!read) continue;
    const TopicNames old_names = names_that_match(*before, names_);
    ASSERT_EQ(names_that_match(read->pattern, old_names), old_names) << text;
    if (names_that_match(read->pattern, names_) != old_names) ++widened;
  }
  EXPECT_GT(widened, 100);
}

TEST_F(RandomTopicPatterns, AListWithoutAMistakeMeansWhatItMeansToKafka) {
  int compared = 0;
  for (int round = 0; round < rounds; ++round) {
    const std::string text = draw({"a", "b", "-", ".*", "[ab]", "b+", ",", ",", " ", "|", "\"", "'", "(a, b)"});
    const TopicPattern read = TopicPattern::read(text).value();
    if (!read.mistake.empty()) continue;
    ++compared;
    // These are the steps of Kafka's TopicFilter.
    std::string kafkas = text;
    std::ranges::replace(kafkas, ',', '|');
    std::erase(kafkas, ' ');
    kafkas.erase(0, kafkas.find_first_not_of("\"'"));
    kafkas.erase(kafkas.find_last_not_of("\"'") + 1);
    ASSERT_EQ(names_that_match(read.pattern, names_), names_that_match(BoundedPattern::compile(kafkas).value(), names_))
        << text;
  }
  EXPECT_GT(compared, rounds / 10);
}

}  // namespace
}  // namespace hayward
