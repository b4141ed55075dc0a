// `hayward info`: says whether the log directories are formatted, with the same messages as `kafka-storage info`.
// Scripts use its exit code to decide whether to format.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <memory>
#include <set>

#include "log/formats/meta_properties.h"
#include "tools/commands/commands.h"
#include "tools/commands/steps.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/read_file.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

void print_list(const char* title_of_one, const char* title, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  std::puts(lines.size() == 1 ? title_of_one : title);
  for (const std::string& line : lines) terminal::print("  {}\n", line);
  std::puts("");
}

// Kafka prints these properties as a Java TreeMap. This function returns them in the same form and order.
std::string describe(const log::MetaProperties& meta) {
  std::string text = "{cluster.id=" + meta.cluster_id.value_or("");
  if (meta.directory_id) text += ", directory.id=" + meta.directory_id->to_string();
  if (meta.node_id) text += ", node.id=" + std::to_string(meta.node_id->value);
  return text + ", version=" + std::to_string(meta.version) + "}";
}

int info(const std::string& config) {
  const auto settings = check_settings(config::load_properties(config, {}), config::Purpose::storage);
  std::vector<std::string> found, problems;
  std::optional<log::MetaProperties> first;
  const std::set<std::filesystem::path> directories(settings.log.log_dirs.begin(), settings.log.log_dirs.end());
  for (const std::filesystem::path& directory : directories) {
    std::error_code error;
    if (!std::filesystem::is_directory(directory, error) && error != std::errc::permission_denied) {
      problems.push_back(directory.string() +
                         (std::filesystem::exists(directory, error) ? " is not a directory" : " does not exist"));
      continue;
    }
    found.push_back(directory);
    const std::filesystem::path path = directory / "meta.properties";
    const auto text = read_file(path);
    if (!text) {
      problems.push_back(text.error().is_missing() ? directory.string() + " is not formatted."
                                                   : text.error().line(path));
      continue;
    }
    const auto meta = log::parse_meta_properties(*text, path);
    if (!meta) problems.push_back("Error loading " + meta.error().to_line());
    else if (!first) first = *meta;
    else if (meta->cluster_id != first->cluster_id)
      problems.emplace_back("Mismatched cluster IDs between storage directories.");
    else if (meta->node_id != first->node_id) problems.emplace_back("Mismatched node IDs between storage directories.");
  }
  if (first && first->version == 0) {
    problems.emplace_back(
        "The kafka configuration file appears to be for a cluster in KRaft mode, but the directories are formatted for "
        "legacy mode.");
  }
  print_list("Found log directory:", "Found log directories:", found);
  if (first) terminal::print("Found metadata: {}\n\n", describe(*first));
  print_list("Found problem:", "Found problems:", problems);
  return problems.empty() ? exit_ok : exit_refused;
}

}  // namespace

void add_info(CLI::App& app) {
  auto* command =
      app.add_subcommand("info", "Say whether the log directories are formatted, like `kafka-storage info`");
  auto config = std::make_shared<std::string>();
  command->add_option("-c,--config", *config, "the controller's server.properties")->required();
  on_run(*command, [config] { return info(*config); });
}

}  // namespace hayward::tools
