#include "net/sasl/kerberos/gssapi.h"

#include <krb5.h>

#include <string_view>
#include <utility>

#include "net/sasl/kerberos/gss_library.h"
#include "net/system/resolver.h"
#include "net/system/shared_library.h"

namespace hayward::net::sasl {
namespace {

constexpr unsigned char no_layer = 1;  // no security layer: Kerberos does not protect the connection after the login

// Both sides first exchange Kerberos tokens. Then the server offers security layers, and the client chooses one
// (RFC 4752). Kafka supports only "no security layer".
class GssExchange : public Exchange {
 public:
  Step handle(Bytes token, std::int64_t) final {
    switch (state_) {
      case State::context: return extend_context(token);
      case State::before_offer: return token.empty() ? offer() : fail("", "an empty token was expected");
      case State::layer: return handle_layer(token);
    }
    return fail("");
  }

 protected:
  enum class State : std::uint8_t { context, before_offer, layer };

  virtual Step extend_context(Bytes token) = 0;
  virtual Step handle_layer(Bytes token) = 0;

  Step offer() {
    state_ = State::layer;
    return send(std::string{char{no_layer}, 1, 0, 0});  // the bytes 1, 0, 0 limit the size of tokens to 64 KiB
  }

  Step send(const std::string& text) {
    OM_uint32 minor = 0;
    gss::Text wrapped;
    gss_buffer_desc plain = gss::view(as_bytes(text));
    const OM_uint32 major =
        gss::library().wrap(&minor, context_.get(), 0, GSS_C_QOP_DEFAULT, &plain, nullptr, wrapped.put());
    if (GSS_ERROR(major)) return fail("", gss::explain(major, minor));
    return {.state = Step::State::more, .token = wrapped.copy()};
  }

  std::expected<Buffer, std::string> receive(Bytes token) {
    OM_uint32 minor = 0;
    gss::Text plain;
    gss_buffer_desc wrapped = gss::view(token);
    const OM_uint32 major = gss::library().unwrap(&minor, context_.get(), &wrapped, plain.put(), nullptr, nullptr);
    if (GSS_ERROR(major)) return std::unexpected(gss::explain(major, minor));
    return plain.copy();
  }

  gss::Context context_;
  State state_ = State::context;
};

class AcceptingExchange final : public GssExchange {
 public:
  AcceptingExchange(const gss::Credential& credential, const KerberosMapping& user_name)
      : credential_(credential), user_name_(user_name) {}

 private:
  Step extend_context(Bytes token) override {
    OM_uint32 minor = 0;
    gss::Text answer;
    gss::Name client;
    gss_buffer_desc input = gss::view(token);
    const OM_uint32 major =
        gss::library().accept_sec_context(&minor, context_.put(), credential_.get(), &input, GSS_C_NO_CHANNEL_BINDINGS,
                                          client.put(), nullptr, answer.put(), nullptr, nullptr, nullptr);
    if (GSS_ERROR(major)) return fail("", gss::explain(major, minor));
    if ((major & GSS_S_CONTINUE_NEEDED) == 0) {
      gss::Text name;
      gss::library().display_name(&minor, client.get(), name.put(), nullptr);
      principal_ = as_text(name.bytes());
      if (answer.bytes().empty()) return offer();
      state_ = State::before_offer;
    }
    return {.state = Step::State::more, .token = answer.copy()};
  }

  // The token also contains the name of the user for whom the client wants to act. Like Kafka, this function ignores
  // that name.
  Step handle_layer(Bytes token) override {
    const auto choice = receive(token);
    if (!choice) return fail("", choice.error());
    if (choice->size() < 4 || choice->front() != std::byte{no_layer})
      return fail("", "the client asks for a security layer, which Kafka does not support");
    Step step{.state = Step::State::complete};
    const auto user = user_name_(principal_);
    if (user) step.client.name = *user;
    else step.client_error = user.error();
    return step;
  }

  const gss::Credential& credential_;
  const KerberosMapping& user_name_;
  std::string principal_;
};

class GssServer final : public ServerMechanism {
 public:
  GssServer(gss::Credential credential, KerberosMapping user_name)
      : credential_(std::move(credential)), user_name_(std::move(user_name)) {}
  std::string_view name() const override { return "GSSAPI"; }
  std::unique_ptr<Exchange> begin() const override {
    return std::make_unique<AcceptingExchange>(credential_, user_name_);
  }

 private:
  const gss::Credential credential_;
  const KerberosMapping user_name_;
};

class InitiatingExchange final : public GssExchange {
 public:
  InitiatingExchange(const KerberosAccount& account, std::string service, std::string host)
      : account_(account), service_(std::move(service)), host_(std::move(host)) {}

 private:
  std::expected<gss::Credential, std::string> acquire_credential() const {
    if (account_.ticket_cache) {
      auto cached = gss::acquire_cached(account_.principal, *account_.ticket_cache);
      if (cached || account_.principal.empty()) return cached;
    }
    // gss::acquire() also gets a new ticket if the previous ticket has expired.
    return gss::acquire(account_.principal, account_.key_tab, GSS_C_INITIATE);
  }

