// Reads a controller's id, directory id and endpoints from the files of this controller, like kafka-metadata-quorum
// does. Other settings are ignored, so the files of a Java controller work too.
// Owner: `hayward quorum`. Runs on the main thread.
#include <fmt/format.h>

#include <map>

#include "engine/base/parse_number.h"
#include "log/formats/meta_properties.h"
#include "log/io/names.h"
#include "tools/commands/quorum/change_voters.h"
#include "tools/lib/base/stop.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/server_config.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools {
namespace {

std::string first_of(std::string_view list) {
  list = list.substr(0, list.find(','));
  while (!list.empty() && list.front() == ' ') list.remove_prefix(1);
  while (!list.empty() && list.back() == ' ') list.remove_suffix(1);
  return std::string(list);
}

std::string value(const Properties& properties, std::string_view key) {
  const auto at = properties.find(std::string(key));
  return at == properties.end() ? std::string() : at->second;
}

std::string metadata_directory(const Properties& properties) {
  for (const std::string_view key : {"metadata.log.dir", "log.dirs", "log.dir"})
    if (const std::string dir = first_of(value(properties, key)); !dir.empty()) return dir;
  return "/tmp/kafka-logs";
}

// Returns the endpoints of the controller listeners. Entries of advertised.listeners take precedence over `listeners`.
std::vector<core::Endpoint> controller_listeners(const Properties& properties, const std::string& path) {
  std::map<std::string, core::Endpoint> endpoints;
  for (const char* key : {"listeners", "advertised.listeners"}) {
    const auto given = config::parse_listeners(key, value(properties, key));
    if (!given) throw Stop(exit_usage, "{}: {}", path, given.error());
    for (const core::Endpoint& endpoint : *given) endpoints.insert_or_assign(endpoint.listener, endpoint);
  }
  std::vector<core::Endpoint> found;
  for (const std::string& name : config::split_list(config::upper(value(properties, "controller.listener.names")))) {
    if (const auto at = endpoints.find(name); at != endpoints.end()) found.push_back(at->second);
  }
  if (found.empty())
    throw Stop(exit_usage, "{}: listeners: expected a listener from controller.listener.names, found \"{}\"", path,
               value(properties, "listeners"));
  for (const core::Endpoint& endpoint : found) {
    if (!config::is_wildcard(endpoint.host)) continue;
    throw Stop(exit_usage,
               "{}: listeners: expected a host that the other controllers can reach, found \"{}\" for {}: set "
               "advertised.listeners",
               path, endpoint.host, endpoint.listener);
  }
  return found;
}

}  // namespace

core::Voter read_controller(const std::string& config_path) {
  const auto properties = config::load_properties(config_path, {});
  if (!properties) throw Stop(exit_usage, properties.error().empty() ? config_path : properties.error()[0]);
  core::Voter voter;
  const std::string id = value(*properties, "node.id");
  const auto number = parse_number<std::int32_t>(id);
  if (!number || *number < 0) throw Stop(exit_usage, "{}: node.id: expected a number, found \"{}\"", config_path, id);
  voter.id = NodeId{*number};
  voter.endpoints = controller_listeners(*properties, config_path);
  const std::string meta_path = metadata_directory(*properties) + "/" + std::string(log::meta_properties_name);
  const auto text = read_file(meta_path);
  if (!text)
    throw Stop(exit_usage,
               "{}: cannot be read; run this command on the machine of the new controller after it was formatted, or "
               "use --id, --directory-id and --endpoint",
               meta_path);
  const auto meta = log::parse_meta_properties(*text, meta_path);
  if (!meta) throw Stop(exit_usage, meta.error().to_line());
  if (meta->node_id != voter.id) {
    throw Stop(exit_usage, "{}: node.id: expected {} as in {}, found {}", meta_path, voter.id.value, config_path,
               meta->node_id ? fmt::format("{}", meta->node_id->value) : "none");
  }
  if (!meta->directory_id)
    throw Stop(exit_usage, "{}: expected a directory.id, found none (start the controller once)", meta_path);
  voter.directory = *meta->directory_id;
  return voter;
}

}  // namespace hayward::tools
