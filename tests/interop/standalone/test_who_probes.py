"""Only a running controller probes the addresses that brokers have registered. Two commands are left out here: `hayward recover`, whose
plan needs the brokers' answers (test_recover_asks.py), and `hayward check` without --skip-voters (test_ports_of_brokers.py)."""
import select
import socket
import subprocess

from tests.harness.model_brokers import ModelBrokers, registration
from tests.harness.processes import CLUSTER_ID, HAYWARD, free_port

ADVERTISED = "127.0.0.2"  # the watch connection goes to 127.0.0.1, from where the heartbeats come, so only a probe arrives here


def test_dry_runs_and_offline_commands_do_not_connect_to_a_broker(cluster, tmp_path, request):
    node, port = cluster.hayward(), free_port()
    with socket.create_server((ADVERTISED, port)) as listener:
        def is_dialed(within_s):
            return bool(select.select([listener], [], [], within_s)[0])

        def run(*command):
            done = subprocess.run([HAYWARD, *command], capture_output=True, timeout=120)
            assert done.returncode == 0, done
            assert not is_dialed(0), command

        broker = ModelBrokers([(node.host, node.port)], [1], CLUSTER_ID)
        broker.registrations[1] = registration(1, CLUSTER_ID, ADVERTISED, port)
        request.addfinalizer(broker.start_and_wait().stop)
        run("check", "-c", node.config, "--skip-voters")
        run("backup", tmp_path / "backup", "--controller", node.bootstrap, "--timeout-ms", "60000", "--dry-run")
        node.stop()
        broker.stop()
        run("check", "-c", node.config, "--skip-voters")
        run("format", "-t", CLUSTER_ID, "-c", node.config, "--standalone", "--ignore-formatted", "--dry-run")
        run("info", "-c", node.config)
        run("inspect", "--records", node.data)
        run("explain", "--broker", "1", "--from", node.data)
        run("history", "--from", node.data)
        run("pack", node.data)
        node.start()
        assert is_dialed(60), "the controller itself must probe, or this test shows nothing"
