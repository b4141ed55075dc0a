// Real shells read the lines of a script back as the text that was meant, and run nothing of it.
#include "tools/commands/history/undo/shell.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "engine/base/prng.h"
#include "tests/sim/seeds.h"
#include "tests/unit/temporary_folder.h"
#include "tools/commands/history/words.h"
#include "tools/lib/base/disk.h"
#include "tools/server/process/printable.h"

namespace hayward::tools::history {
namespace {

std::string random_name(Prng& prng) {
  static const std::vector<std::string> pieces{
      "'",   "\"",     "\\",    "\n", "\r", "\t", "\x1b", "\x7f", "$(>ran)",     "`>ran`", "$HOME",
      "${x", "; >ran", "|",     "&",  "!!", "#",  "%s",   "%",    "-",           "=",      "~",
      "*",   "?",      "{a,b}", " ",  "a",  "0",  "\\n",  "é",    "\xe2\x80\xae"};
  std::string name;
  for (std::uint64_t left = prng.below(6); left > 0; --left) name += pieces[prng.below(pieces.size())];
  return name;
}

// The last shell is like an interactive zsh: it expands ! and knows no comments.
TEST(HistoryShell, NamesStayText) {
  for (const std::uint64_t seed : sim::Seeds::up_to(2)) {
    Prng prng(seed);
    std::string script, wanted;
    for (int turn = 0; turn < 150; ++turn) {
      const std::string first = random_name(prng), second = random_name(prng);
      for (const std::string& line : {comment_line("topic " + as_word(first) + ", was " + as_word(second)),
                                      command_line({R"(printf '<%s>')", {first, second}})}) {
        ASSERT_EQ(printable(line), line);
        script += line + "\n";
      }
      wanted += "<" + first + "><" + second + ">";
    }
    for (const char* shell : {"sh -e", "bash -e", "setsid -w bash --norc --noediting +O interactive_comments -i"}) {
      const TemporaryFolder folder;
      recovery::write_whole(folder.path_of("script"), as_bytes(script));
      const std::string command = "cd '" + folder.path() + "' && HISTFILE= " + shell + " <script >out 2>errors";
      EXPECT_EQ(std::system(command.c_str()), 0) << shell;  // NOLINT(bugprone-command-processor)
      EXPECT_EQ(recovery::read_whole(folder.path_of("out")), wanted) << shell;
      EXPECT_FALSE(std::filesystem::exists(folder.path_of("ran"))) << shell;
    }
  }
}

}  // namespace
}  // namespace hayward::tools::history
