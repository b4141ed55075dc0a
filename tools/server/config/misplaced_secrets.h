// Keeps secrets that stand in the wrong place out of all later messages (see hidden_texts.h). No value is changed.
// Owner: tools/server/config. Runs on any thread that reads settings.
#pragma once

#include <string>
#include <string_view>

#include "engine/base/properties.h"

namespace hayward::config {

// `key` names a setting or an option; it is "" for an argument or a variable.
void hide_misplaced_secret(std::string_view key, std::string_view value);
void hide_misplaced_secrets(const Properties& settings);

// Returns a key as a message may show it. An unknown key can be a line of a secret that has lost its backslash.
std::string shown_key(std::string_view name, std::string_view value);

}  // namespace hayward::config
