#include "tools/server/config/providers/file_providers.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "engine/base/unicode.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

namespace fs = std::filesystem;

// Removes "." and ".." without looking at the disk, as Java's Path.normalize does.
fs::path normalized(const fs::path& path) {
  const fs::path normal = path.lexically_normal();
  return normal.has_filename() || normal == normal.root_path() ? normal : normal.parent_path();
}

// The parameter allowed.paths.
class AllowedPaths {
 public:
  static std::expected<AllowedPaths, std::string> parse(const Properties& parameters) {
    AllowedPaths allowed;
    const auto setting = parameters.find("allowed.paths");
    if (setting == parameters.end() || setting->second.empty()) return allowed;
    allowed.paths_.emplace();
    std::string_view rest = setting->second;
    while (rest.ends_with(',')) rest.remove_suffix(1);  // Java's split drops empty parts at the end
    while (!rest.empty()) {
      const auto comma = rest.find(',');
      const fs::path path = normalized(rest.substr(0, comma));
      if (!path.is_absolute()) return std::unexpected("Path " + path.string() + " is not absolute");
      std::error_code error;
      if (!fs::exists(path, error)) return std::unexpected("Path " + path.string() + " does not exist");
      allowed.paths_->push_back(path);
      rest.remove_prefix(comma == std::string_view::npos ? rest.size() : comma + 1);
    }
    return allowed;
  }

  // The path to read; nullopt when it lies outside the allowed paths.
  std::optional<fs::path> find(const std::string& untrusted) const {
    if (!paths_) return untrusted;
    const fs::path path = normalized(untrusted);
    const auto contains_path = [&](const fs::path& allowed) {
      return std::ranges::mismatch(allowed, path).in1 == allowed.end();
    };
    if (std::ranges::none_of(*paths_, contains_path)) return std::nullopt;
    return path;
  }

 private:
  std::optional<std::vector<fs::path>> paths_;  // nullopt: every path is allowed
};

// The content of a file in UTF-8; nullopt when it cannot be read.
std::optional<std::string> read_text(const fs::path& path) {
  auto text = tools::read_file(path);
  return text && is_utf8(*text) ? std::optional(std::move(*text)) : std::nullopt;
}

// Replaces characters outside ASCII by Java escapes. FileConfigProvider reads UTF-8, but parse_properties reads
// Latin-1.
std::string escape_non_ascii(std::string_view utf8) {
  std::string escaped;
  std::size_t backslashes = 0;  // directly before this character
  for (const char16_t character : to_utf16(utf8)) {
    if (character < 0x80) {
      escaped += static_cast<char>(character);
      backslashes = character == '\\' ? backslashes + 1 : 0;
      continue;
    }
    if (backslashes % 2 == 1) escaped.pop_back();  // a backslash before an ordinary character has no meaning
    backslashes = 0;
    escaped += "\\u";
    for (const int shift : {12, 8, 4, 0}) escaped += "0123456789abcdef"[(character >> shift) & 0xF];
  }
  return escaped;
}

using Provided = std::expected<ProvidedValues, std::string>;

// `path` is the text in the variable, which messages quote.
Provided read_properties(const fs::path& file, const std::string& path, const std::set<std::string>& keys) {
  const auto text = read_text(file);
  const auto properties = text ? parse_properties(escape_non_ascii(*text)) : std::unexpected(PropertiesError{});
  if (!properties) return std::unexpected("Could not read properties from file " + path);
  ProvidedValues provided;
  for (const auto& key : keys)
    if (const auto at = properties->find(key); at != properties->end()) provided.values[key] = at->second;
  return provided;
}

Provided read_directory(const fs::path& directory, const std::string& path, const std::set<std::string>& keys) {
  std::error_code error;
  if (!fs::exists(directory / ".", error) && error)
    return ProvidedValues{{}, {"Could not enter the directory " + path + ": " + error.message()}};
  if (!fs::is_directory(directory, error)) return ProvidedValues{{}, {"The path " + path + " is not a directory"}};
  ProvidedValues provided;
  for (const auto& key : keys) {
    // A key is the name of a file in this directory, never a path.
    if (key.empty() || key.contains('/') || !fs::is_regular_file(directory / key, error)) continue;
    auto text = read_text(directory / key);
    if (!text) return std::unexpected("Could not read file " + (directory / key).string() + " for property " + key);
    provided.values[key] = std::move(*text);
  }
  return provided;
}

// Kafka's providers for files and for directories differ only in how they read an allowed path.
class PathProvider : public ConfigProvider {
 public:
  using Read = decltype(&read_properties);
  PathProvider(AllowedPaths allowed, Read read) : allowed_(std::move(allowed)), read_(read) {}

  Provided get(const std::string& path, const std::set<std::string>& keys) const override {
    if (path.empty()) return ProvidedValues{};
    const auto allowed = allowed_.find(path);
    if (!allowed) return ProvidedValues{{}, {"The path " + path + " is not allowed to be accessed"}};
    return read_(*allowed, path, keys);
  }

 private:
  AllowedPaths allowed_;
  Read read_;
};

std::expected<std::unique_ptr<ConfigProvider>, std::string> make_provider(const Properties& parameters,
                                                                          PathProvider::Read read) {
  auto allowed = AllowedPaths::parse(parameters);
  if (!allowed) return std::unexpected(allowed.error());
  return std::make_unique<PathProvider>(std::move(*allowed), read);
}

}  // namespace

std::expected<std::unique_ptr<ConfigProvider>, std::string> make_file_provider(const Properties& parameters) {
  return make_provider(parameters, read_properties);
}

std::expected<std::unique_ptr<ConfigProvider>, std::string> make_directory_provider(const Properties& parameters) {
  return make_provider(parameters, read_directory);
}

}  // namespace hayward::config
