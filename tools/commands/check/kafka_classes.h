// Finds out whether Hayward can run beside a Kafka: its JVM rehearses the start of a combined node in a temporary
// folder.
#pragma once

#include <string>

#include "tools/commands/check/findings.h"
#include "tools/commands/check/running_controller.h"

namespace hayward::tools::check {

// `kafka` is the folder that has Kafka's `libs`. If it is empty, the Java and the class path of the running node count.
void check_kafka_classes(const std::string& kafka, const RunningController& running, Findings& findings);

}  // namespace hayward::tools::check
