"""Voters have host names that cannot be resolved at first, or that resolve to another address later. The controllers use
a hosts file of the test instead of the machine's."""
import socket
import subprocess
import time

from tests.harness import quorum as quorums, wire
from tests.harness.hosts_file import INSIDE
from tests.harness.processes import CLUSTER_ID, HAYWARD, LONG, wait_until, write_properties

DARK_S = 60 if LONG else 8
WITHIN_S = 7.5 if LONG else 60  # enough for the fetch timeout (2 s) and an election; a busy machine may need several


def move(quorum, node, address):
    """Changes the address of a controller in its configuration."""
    process = quorum.nodes[node]
    process.host = quorum.hosts[node] = address
    listener = f"CONTROLLER://{address}:{process.port}"
    process.settings.update({"listeners": listener, "advertised.listeners": listener})
    write_properties(process.config, process.settings)


def test_the_quorum_recovers_when_host_names_resolve_late_or_change(cluster, jvm, names):
    """cases.md row 83: All controllers start without name resolution, and then the names work. Later the address of
    one voter changes. The quorum recovers by itself each time."""
    sources = cluster.folder / "nsswitch.conf"
    sources.write_text("hosts: files\n")  # the machine's name server could be slow, or have an answer for every name
    only_hosts_file = ["sh", "-c", 'mount --bind "$0" /etc/nsswitch.conf && exec "$@"', str(sources)]

    def make(kind, folder, **options):
        return quorums.make(kind, folder, inside=[*INSIDE, str(names.file), *only_hosts_file], **options)
    quorum = quorums.Quorum(cluster, jvm, ["hayward"] * 3, make=make, start=False, hosts={})
    by_name = ",".join(f"{n}@voter-{n}.test:{port}" for n, port in quorum.ports.items())
    for process in quorum.nodes.values():
        process.settings["controller.quorum.voters"] = by_name
        write_properties(process.config, process.settings)
    quorum.start()
    until = time.monotonic() + DARK_S
    while time.monotonic() < until:
        assert quorum.describe() is None and len(quorum.living()) == 3
        time.sleep(0.5)
    resolved = {f"voter-{n}.test": "127.0.0.1" for n in quorum.voters}
    names.resolve(resolved)
    quorum.leader(WITHIN_S)
    told = quorum.wait_caught_up()

    moved, other = (n for n in quorum.voters if n != told["leader"])
    quorum.nodes[moved].kill()
    names.resolve({**resolved, f"voter-{moved}.test": "127.0.0.2"})
    move(quorum, moved, "127.0.0.2")
    quorum.start(moved)
    quorum.wait_caught_up(moved, timeout=WITHIN_S)
    quorum.nodes[told["leader"]].kill()  # a new leader needs the votes of both remaining nodes
    wait_until(lambda: f"one of {moved}, {other} leads: {quorum.logs()}",
               lambda: (quorum.describe() or {"leader": told["leader"]})["leader"] != told["leader"], WITHIN_S)


def by_name(cluster, leader, names):
    """Starts a new controller at 127.0.0.1 with the port of `leader`. Its only bootstrap server is the name all.test."""
    node = cluster.hayward(start=False, format=False, name="new", node_id=3001, port=leader.port, inside=[*INSIDE, str(names.file)],
                           settings={"controller.quorum.bootstrap.servers": f"all.test:{leader.port}"})
    subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", node.config, "--no-initial-controllers"], check=True, capture_output=True)
    return node.start().wait_ready()


def wait_for_observer(leader, node):
    def has_records():
        answer = wire.ask(leader.port, wire.describe_quorum(), 5, leader.host)
        return answer and wire.described(answer).get("observers", {}).get(node.node_id, {"end": 0})["end"] > 0
    wait_until("the new node fetches from the leader", has_records, 90, 0.2)


def test_one_name_stands_for_all_controllers(cluster, names, monkeypatch):
    """As with a headless service of Kubernetes. The addresses are: the node itself, a process that hangs, nobody, and the leader."""
    monkeypatch.setenv("RESOLV_MULTI", "on")
    leader = cluster.java(host="127.0.0.4")
    names.file.write_text("".join(f"127.0.0.{last} all.test\n" for last in (1, 2, 3, 4)))
    with socket.create_server(("127.0.0.2", leader.port)):
        wait_for_observer(leader, by_name(cluster, leader, names))


def test_a_name_that_leads_to_the_node_itself_is_looked_up_again(cluster, names):
    leader = cluster.hayward(host="127.0.0.2")
    names.resolve({"all.test": "127.0.0.1"})
    node = by_name(cluster, leader, names)
    node.wait_for_log("no leader for")
    names.resolve({"all.test": leader.host})
    wait_for_observer(leader, node)


def test_the_last_addresses_are_used_while_no_name_server_can_be_reached(cluster, names):
    """The controller is alone in a network namespace, so only the hosts file can resolve a name."""
    alone = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    names.resolve({})
    node = cluster.hayward(start=False, format=False, inside=[*alone, *INSIDE, str(names.file)],
                           settings={"controller.quorum.bootstrap.servers": "other.test:9093"})
    subprocess.run([HAYWARD, "format", "-t", CLUSTER_ID, "-c", node.config, "--no-initial-controllers"], check=True, capture_output=True)
    node.start().wait_for_log("other.test:9093 has a name that cannot be looked up")
    names.resolve({"other.test": "127.0.0.2"})
    node.wait_for_log("refuses the connection")
    names.resolve({})
    node.wait_for_log("the look-up of its name failed (Temporary failure in name resolution; trying its last addresses)")
