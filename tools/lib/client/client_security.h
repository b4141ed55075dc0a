// ClientSecurity: how a tool encrypts its connections and logs in. The option --command-config names the file with
// these settings.
// Owner: the command that runs. A ClientSecurity never changes, so any thread may use it.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "engine/base/properties.h"
#include "net/sasl/mechanism.h"
#include "net/tls/context.h"
#include "tools/lib/client/login_gate.h"

namespace hayward::tools {

class SecurityFiles;

struct ClientSecurity {
  std::shared_ptr<const net::tls::TlsContext> tls;            // null: connections are not encrypted
  std::shared_ptr<const net::sasl::ClientMechanism> login{};  // null: no login (SASL)
  std::shared_ptr<SecurityFiles> files{};                     // where both come from; null: they are never renewed
  std::shared_ptr<LoginGate> gate = std::make_shared<LoginGate>();
  std::string controllers{}, brokers{};  // the addresses that the same settings name, if any (security_files.cc)

  // What a new connection must use, because the files may have changed.
  ClientSecurity current() const;
};

// `path` is the value of --command-config. If the option was not given, `path` is empty, and connections are not
// encrypted. The error is one line, and begins with `source`: the option or variable that has named the file.
std::expected<ClientSecurity, std::string> load_client_security(const std::string& path,
                                                                const std::string& source = "--command-config");

// The same for settings that are in no file, such as those of a container.
std::expected<ClientSecurity, std::string> client_security_from(const Properties& properties);

// The description of the option for --help.
inline constexpr const char* command_config_help =
    "file with the settings for TLS and SASL: the properties of a Kafka client, or a controller's server.properties";

}  // namespace hayward::tools
