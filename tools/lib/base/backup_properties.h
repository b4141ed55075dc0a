// A backup has this file in place of meta.properties, so that no controller starts on it by mistake.
#pragma once

namespace hayward::tools {

inline constexpr const char* backup_properties_name = "backup.properties";

}  // namespace hayward::tools
