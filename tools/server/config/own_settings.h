// Finds the settings hayward.* that are valid, but do not do what the operator expects. They only get a note, because
// a file with which an earlier release started must still work.
// Runs at start-up.
#pragma once

#include "tools/server/config/server_config.h"

namespace hayward::config {

// `config` must have its node and its security settings. `raw` has the values before config providers replace them.
void add_notes_on_own_settings(const Properties& properties, const Properties& raw, ServerConfig& config);

}  // namespace hayward::config
