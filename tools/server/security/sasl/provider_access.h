// Finds out how an identity provider is reached. Kafka has no settings for this: the stores are options of the JAAS
// line, such as ssl.truststore.location, and proxies are options of the JVM, such as -Dhttps.proxyHost.
// Runs at start-up, and reads the stores again on the thread of each request.
#pragma once

#include <expected>
#include <string>

#include "net/system/http_client/http_access.h"
#include "tools/server/config/security/jaas.h"

namespace hayward::tools {

// Also fails if the JVM's options have a list of allowed URLs, and `url` is not in it.
std::expected<net::HttpAccessSource, std::string> read_provider_access(const std::string& url,
                                                                       const config::JaasLogin& login);

}  // namespace hayward::tools
