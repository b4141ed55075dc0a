// See labelled_metrics.h.
#include "tools/server/monitor/labelled_metrics.h"

#include <openssl/crypto.h>

#include "schemas/messages/api_keys.h"
#include "tools/server/process/build_name.h"

namespace hayward::tools {

void add_build_info(MetricsText& text) {
#ifdef __clang__
  constexpr std::string_view compiler = __VERSION__;
#else
  constexpr std::string_view compiler = "GCC " __VERSION__;
#endif
  text.family("hayward_build_info", "gauge",
              "Always 1; the labels name the versions of Hayward, its compiler and OpenSSL, and the commit");
  text.sample(1, label("version", HAYWARD_VERSION) + "," + label("compiler", compiler) + "," +
                     label("openssl", OpenSSL_version(OPENSSL_VERSION_STRING)) + "," + label("commit", build_commit()));
}

void add_cluster_id(std::string_view id, MetricsText& text) {
  text.family("kafka_server_controllerserver_clusterid_info", "gauge", "Always 1; the label has the id of the cluster");
  if (!id.empty()) text.sample(1, label("ClusterId", id));
}

void add_lifetimes(std::span<const key_store::ListenerLifetimes> listeners, MetricsText& text) {
  using key_store::Lifetime;
  using key_store::ListenerLifetimes;
  const auto add = [&](auto group, std::string_view name_label, std::int64_t Lifetime::* time) {
    for (const ListenerLifetimes& listener : listeners) {
      for (const Lifetime& each : listener.*group) {
        text.sample(each.*time, label("listener", listener.listener) + "," + label("role", each.role) + "," +
                                    label(name_label, each.name));
      }
    }
  };
  text.family("hayward_certificate_expiry_timestamp_seconds", "gauge",
              "When a certificate of a listener expires, since 1970");
  add(&ListenerLifetimes::certificates, "subject", &Lifetime::end_s);
  text.family("hayward_certificate_start_timestamp_seconds", "gauge",
              "When a certificate of a listener became valid, since 1970");
  add(&ListenerLifetimes::certificates, "subject", &Lifetime::start_s);
  text.family("hayward_revocation_list_expiry_timestamp_seconds", "gauge",
              "When an authority's revocation list expires (nextUpdate), since 1970");
  add(&ListenerLifetimes::revocation_lists, "issuer", &Lifetime::end_s);
  text.family("hayward_revocation_list_start_timestamp_seconds", "gauge",
              "When an authority's revocation list was issued (thisUpdate), since 1970");
  add(&ListenerLifetimes::revocation_lists, "issuer", &Lifetime::start_s);
}

void add_errors(const core::ErrorCounts& errors, MetricsText& text) {
  text.family(
      "kafka_network_requestmetrics_errors_total", "counter",
      "Errors in responses, also those of single topics or partitions. A forwarded request counts under its own name.");
  for (const core::ErrorCounts::Count& count : errors.all()) {
    const messages::ApiInfo* api = messages::find_api(count.api_key);
    text.sample(count.times,
                label("request", api == nullptr ? "other" : api->name) + "," + label("error", name(count.error)));
  }
}

}  // namespace hayward::tools
