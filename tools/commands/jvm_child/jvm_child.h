// The controller as a child of Kafka's JVM (tools/java): on a combined node, or with hayward.jmx.enable.
// Runs on the main thread, and has one thread for the pipes.
//
// Two writers would destroy the log, so the child writes only while these facts hold:
// - No other process has the log open for writing. That includes the JVM, after its broker has begun to fetch.
// - The child has a lock of its own, because the broker needs Kafka's.
// - The JVM lives. The kernel kills the child before anybody can learn that the JVM has ended.
//
// The JVM writes to the child's standard input, and reads its standard error:
//   child: "node ID ALIAS HOST:PORT CLUSTER_ID"   Hayward accepts the settings, and has written nothing
//   JVM:   one byte, NodeConfig::default_level    Kafka accepts the settings and the directories, so open the log
//   child: "loaded"                               the log is intact, and the broker's copy is ready
//   JVM:   one byte                               the broker leaves the log alone, so serve
//   child: "committed OFFSET"                     once: the broker may load its partitions when it has read so far
//   child: metrics, then "end"                    once a second, unless the controller is stuck
//   JVM:   the end of the input                   the broker has stopped, so stop too
#pragma once

#include <string>

namespace hayward::tools {

// The JVM runs `hayward --child-of PID`. This is no command for users.
inline constexpr const char* jvm_child_flag = "--child-of";

// Returns an ExitCode.
int run_as_jvm_child(const std::string& parent);

// The JVM of a combined node runs `hayward --before-java-of PID` before it falls back to Java's controller. The result
// is exit_refused if the broker would then start from older metadata than it has acted on (invariant B1).
inline constexpr const char* before_java_flag = "--before-java-of";
int check_before_java(const std::string& parent);

}  // namespace hayward::tools
