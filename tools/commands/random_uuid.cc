// `hayward random-uuid`: a new cluster or directory id, like `kafka-storage random-uuid`.
// Owner: tools. Runs on the main thread.
#include <cstdio>

#include "engine/base/prng.h"
#include "tools/commands/commands.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/random_seed.h"

namespace hayward::tools {

void add_random_uuid(CLI::App& app) {
  auto* command = app.add_subcommand("random-uuid", "Print a new random id, for `hayward format -t`");
  on_run(*command, [] {
    std::puts(Prng(random_seed()).uuid().to_string().c_str());
    return exit_ok;
  });
}

}  // namespace hayward::tools
