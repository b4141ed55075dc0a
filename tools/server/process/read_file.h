// Reads a whole file.
// Owner: tools. Runs on any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

namespace hayward::tools {

// nullopt: there is no such file, it cannot be read, or it has more than `most_bytes`.
inline std::optional<std::string> read_file(const std::filesystem::path& path, std::size_t most_bytes = SIZE_MAX) {
  std::ifstream file(path, std::ios::binary);
  std::string content;
  std::array<char, 4096> part{};
  while (file && content.size() <= most_bytes) {
    file.read(part.data(), part.size());
    content.append(part.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (!file.eof() || content.size() > most_bytes) return std::nullopt;
  return content;
}

}  // namespace hayward::tools
