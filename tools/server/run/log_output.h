// Tells an operator who comes from Java where the log is now.
//
// Kafka's log4j writes several files, and starts new ones every hour. Hayward writes one log to standard output. Under
// Kafka's scripts, that is often a file that nobody has looked at before, and that nothing rotates.
#pragma once

#include <optional>
#include <string>

namespace hayward::tools {

// If standard output or standard error is a file, each write goes to its end from now on. Otherwise a file that
// logrotate has emptied would get its old size again, filled with zeros.
void append_to_output_files();

// The line for the start. It is nullopt if nothing in the environment asks for Kafka's log files.
std::optional<std::string> log_note_at_start(bool has_jvm);
// The note of `hayward check`, which cannot know how the controller will be started.
std::string log_note_for_check(bool has_jvm);

}  // namespace hayward::tools