  Step extend_context(Bytes token) override {
    if (credential_ != nullptr) return initiate(token);
    auto credential = acquire_credential();
    if (!credential) return fail("", credential.error());
    credential_ = std::make_unique<gss::Credential>(std::move(*credential));
    // The ticket needs the host name of the other controller, but the configuration may contain its IP address. Like
    // Java's clients, look up the name for this address.
    const std::string host = name_of_host(host_);
    const auto principal = kerberos_service_name(service_, host);
    if (!principal) return fail("", principal.error());
    Step first = begin_with(*principal, gss::principal_name);
    if (!service_is_unknown_) return first;
    // With this type of name, libkrb5 follows aliases as krb5.conf says, and the KDC can refer to another realm.
    Step second = begin_with(service_ + "@" + host, gss::host_based_name);
    return service_is_unknown_ ? first : second;
  }

  Step begin_with(const std::string& service, gss_OID_desc& type) {
    auto name = gss::read_name(service, type);
    if (!name) return fail("", name.error());
    target_ = std::make_unique<gss::Name>(std::move(*name));
    return initiate({});
  }

  Step initiate(Bytes token) {
    OM_uint32 minor = 0;
    gss::Text answer;
    gss_buffer_desc input = gss::view(token);
    const OM_uint32 major =
        gss::library().init_sec_context(&minor, credential_->get(), context_.put(), target_->get(), &gss::kerberos,
                                        GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG, GSS_C_INDEFINITE,
                                        GSS_C_NO_CHANNEL_BINDINGS, &input, nullptr, answer.put(), nullptr, nullptr);
    service_is_unknown_ = GSS_ERROR(major) && minor == static_cast<OM_uint32>(KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN);
    if (GSS_ERROR(major)) return fail("", gss::explain(major, minor));
    if ((major & GSS_S_CONTINUE_NEEDED) == 0) state_ = State::layer;
    return {.state = Step::State::more, .token = answer.copy()};
  }

  Step handle_layer(Bytes token) override {
    if (std::exchange(chosen_, true)) return {.state = Step::State::complete};
    const auto layers = receive(token);
    if (!layers) return fail("", layers.error());
    if (layers->size() != 4 || (layers->front() & std::byte{no_layer}) == std::byte{0})
      return fail("", "the server requires a security layer, which Kafka does not support");
    return send(std::string{char{no_layer}, 0, 0, 0} + account_.principal);
  }

  const KerberosAccount& account_;
  const std::string service_;
  const std::string host_;
  std::unique_ptr<gss::Credential> credential_;
  std::unique_ptr<gss::Name> target_;
  bool service_is_unknown_ = false;
  bool chosen_ = false;
};

class GssClient final : public ClientMechanism {
 public:
  GssClient(KerberosAccount account, std::string service)
      : account_(std::move(account)), service_(std::move(service)) {}
  std::string_view name() const override { return "GSSAPI"; }
  std::unique_ptr<Exchange> begin(const std::string& host) const override {
    return std::make_unique<InitiatingExchange>(account_, service_, host);
  }

 private:
  const KerberosAccount account_;
  const std::string service_;
};

}  // namespace

std::expected<std::string, std::string> default_kerberos_realm() {
  SharedLibrary library("libkrb5.so.3");
  decltype(&krb5_init_context) init = nullptr;
  decltype(&krb5_get_default_realm) get_realm = nullptr;
  decltype(&krb5_free_default_realm) free_realm = nullptr;
  decltype(&krb5_free_context) free_context = nullptr;
  library.find("krb5_init_context", init);
  library.find("krb5_get_default_realm", get_realm);
  library.find("krb5_free_default_realm", free_realm);
  library.find("krb5_free_context", free_context);
  if (!library.error().empty()) return std::unexpected("Kerberos cannot be loaded: " + library.error());
  krb5_context context = nullptr;
  char* realm = nullptr;
  if (init(&context) != 0) return std::unexpected("krb5.conf cannot be read");
  std::string name;
  if (get_realm(context, &realm) == 0) {
    name = realm;
    free_realm(context, realm);
  }
  free_context(context);
  return name;
}

std::expected<std::unique_ptr<ServerMechanism>, std::string> make_gssapi_server(const KerberosAccount& account,
                                                                                KerberosMapping user_name) {
  auto credential = gss::acquire(account.principal, account.key_tab, GSS_C_ACCEPT);
  if (!credential) return std::unexpected(credential.error());
  return std::make_unique<GssServer>(std::move(*credential), std::move(user_name));
}

std::expected<std::unique_ptr<ClientMechanism>, std::string> make_gssapi_client(const KerberosAccount& account,
                                                                                std::string service) {
  if (!gss::library().error.empty()) return std::unexpected("Kerberos cannot be loaded: " + gss::library().error);
  return std::make_unique<GssClient>(account, std::move(service));
}

}  // namespace hayward::net::sasl
