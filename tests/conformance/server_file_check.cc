// Says how Hayward reads whole settings files, properties texts and environment variables. test_server_files.py
// describes the questions and the answers, and ServerFiles.java gives Kafka's.
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <iostream>
#include <string>
#include <vector>

#include "tools/server/config/environment.h"
#include "tools/server/config/server_config.h"

namespace {

using namespace hayward;
using Facts = std::vector<std::string>;

std::string address(const auto& endpoint) { return " " + endpoint.host + " " + std::to_string(endpoint.port); }

Facts read_file(const Properties& properties) {
  const auto read = config::read_server_config(properties);
  if (!read) return {"refused: " + read.error().front()};
  Facts facts{"node " + std::to_string(read->node.node_id.value), "directory " + read->log.metadata_dir.string()};
  for (const auto& listener : read->net.listeners) {
    const auto security =
        std::ranges::find(read->security.listeners, listener.name, &config::ConnectionSecurity::listener);
    facts.push_back("listener " + listener.name + address(listener) + " " + std::string(name_of(security->protocol)));
  }
  for (const auto& listener : read->node.advertised)
    facts.push_back("advertised " + listener.listener + address(listener));
  for (const auto& voter : read->node.static_voters)
    facts.push_back("voter " + std::to_string(voter.id.value) + address(voter.endpoints.front()));
  for (const auto& server : read->node.bootstrap_servers) facts.push_back("server" + address(server));
  for (const auto& note : read->notes) facts.push_back("note: " + note);
  return facts;
}

Facts answer(char kind, const std::string& text) {
  if (kind == 'E') return {config::setting_of_variable(text + "=V")};
  const auto properties = parse_properties(text);
  if (!properties) return {"refused: " + properties.error().what};
  if (kind == 'F') return read_file(*properties);
  Facts facts;
  for (const auto& [key, value] : *properties) facts.push_back(std::string(key).append(" is ").append(value));
  return facts;
}

}  // namespace

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    std::string text;
    for (std::size_t i = 1; i + 1 < line.size(); i += 2) {
      unsigned char byte = 0;
      std::from_chars(&line[i], &line[i + 2], byte, 16);
      text += static_cast<char>(byte);
    }
    for (const std::string& fact : answer(line[0], text)) {
      for (const char c : fact) std::printf("%02x", static_cast<unsigned char>(c));
      std::putchar(' ');
    }
    std::putchar('\n');
  }
}
