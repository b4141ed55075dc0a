// Reports a fatal signal on standard error: the build, the signal, the thread and its stack. A failed assertion and an
// uncaught exception end in SIGABRT, so they get the same report. A lack of memory is no bug, and a file below the
// limit of read_file() can cause it. So it gets one line and exit code 1 instead.
//
// The quorum replaces a controller fastest when its process is gone, and its memory may be damaged. So the handler
// neither allocates nor reads symbols. libgcc's unwinder finds the addresses, and addr2line names them later. Then the
// process ends by the same signal, so that service managers and core dumps see the real cause.
// The handler runs on the thread that gets the signal.
#pragma once

namespace hayward::tools {

// Installs the handler, except for signals that already have one, for example from a sanitizer. An overflow of the
// stack is reported only in threads that have a shard::SignalStack.
void report_crashes();

}  // namespace hayward::tools
