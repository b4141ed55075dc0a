// JavaTokens: splits text into words, quoted strings and single characters exactly as java.io.StreamTokenizer does for
// JAAS lines: the same escapes, comments and numbers.
// Owner: the reader of one JAAS line. Runs at start-up.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hayward::config {

struct JavaToken {
  enum class Kind { end, word, quoted, number, character };
  Kind kind = Kind::end;
  std::optional<std::string> text;  // only set for a word or a quoted string
  char32_t character = 0;           // only set for Kind::character

  bool is(char32_t wanted) const { return kind == Kind::character && character == wanted; }
};

class JavaTokens {
 public:
  explicit JavaTokens(std::string_view utf8);

  JavaToken next();

 private:
  static constexpr char32_t end = 0xFFFFFFFF;

  char32_t peek(std::size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : end; }
  void skip_line();
  bool skip_comment();
  JavaToken read_number();
  JavaToken read_word();
  JavaToken read_quoted(char32_t quote);
  char32_t read_escape();

  std::u32string text_;
  std::size_t at_ = 0;
};

}  // namespace hayward::config
