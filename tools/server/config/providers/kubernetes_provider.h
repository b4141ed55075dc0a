// Strimzi's providers for Kubernetes: ${provider:namespace/secret:key} is an entry of a Secret or of a ConfigMap, read
// from the Kubernetes API with the service account of the pod.
// Owner: resolve_variables. Runs at start-up.
#pragma once

#include "tools/server/config/providers/config_provider.h"

namespace hayward::config {

bool is_kubernetes_provider(std::string_view class_name);

// The provider reads the files of the pod's service account from their usual folder, or from the paths in the variables
// KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN, KUBERNETES_CERTS_CA_FILE and KUBENAMESPACE. The Java client that Strimzi uses
// does the same.
std::expected<std::unique_ptr<ConfigProvider>, std::string> make_kubernetes_provider(std::string_view class_name,
                                                                                     const Properties& parameters);

}  // namespace hayward::config
