// HttpAccess: how a web server is reached, and how both sides prove who they are.
// Any thread may use a copy.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

struct ssl_ctx_st;  // OpenSSL's SSL_CTX

namespace hayward::net {

struct HttpProxies {
  std::string for_http{};  // a URL with the scheme http or socks5h; "": no proxy
  std::string for_https{};
  std::vector<std::string> direct_hosts{};  // these hosts need no proxy; a name may begin or end with *
};

// Certificates and keys are PEM text.
struct HttpAccess {
  std::optional<std::string> authorities{};  // the only trusted ones, even if it is empty; nullopt: the system's
  std::string certificate_chain{};           // our own; "": none
  std::string private_key{};
  std::optional<HttpProxies> proxies{};  // nullopt: the variables http_proxy, https_proxy and no_proxy decide
  std::string user_agent = "Hayward";
  // If it is set, it gets the context of each TLS connection before the handshake. With false, the request fails.
  std::function<bool(ssl_ctx_st*)> restrict_tls{};
};

// Gives the access for the next request, so that certificates can be renewed. It may block.
using HttpAccessSource = std::function<HttpAccess()>;

}  // namespace hayward::net
