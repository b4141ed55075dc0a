// One record of a batch, decoded for printing.
// Owner: tools/commands/inspect. Runs on any thread.
#pragma once

#include <optional>
#include <string>

#include "schemas/batch/batch_reader.h"
#include "tools/commands/inspect/report.h"

namespace hayward::tools {

struct DecodedRecord {
  RecordLine line;
  std::optional<std::string> fault;  // why the record could not be decoded; nullopt if it was decoded
};

// The name of a control record type of the metadata log; empty for an unknown type.
std::string_view control_type_name(std::int16_t type);

// Decodes one record. `arena` is only used during the call.
DecodedRecord decode_record(const BatchRecord& record, bool control, Arena& arena);

}  // namespace hayward::tools
