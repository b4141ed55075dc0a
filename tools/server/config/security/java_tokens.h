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
  char32_t character = 0;           // the character itself, or the quote of a quoted string

  bool is(char32_t wanted) const { return kind == Kind::character && character == wanted; }
};

class JavaTokens {
 public:
  // In a JAAS file, words can also contain '*'.
  enum class Syntax { setting, file };

  explicit JavaTokens(std::string_view utf8, Syntax syntax = Syntax::setting);

  JavaToken next();
  // The line in which the latest token ends. The first line is 1.
  std::size_t line() const;

 private:
  static constexpr char32_t end = 0xFFFFFFFF;

  char32_t peek(std::size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : end; }
  bool is_word_part(char32_t c) const;
  void skip_line();
  bool skip_comment();
  JavaToken read_number();
  JavaToken read_word();
  JavaToken read_quoted(char32_t quote);
  char32_t read_escape();

  std::u32string text_;
  Syntax syntax_;
  std::size_t at_ = 0;
};

}  // namespace hayward::config
