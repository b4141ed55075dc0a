"""The tests that may be skipped. In CI, any other skip is a failure, because it would hide that nothing was tested."""
import re

# A pattern for the name of the test, and the reason that the test must give.
ALLOWED = (
    (r"tests\.interop\.kafka\.quorum\.test_move\..*_while_real_brokers_run", "in the long form only"),
    (r"tests\.interop\.kafka\.quorum\.test_quorum\.test_each_controller_of_a_mixed_quorum_leads\[.*", "in the long form only"),
    (r"tests\.interop\.kafka\.quorum\.test_steady_leader\..*", "in the long form only"),
    (r"tests\.interop\.kafka\.brokers\.test_topic_rules\..*_kafka_configs_3_9", "in the long form only"),
    (r"tests\.interop\.kafka\.brokers\.test_crowded_shard\..*_are_paced", "in the long form only"),
    (r"tests\.interop\.kafka\.brokers\.test_untidy_moves\..*", "in the long form only"),
    (r"tests\.interop\.standalone\.test_refill\..*", "in the long form only"),
    (r"tests\.interop\.standalone\.test_replicas_reading\..*", "in the long form only"),
    (r"tests\.interop\.systems\.test_load\..*_is_asked_for_false_fences", "in the long form only"),
    (r"tests\.interop\.systems\.test_(arm64|kubelet|kubelet_recovery|last_release|short_timeouts|systemd|systemd_combined)\..*",
     "in the long form only"),
    (r"tests\.interop\.systems\.test_(archive|examples|other_builds)\..*", "only with HAYWARD_OTHER_SYSTEMS=1"),
    (r"tests\.interop\.systems\.test_fips_mode\.test_with_a_provider_.*", "only with HAYWARD_OTHER_SYSTEMS=1"),
    (r"tests\.interop\.systems\.test_release\..*", "releases are built on Debian 12"),
    (r"tests\.interop\.standalone\.test_syncs\.test_no_page_.*", "cachestat cannot show it here"),
    (r"tests\.interop\.systems\.real_networks\.test_a_broker_whose_disk_hangs.*", "cannot mount a loop device"),
    (r"tests\.interop\.systems\.test_double_faults\..*", "cannot mount a loop device"),
    (r"tests\.interop\.standalone\.test_syncs\.test_.*_survives_a_power_failure.*", "cannot mount a loop device"),
    (r"Listener\.AllWildcardsAcceptIpv6", "no IPv6 here"),
    (r"Listener\.AnIpv4AndAnIpv6ListenerCanUseTheSamePort", "no IPv6 here"),
    (r"Lines\.ReachAnIpv6Port", "no IPv6 here"),
    (r"ServerConfig\.AListenerOnEveryAddressDoesNotAdvertiseLocalhost", "this machine has no other name"),
)


def is_allowed(test, reason):
    return any(re.fullmatch(pattern, test) and listed in reason for pattern, listed in ALLOWED)
