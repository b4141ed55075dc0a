// One function for each API: it handles a request from its bytes to its response. Fetch and FetchSnapshot are in files
// of their own, because the host adds records from the log to their responses.
// Owner: the node. Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/core/control/request/access.h"
#include "engine/core/node/requests/request_steps.h"

namespace hayward::core {

using Handler = Outcome (*)(HandlerCall&);

// Returns the handler of the API from the table in served_apis.cc. Returns nullptr if the API is not supported, and for
// Fetch and FetchSnapshot.
Handler find_handler(std::int16_t api_key);
// Returns the permission that a client needs for this API, from the table in served_apis.cc. The API must be supported.
Access access_of(std::int16_t api_key);

// handlers_brokers.cc: brokers and the cluster
Outcome handle_broker_registration(HandlerCall& call);
Outcome handle_broker_heartbeat(HandlerCall& call);
Outcome handle_unregister_broker(HandlerCall& call);
Outcome handle_describe_cluster(HandlerCall& call);
Outcome handle_broker_addresses(HandlerCall& call);

// handlers_topics.cc: topics, configs and quotas
Outcome handle_create_topics(HandlerCall& call);
Outcome handle_delete_topics(HandlerCall& call);
Outcome handle_describe_configs(HandlerCall& call);
Outcome handle_create_partitions(HandlerCall& call);
Outcome handle_incremental_alter_configs(HandlerCall& call);
Outcome handle_alter_configs(HandlerCall& call);
Outcome handle_alter_partition(HandlerCall& call);
Outcome handle_elect_leaders(HandlerCall& call);
Outcome handle_alter_partition_reassignments(HandlerCall& call);
Outcome handle_list_partition_reassignments(HandlerCall& call);
Outcome handle_alter_client_quotas(HandlerCall& call);
Outcome handle_allocate_producer_ids(HandlerCall& call);
Outcome handle_assign_replicas_to_dirs(HandlerCall& call);

// handlers_security.cc: SASL, SCRAM credentials, ACLs, delegation tokens
Outcome handle_sasl_handshake(HandlerCall& call);
Outcome handle_sasl_authenticate(HandlerCall& call);
Outcome handle_describe_acls(HandlerCall& call);
Outcome handle_create_acls(HandlerCall& call);
Outcome handle_delete_acls(HandlerCall& call);
Outcome handle_create_delegation_token(HandlerCall& call);
Outcome handle_renew_delegation_token(HandlerCall& call);
Outcome handle_expire_delegation_token(HandlerCall& call);
Outcome handle_alter_user_scram_credentials(HandlerCall& call);

// handlers_quorum.cc: the quorum, the controllers, the features and this node
Outcome handle_api_versions(HandlerCall& call);
Outcome handle_vote(HandlerCall& call);
Outcome handle_begin_quorum_epoch(HandlerCall& call);
Outcome handle_end_quorum_epoch(HandlerCall& call);
Outcome handle_describe_quorum(HandlerCall& call);
Outcome handle_status(HandlerCall& call);  // status.cc
Outcome handle_controller_registration(HandlerCall& call);
Outcome handle_unregister_controller(HandlerCall& call);
Outcome handle_update_features(HandlerCall& call);

// handlers_voters.cc: changes of the voters
Outcome handle_add_raft_voter(HandlerCall& call);
Outcome handle_remove_raft_voter(HandlerCall& call);
Outcome handle_update_raft_voter(HandlerCall& call);
Outcome handle_transfer(HandlerCall& call);

// envelope.cc
Outcome handle_envelope(HandlerCall& call);

}  // namespace hayward::core
