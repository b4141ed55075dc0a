// `hayward watch`: the status page for any cluster, and the evidence of what Hayward would have done in it.
#include <memory>

#include "tools/commands/commands.h"
#include "tools/commands/log_source.h"
#include "tools/commands/watch/watch.h"

namespace hayward::tools {
namespace {

constexpr const char* watch_footer =
    R"(The command changes nothing. It needs the rights DESCRIBE and CLUSTER_ACTION on the cluster. It serves the status page
on 127.0.0.1, keeps an idle connection to each broker, and compares the controller's decisions in each fence, return and
shutdown with Hayward's. SIGINT or SIGTERM prints the report. With --from, it judges only the decisions, and then ends.
Exit codes: 0 each difference has a reason; 1 one has none; 2 wrong arguments; 3 the log is damaged, or a leader has
another history; 4 no leader answers, at the start or at the end. A missing right at the start gives 1 or 4.)";

struct WatchArguments {
  LogSource source;
  std::uint16_t port = 0;
  bool json = false;
};

}  // namespace

void add_watch(CLI::App& app) {
  auto* command = app.add_subcommand("watch", "Show a cluster's status page, and what Hayward would have done in it");
  command->footer(watch_footer);
  auto arguments = std::make_shared<WatchArguments>();
  arguments->source.add_flags(*command);
  command->get_option("--cluster-id")->description("refuse any other cluster");
  command->add_option("--port", arguments->port, "the port of the page and the metrics; default: any free one")
      ->excludes("--from");
  command->add_flag("--json", arguments->json, "print the report as one JSON object");
  on_run(*command, [arguments] {
    LogSource& source = arguments->source;
    if (source.has_from) return watch::judge_copy(source.read(), arguments->json);
    resolve_access(source.access, source.options.search);
    watch::watch_cluster(source.options, arguments->port, arguments->json);
  });
}

}  // namespace hayward::tools
