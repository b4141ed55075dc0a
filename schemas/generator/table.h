// The content of a JSON table, checked and completed. The code generators work on this model.
// Owner: schemas/generator (build time only).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/generator/version_range.h"

namespace hayward::generator {

enum class Kind { boolean, int8, int16, uint16, int32, int64, float64, uuid, string, bytes, records, structure };

struct Default {
  bool is_null = false;
  std::int64_t integer = 0;  // 0 or 1 for a bool
  std::string text;
};

struct Field {
  std::string name;         // Kafka's name: "PartitionIndex"
  std::string member;       // the name in C++: "partition_index"
  Kind kind = Kind::int32;  // for an array: the kind of its elements
  std::string struct_name;  // for Kind::structure
  std::string own_type;     // the C++ type from field_types.json, or empty
  bool is_array = false;
  VersionRange versions;
  VersionRange nullable;
  std::optional<int> tag;  // the field is tagged in every version that has it
  Default fallback;
  bool ignorable = false;
  bool never_compact = false;  // true only for ClientId in the RequestHeader
};

struct Struct {
  std::string name;
  std::vector<Field> fields;
  VersionRange context;  // the versions of the message in which the struct can occur
};

struct Table {
  std::string name;
  std::string type;  // request, response, header, data, metadata
  std::optional<int> key;
  VersionRange versions;  // all that the codec knows, also those of "forwarded_from", which only Kafka 3.x has
  int min_version = 0;    // the lowest that the newest Kafka has
  VersionRange flexible;
  std::vector<Struct> structs;  // inner structs first; the last one is the message itself

  const Struct& root() const { return structs.back(); }
  const Struct& find(std::string_view name) const;
};

// The content of field_types.json: which fields get a C++ type of their own. `by_type` applies to all messages: wire
// type -> field -> C++ type. `by_message` applies to single messages and has priority: message -> field -> C++ type.
struct FieldTypes {
  std::map<std::string, std::map<std::string, std::string>> by_type;
  std::map<std::string, std::map<std::string, std::string>> by_message;
};

// load_field_types() and load_table() end the program if the file is invalid. The error names the file.
FieldTypes load_field_types(const std::string& path);
Table load_table(const std::string& path, const FieldTypes& field_types);

// Prints "schema generator: MESSAGE" and ends the program.
[[noreturn]] void give_up(const std::string& message);

}  // namespace hayward::generator
