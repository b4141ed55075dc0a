// A listener starts with any certificate, also with one that no client accepts. So this node connects to each of its
// TLS listeners in memory, as a client with its own key store and trust store.
#include <fmt/format.h>
#include <openssl/x509.h>

#include <algorithm>

#include "net/tls/stream.h"
#include "tools/commands/check/check.h"
#include "tools/server/security/key_store/tls_context.h"

namespace hayward::tools::check {
namespace {

using net::tls::TlsStream;

// Returns false if `from` had nothing to send.
bool deliver(TlsStream& from, TlsStream& to) {
  if (from.output().empty() || to.state() == TlsStream::State::failed) return false;
  Buffer text;
  to.receive(from.output(), text);
  from.clear_output();
  return true;
}

bool is_out_of_date(const net::tls::CertificatePtr& certificate) {
  return X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0 ||
         X509_cmp_current_time(X509_get0_notAfter(certificate.get())) < 0;
}

// A client has a trust store of its own, which may well accept what this node's does not. So a failed handshake is a
// problem only if its cause holds for every client.
void shake_hands(const std::string& name, TlsStream& client, const std::shared_ptr<const net::tls::TlsContext>& context,
                 Findings& findings) {
  TlsStream server(context);
  client.begin();
  deliver(client, server);
  if (server.state() == TlsStream::State::failed) {
    return findings.problem(exit_usage, "listeners",
                            fmt::format("listener {}: no client can connect: {}. Set a key store whose key fits "
                                        "ssl.cipher.suites and ssl.enabled.protocols",
                                        name, server.error()));
  }
  while (deliver(server, client) && client.state() != TlsStream::State::failed && deliver(client, server)) {
  }
  const bool client_refuses = client.state() == TlsStream::State::failed && server.state() != TlsStream::State::failed;
  if (!client_refuses && server.state() != TlsStream::State::failed) return;
  const std::string& error = client_refuses ? client.error() : server.error();
  // A root may be out of date, because its dates are not checked.
  const auto has_bad_dates = [](const net::tls::KeyEntry& key) {
    return std::ranges::any_of(key.chain, [&](const auto& certificate) {
      const bool is_root = certificate != key.chain.front() && X509_self_signed(certificate.get(), 0) == 1;
      return !is_root && is_out_of_date(certificate);
    });
  };
  if (client_refuses && std::ranges::all_of(context->keys(), has_bad_dates)) {
    findings.problem(exit_usage, "listeners",
                     fmt::format("listener {}: a certificate in the key store has expired, or is not valid yet, and "
                                 "clients refuse it: {}. Renew it, or correct the clock",
                                 name, error));
  } else {
    findings.note("listeners", fmt::format("listener {}: this node and a client with the same key store and trust "
                                           "store would refuse each other: {}",
                                           name, error));
  }
}

}  // namespace

void check_handshakes(const config::ServerConfig& settings, const key_store::Certificates& certificates,
                      Findings& findings) {
  for (const config::ConnectionSecurity& listener : settings.security.listeners) {
    if (!listener.tls) continue;
    config::TlsSettings as_client = *listener.tls;
    as_client.jvm_client = as_client.jvm_server;  // the JVM's options for clients do not bind other clients
    const auto context = key_store::load_tls_context(as_client, net::tls::Role::client);
    const auto endpoint = std::ranges::find(settings.node.advertised, listener.listener, &core::Endpoint::listener);
    if (!context || endpoint == settings.node.advertised.end()) continue;
    TlsStream client(*context, endpoint->host);
    shake_hands(listener.listener, client, certificates.find(listener.listener)->tls->get(), findings);
  }
}

}  // namespace hayward::tools::check
