// The temporary folder of the fuzzers that need real files.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>

#include "schemas/runtime/assert.h"

namespace hayward::test {

// An empty folder, which is the working directory while this object exists.
class Folder {
 public:
  Folder() : path_(std::filesystem::temp_directory_path() / "hayward-fuzz-XXXXXX") {
    HAYWARD_ASSERT(::mkdtemp(path_.data()) != nullptr, "the temporary folder can be made");
    std::filesystem::current_path(path_);
  }
  ~Folder() {
    std::error_code error;
    std::filesystem::current_path(before_, error);
    std::filesystem::remove_all(path_, error);
  }

 private:
  std::filesystem::path before_ = std::filesystem::current_path();
  std::string path_;
};

}  // namespace hayward::test
