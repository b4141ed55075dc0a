// Reads the names of files as the JDK's security code does: they can contain ${NAME}, and they can be file: URLs.
// Runs at start-up and when certificates are renewed.
#pragma once

#include <optional>
#include <string>

#include "tools/server/config/security/jvm_options.h"

namespace hayward::config {

enum class UnsetProperty { fails, is_empty };

// Replaces each ${NAME} by this property of the JVM. Returns nullopt if a property is not set and that is a failure.
std::optional<std::string> expand_jvm_properties(std::string text, const JvmOptions& jvm,
                                                 UnsetProperty unset = UnsetProperty::fails);

// The path that an option such as -Djava.security.properties names. A text that cannot be understood stays as it is, so
// that the caller's error shows it.
std::string path_named_by(const std::string& text, const JvmOptions& jvm);

}  // namespace hayward::config
