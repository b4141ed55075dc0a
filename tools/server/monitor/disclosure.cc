// See disclosure.h.
#include "tools/server/monitor/disclosure.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "engine/base/secret_parts.h"
#include "tools/server/config/server_config.h"
#include "tools/server/config/settings.h"

namespace hayward::tools {
namespace {

// A listener that only asks for a certificate counts too, because the operator then tells users apart.
bool has_users(const config::ConnectionSecurity& listener) {
  return listener.sasl || (listener.tls && listener.tls->client_authentication != config::ClientAuthentication::none);
}

// Returns "" if the node is not secured. One listener is enough, because an open one may be reachable only locally.
std::string_view how_secured(const config::ServerConfig& config) {
  if (config.node.authorizer.enabled) return "this controller has an authorizer";
  if (std::ranges::any_of(config.security.listeners, has_users))
    return "this controller asks its clients for a login or a certificate";
  return "";
}

std::string why_hidden(std::string_view reason) {
  return fmt::format(
      "The names of topics and the values of their rules are hidden, because {}. With your own rights, "
      "`hayward watch` serves this page with them, and `hayward status` and `hayward explain TOPIC` show them too. To "
      "show them to everyone who can reach this port, set "
      "hayward.http.topics=all and restart the controller.",
      reason);
}

void hide_rule(core::Report::TopicRule& rule) {
  // A misspelled key and the reason for a fault can both contain the name of a topic.
  if (!core::is_topic_rule(rule.name)) rule.name = hidden_text;
  if (!rule.problem.empty()) rule.problem = "is faulty";
  const bool is_off = rule.value.empty() || rule.value == "0";
  if (!is_off) rule.value = hidden_text;
}

}  // namespace

Disclosure disclosure_of(const config::ServerConfig& config) {
  const config::Settings settings(config.node.static_configs);
  const std::string topics = settings.text("hayward.http.topics");
  const std::string_view secured = how_secured(config);
  Disclosure disclosure;
  if (topics == "off") {
    disclosure.why_hidden = why_hidden("hayward.http.topics is off");
  } else if (topics != "all" && !secured.empty()) {
    disclosure.why_hidden = why_hidden(fmt::format("{}, and this page has no password", secured));
  } else {
    disclosure.why_hidden.clear();
    disclosure.events = secured.empty() ? ShownEvents::all : ShownEvents::of_nodes_and_topics;
  }
  if (settings.text("hayward.http.events") == "all") disclosure.events = ShownEvents::all;
  return disclosure;
}

void hide_names(core::Report& report) {
  core::keep_topics(report, [](std::string_view) { return false; });
  report.own_cluster_configs = {};
  for (core::Report::TopicRule& rule : report.topic_rules) hide_rule(rule);
}

// With mTLS, a subject is the name of a user, and a trust store can have the certificates of clients. Only an
// intermediate certificate surely belongs to an authority. The numbers keep the series of the metrics apart.
void hide_names(std::vector<key_store::ListenerLifetimes>& listeners) {
  for (key_store::ListenerLifetimes& listener : listeners) {
    std::map<std::string_view, int> of_role;
    for (key_store::Lifetime& certificate : listener.certificates) {
      if (certificate.role == "intermediate") continue;
      const int number = ++of_role[certificate.role];
      certificate.name = number == 1 ? std::string(hidden_text) : fmt::format("{} {}", hidden_text, number);
    }
  }
}

std::optional<std::string> text_for_page(const core::events::Line& event, ShownEvents shown) {
  if (shown == ShownEvents::all) return event.text;
  const bool is_of_node = event.subject == "brokers" || event.subject == "controllers";
  if (shown == ShownEvents::of_nodes && !is_of_node) return std::nullopt;
  return core::events::public_text(event.text);
}

std::string note_on_events(ShownEvents shown) {
  return fmt::format(
      "This page has no password, so it shows only events of {}, without callers. The log has the rest. To show "
      "everything here, set hayward.http.events=all.",
      shown == ShownEvents::of_nodes ? "brokers and controllers" : "brokers, controllers, topics and partitions");
}

}  // namespace hayward::tools
