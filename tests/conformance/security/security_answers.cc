// Answers questions about TLS, mapping rules and the settings of tools with Hayward's code. answers.py has the format.
#include <iostream>
#include <map>
#include <set>
#include <sstream>

#include "engine/base/base64.h"
#include "net/tls/stream.h"
#include "net/tls/subject_name.h"
#include "tools/lib/client/read_security.h"
#include "tools/server/config/security/jaas_of_process.h"
#include "tools/server/config/security/kerberos_names.h"
#include "tools/server/config/text.h"
#include "tools/server/security/key_store/identity.h"
#include "tools/server/security/key_store/revocation_lists.h"
#include "tools/server/security/key_store/tls_context.h"

namespace {

using namespace hayward;
using net::tls::TlsStream;
using Texts = std::vector<std::string>;
using Streams = std::map<std::string, std::unique_ptr<TlsStream>>;

Texts open_stream(Streams& streams, const std::string& role, const std::string& file, const std::string& host) {
  const Properties properties = parse_properties(file).value();
  const auto settings = config::read_tls_settings(config::ListenerValues(properties, "X"), false);
  if (!settings) return {"refused", settings.error()};
  const auto context =
      key_store::load_tls_context(*settings, role == "server" ? net::tls::Role::server : net::tls::Role::client);
  if (!context) return {"refused", context.error()};
  streams[role] = std::make_unique<TlsStream>(*context, host);
  return {"ready"};
}

// The subjects of the certificates, and then the notes.
Texts read_trust_store(const std::string& file) {
  const Properties properties = parse_properties(file).value();
  const auto identity =
      key_store::load_identity(config::read_tls_settings(config::ListenerValues(properties, "X"), false).value());
  if (!identity) return {"refused", identity.error()};
  std::set<std::string> subjects;
  for (const auto& trusted : identity->trusted) subjects.insert(net::tls::subject_name(trusted.get()));
  Texts found(1);
  for (const std::string& subject : subjects) found[0] += (found[0].empty() ? "" : " ") + subject;
  found.insert(found.end(), identity->notes.begin(), identity->notes.end());
  return found;
}

Texts count_lists(const std::string& path) {
  const auto file = key_store::read_revocation_lists(path);
  return file ? Texts{std::to_string(file->lists.size())} : Texts{"refused", file.error()};
}

Texts feed(TlsStream& stream, const std::string& bytes) {
  Buffer text;
  stream.clear_output();
  const auto state = stream.receive(as_bytes(bytes), text);
  if (state == TlsStream::State::failed) return {"refused", stream.error()};
  const auto peer = stream.peer_certificate();
  return {state == TlsStream::State::open ? "open" : "busy", std::string(as_text(stream.output())),
          peer == nullptr ? "" : net::tls::subject_name(peer.get()), stream.version()};
}

Texts apply_pattern(const std::string& text, const std::string& name) {
  const auto pattern = config::JavaPattern::compile(text);
  if (!pattern) return {"refused", pattern.error()};
  return {pattern->matches(name) ? "true" : "false", pattern->replace_all(name, "<$0>").value_or("error")};
}

template <class Mapping>
Texts map_name(const std::expected<Mapping, std::string>& mapping, const std::string& name) {
  if (!mapping) return {"refused", mapping.error()};
  const auto user = mapping->apply(name);
  return user ? Texts{"user", *user} : Texts{"none"};
}

Texts read_tool_settings(const std::string& file) {
  const auto security = tools::read_client_security(parse_properties(file).value());
  if (!security) return {"refused", security.error()};
  const config::Secret* user = security->sasl ? security->sasl->mechanisms.front().login.option("username") : nullptr;
  return {std::string(config::name_of(security->protocol)), user == nullptr ? "" : user->reveal()};
}

void add_module(const config::JaasLogin& login, Texts& fields) {
  fields.push_back(login.module);
  for (const auto& [name, value] : login.options) fields.push_back(name + "=" + value.reveal());
}

Texts read_jaas_setting(const std::string& line) {
  const auto login = config::parse_jaas_line(line);
  if (!login) return {"refused", login.error()};
  Texts fields{"read"};
  add_module(*login, fields);
  return fields;
}

// `file` is the value of the option that names the JAAS file; "": there is no such option.
void name_jaas_file(const std::string& file) {
  config::JvmOptions::set_command_line({file.empty() ? "" : "-Djava.security.auth.login.config=" + file});
}

// The first field is "noted" if Hayward says that Java would not read the file.
Texts read_jaas_section(const std::string& file) {
  name_jaas_file(file);
  const auto logins = config::read_jaas_file_logins("CONTROLLER");
  if (!logins) return {"refused", logins.error()};
  Texts fields{config::jaas_file_notes().empty() ? "read" : "noted"};
  for (const config::JaasLogin& login : *logins) add_module(login, fields);
  return fields;
}

Texts find_password(const std::string& file, const std::string& user) {
  name_jaas_file(file);
  const Properties properties{{"sasl.enabled.mechanisms", "PLAIN"}};
  const auto sasl = config::read_sasl_settings(config::ListenerValues(properties, "CONTROLLER"), "CONTROLLER");
  if (!sasl) return {"refused", sasl.error()};
  const config::Secret* password = sasl->mechanisms.front().login.option("user_" + user);
  return {password == nullptr ? "null" : password->reveal()};
}

Texts answer(Streams& streams, const Texts& q) {
  if (q[0] == "open") return open_stream(streams, q[1], q[2], q[3]);
  if (q[0] == "feed") return feed(*streams.at(q[1]), q[2]);
  if (q[0] == "trusted") return read_trust_store(q[1]);
  if (q[0] == "lists") return count_lists(q[1]);
  if (q[0] == "pattern") return apply_pattern(q[1], q[2]);
  if (q[0] == "subject") return map_name(config::PrincipalMapping::parse(q[1]), q[2]);
  if (q[0] == "kerberos") return map_name(config::KerberosNames::parse(config::split_list(q[1]), "LAB"), q[2]);
  if (q[0] == "jaas setting") return read_jaas_setting(q[1]);
  if (q[0] == "jaas file") return read_jaas_section(q[1]);
  if (q[0] == "password") return find_password(q[1], q[2]);
  if (q[0] == "tool") return read_tool_settings(q[1]);
  return {config::JvmOptions::of_process().find(q[1]).value_or("not set")};
}

}  // namespace

int main() {
  Streams streams;
  for (std::string line; std::getline(std::cin, line);) {
    Texts question;
    std::istringstream fields(line + ",");
    for (std::string field; std::getline(fields, field, ',');)
      question.emplace_back(as_text(from_base64(field).value_or(Buffer{})));
    for (const std::string& text : answer(streams, question)) std::cout << to_base64(as_bytes(text)) << ',';
    std::cout << '\n' << std::flush;
  }
}
