#include "log/formats/meta_properties.h"

#include <utility>

#include "engine/base/parse_number.h"
#include "engine/base/properties.h"

namespace hayward::log {
namespace {

constexpr std::string_view advice =
    "Correct this file, and keep the log (docs/operating/recovery.md#repair-a-single-file)";

std::unexpected<LogError> meta_properties_fault(const std::string& path, std::string expected, std::string found,
                                                LogError::Kind kind = LogError::Kind::format) {
  return std::unexpected(LogError{kind, path, std::move(expected), std::move(found), std::string(advice)});
}

std::optional<std::string> find(const Properties& properties, const std::string& key) {
  const auto at = properties.find(key);
  return at == properties.end() ? std::nullopt : std::optional(at->second);
}

std::optional<std::int32_t> parse_int(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_number<std::int32_t>(text);
}

}  // namespace

Result<MetaProperties> parse_meta_properties(std::string_view text, const std::string& path) {
  const auto properties = parse_properties(text);
  if (!properties)
    return meta_properties_fault(path, "a Java properties file",
                                 properties.error().what + " in line " + std::to_string(properties.error().line));
  MetaProperties meta;
  const std::string version = find(*properties, "version").value_or("0");
  if (version != "0" && version != "1")
    return meta_properties_fault(path, "version=0 or version=1", "version=" + version, LogError::Kind::version);
  meta.version = version == "1" ? 1 : 0;
  meta.cluster_id = find(*properties, "cluster.id");
  const std::string id_key = meta.version == 1 ? "node.id" : "broker.id";
  if (const auto id = find(*properties, id_key)) {
    const auto number = parse_int(*id);
    if (!number) return meta_properties_fault(path, "a number as " + id_key, "\"" + *id + "\"");
    meta.node_id = NodeId{*number};
  }
  if (meta.version == 1 && !meta.cluster_id)
    return meta_properties_fault(path, "a line cluster.id=...", "no such line");
  if (meta.version == 1 && !meta.node_id) return meta_properties_fault(path, "a line node.id=...", "no such line");
  if (const auto id = find(*properties, "directory.id")) {
    const auto uuid = Uuid::parse(*id);
    if (!uuid)
      return meta_properties_fault(path, "a uuid of 22 base64url characters as directory.id", "\"" + *id + "\"");
    if (is_reserved(DirectoryId{*uuid})) return meta_properties_fault(path, "a directory.id that is not reserved", *id);
    meta.directory_id = DirectoryId{*uuid};
  }
  return meta;
}

std::string render_meta_properties(const MetaProperties& meta) {
  std::string text = "#\n";
  const auto line = [&text](std::string_view key, std::string_view value) {
    text.append(key).append("=").append(escape_property_value(value)).append("\n");
  };
  if (meta.node_id) line(meta.version == 1 ? "node.id" : "broker.id", std::to_string(meta.node_id->value));
  if (meta.directory_id) line("directory.id", meta.directory_id->to_string());
  line("version", std::to_string(meta.version));
  if (meta.cluster_id) line("cluster.id", *meta.cluster_id);
  return text;
}

}  // namespace hayward::log
