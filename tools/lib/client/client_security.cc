#include "tools/lib/client/client_security.h"

#include <utility>

#include "tools/lib/client/security_files.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

ClientSecurity ClientSecurity::current() const { return files == nullptr ? *this : files->current(); }

std::expected<ClientSecurity, std::string> load_client_security(const std::string& path, const std::string& source) {
  if (path.empty()) return ClientSecurity{};
  const auto properties = config::load_properties(path, {});
  if (!properties) return std::unexpected(source + " " + properties.error().front());
  auto files = std::make_shared<SecurityFiles>(path, *properties);
  auto security = files->load();
  if (!security) return std::unexpected(source + " " + path + ": " + security.error());
  security->files = std::move(files);
  return security;
}

std::expected<ClientSecurity, std::string> client_security_from(const Properties& properties) {
  return SecurityFiles("", properties).load();
}

}  // namespace hayward::tools
