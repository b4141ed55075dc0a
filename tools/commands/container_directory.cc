// See container_directory.h.
#include "tools/commands/container_directory.h"

#include <filesystem>

#include "log/formats/meta_properties.h"
#include "log/io/names.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools {
namespace {

namespace fs = std::filesystem;

constexpr const char* image_volume = "/var/lib/kafka/data";
constexpr const char* default_of_kafka = "/tmp/kafka-logs";

// This includes a path in a directory that this user may not enter.
bool may_exist(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error) || error;
}

bool may_be_formatted(const fs::path& directory) { return may_exist(directory / log::meta_properties_name); }

// The configured directories, the defaults of the usual images, and the folders directly below the volume and below the
// metadata directory.
std::vector<fs::path> usual_directories(const config::LogSettings& settings) {
  std::vector<fs::path> directories = settings.log_dirs;
  for (const char* usual : {image_volume, default_of_kafka, "/tmp/kraft-combined-logs", "/tmp/kraft-controller-logs",
                            "/bitnami/kafka/data"})
    directories.emplace_back(usual);
  for (const fs::path& parent : {fs::path(image_volume), settings.metadata_dir}) {
    std::error_code error;
    for (fs::directory_iterator at(parent, error), end; !error && at != end; at.increment(error))
      directories.push_back(at->path());
  }
  return directories;
}

bool has_metadata_of(const fs::path& directory, NodeId node, const std::string& cluster_id) {
  const fs::path path = directory / log::meta_properties_name;
  const auto meta = log::parse_meta_properties(read_file(path).value_or(""), path);
  std::error_code ignored;
  return meta && meta->node_id == node && meta->cluster_id == cluster_id &&
         fs::exists(directory / log::partition_directory_name, ignored);
}

}  // namespace

std::expected<void, std::string> choose_container_directory(Properties& properties, std::vector<std::string>& notes) {
  for (const char* key : {"metadata.log.dir", "log.dirs", "log.dir"})
    if (properties.contains(key)) return {};
  const std::string volume = image_volume;
  // The image lacks Kafka's default, so if that exists, it has data or is a volume. The engine then supplies the
  // image's volume unasked, and the next container would get another one.
  if (!may_be_formatted(volume) && (may_exist(default_of_kafka) || !may_exist(volume))) {
    notes.push_back(std::string("KAFKA_LOG_DIRS is not set, so the metadata is in ") + default_of_kafka +
                    " and not in " + volume + ". It is lost with the container, unless a volume is mounted there");
    return {};
  }
  if (may_be_formatted(default_of_kafka)) {
    return std::unexpected("expected one directory with metadata, found " + volume + " and " + default_of_kafka +
                           ". Compare them with `hayward inspect`, and set KAFKA_LOG_DIRS to the right one");
  }
  properties["log.dirs"] = volume;
  notes.push_back("KAFKA_LOG_DIRS is not set; using the metadata in " + volume);
  return {};
}

bool container_must_format(const config::ServerConfig& config, const std::string& cluster_id) {
  if (may_be_formatted(config.log.metadata_dir)) return false;
  for (const fs::path& directory : usual_directories(config.log)) {
    if (!has_metadata_of(directory, config.node.node_id, cluster_id)) continue;
    refuse(
        "{}: expected the metadata of this node, found it in {}. Nothing was formatted. Set KAFKA_METADATA_LOG_DIR to "
        "that directory, or move it away if this node must begin without metadata",
        config.log.metadata_dir.string(), directory.string());
  }
  return true;
}

}  // namespace hayward::tools
