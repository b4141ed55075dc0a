// The output of `hayward inspect`: files with their facts, batches with their records, and faults. There are two
// printers, one for text and one for JSON.
// Owner: tools/commands/inspect. Runs on the main thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/json.h"
#include "schemas/batch/format.h"

namespace hayward::tools {

// Damage in a file, or a contradiction between two files.
struct Fault {
  std::string file;
  std::int64_t position = 0;  // in bytes from the beginning of the file
  std::string expected;
  std::string found;
  bool is_harmless = false;  // it is in a part of a backup that a recovery does not need
};

// A list of named values. Each value is stored as JSON.
class Facts {
 public:
  struct Fact {
    std::string name;
    std::string json;
    bool only_in_json = false;
  };
  template <class T>
  Facts& add(std::string name, const T& value) {
    return add_json(std::move(name), Json().value(value).take());
  }
  Facts& add_json(std::string name, std::string json) {
    all_.push_back({std::move(name), std::move(json)});
    return *this;
  }
  // Adds a fact under an earlier name, which programs still read. People do not need to see it twice.
  void add_earlier_name(std::string name, std::string_view value) {
    add(std::move(name), value).all_.back().only_in_json = true;
  }
  const std::vector<Fact>& all() const { return all_; }

 private:
  std::vector<Fact> all_;
};

struct RecordLine {
  Offset offset;
  std::string type;           // for example "TopicRecord", "LEADER_CHANGE", "unknown record type 99"
  std::int32_t version = -1;  // -1: unknown
  std::string data;           // JSON: an object with the fields, or a base64 text if the record could not be decoded
  bool decoded = true;
};

class Printer {
 public:
  virtual ~Printer() = default;
  virtual void begin_file(const std::string& path, std::string_view kind) = 0;
  virtual void batch(const BatchHeader& header, std::int64_t position, const std::vector<RecordLine>& records) = 0;
  virtual void end_file(const Facts& facts) = 0;
  // Reports a fault. Can be called at any time.
  void fault(Fault fault) {
    fault.is_harmless = are_harmless_;
    ++(are_harmless_ ? harmless_faults_ : faults_);
    add_fault(std::move(fault));
  }
  // Ends the output. Returns false if it could not be written.
  virtual bool end() = 0;
  // Says whether the faults that follow are harmless. faults() does not count those.
  void set_harmless(bool are_harmless) { are_harmless_ = are_harmless; }
  std::size_t faults() const { return faults_; }
  std::size_t harmless_faults() const { return harmless_faults_; }
  // Called if a path could not be inspected. The output must then not say that there is no damage.
  void skip_path() { is_complete_ = false; }
  bool is_complete() const { return is_complete_; }

 private:
  virtual void add_fault(Fault fault) = 0;

  std::size_t faults_ = 0;
  std::size_t harmless_faults_ = 0;
  bool are_harmless_ = false;
  bool is_complete_ = true;
};

// `out` is not closed.
std::unique_ptr<Printer> make_text_printer(std::FILE* out);
std::unique_ptr<Printer> make_json_printer(std::FILE* out);

}  // namespace hayward::tools
