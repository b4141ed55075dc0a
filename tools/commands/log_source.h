// The flags with which `explain` and `history` choose a metadata log: that of a running quorum, or one in a directory.
#pragma once

#include <memory>

#include "tools/commands/access_flags.h"
#include "tools/lib/log_copy/private_copy.h"

namespace hayward::tools {

struct LogSource {
  recovery::BackupOptions options;
  AccessFlags access;
  bool has_from = false;
  std::unique_ptr<recovery::PrivateCopy> temporary;  // the files of a copy from a quorum; read() creates it

  // This object must live as long as `command`.
  void add_flags(CLI::App& command);
  // Throws Stop.
  recovery::Copy read();
  // For a command that needs both.
  recovery::Copy read_directory() const;
  recovery::Copy read_quorum();
};

}  // namespace hayward::tools
