// The C library resolves host names with the modules that /etc/nsswitch.conf lists. The archive brings its own C
// library, which cannot load the modules of a newer system. It then skips them without a word, and reports the error of
// the next source, usually DNS. So Hayward answers for the module myhostname itself, and names the others in its
// errors.
// The functions block, and may be called on any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hayward::net {

// The sources in the line "hosts:" of an nsswitch.conf, without their actions.
std::vector<std::string> sources_of_host_names(std::string_view nsswitch_conf);

// The numeric addresses that myhostname would give to `host`. Empty unless that module is listed and cannot be loaded.
std::vector<std::string> answer_for_myhostname(const std::string& host);

// What to append to the error of a failed look-up. Empty if each listed module can be loaded, or is not installed.
std::string note_on_unusable_modules();

}  // namespace hayward::net
