"""All subcommands of `hayward replicas`, each with new mock brokers."""
from tests.compatibility.lines import run
from tests.harness.mock_brokers import CLUSTER, TOPIC_RESOURCE, MockBrokers, Topic
from tests.harness.offline_brokers import OfflineBrokers

BROKER_RESOURCE = 4
RACKS = {1: "east", 2: "east", 3: "west"}
GOALS = {"drain": (2,), "fill": (3,), "racks": (), "factor": ("orders", 3)}


def idle():
    """All replicas are in one rack. A move ends before the command reads the cluster again."""
    def end_moves(request):
        for name, topic in brokers.topics.items():
            if topic.target and request.api == CLUSTER:
                brokers.end_move(name)

    brokers = MockBrokers(list(RACKS), {name: Topic([1, 2]) for name in ("orders", "payments", "visits")}, end_moves)
    brokers.racks = RACKS
    return brokers


def full():
    brokers = idle()
    brokers.free_bytes[3] = 0
    return brokers


def interrupted():
    """The brokers have the configs that a killed `drain 2` of Hayward 0.2.0 leaves behind."""
    brokers = MockBrokers(list(RACKS), {"orders": Topic([1, 2], target=[1, 3])})
    brokers.configs[BROKER_RESOURCE, ""] = {"hayward.drain.2": "true", "hayward.moving": "true", "follower.replication.throttled.rate": "25000000"}
    brokers.configs[TOPIC_RESOURCE, "orders"] = {"follower.replication.throttled.replicas": "00:3"}
    return brokers


def ask(brokers, case, *arguments):
    with brokers:
        yield from run(f"replicas {case}", *arguments, "--bootstrap-server", brokers.bootstrap, "--timeout-ms", 120_000, "--json")


def observe(folder):
    for goal, arguments in GOALS.items():
        yield from ask(idle(), f"{goal}: the goal is reached", *arguments, "--yes")
        yield from ask(full(), f"{goal}: a full disk", *arguments, "--dry-run")
    yield from ask(idle(), "drain: a dry run", 2, "--dry-run")
    yield from ask(idle(), "drain: not confirmed", 2)
    yield from ask(idle(), "demote: a broker that leads nothing", 2, "--yes")
    yield from ask(idle(), "demote: an unknown broker", 99, "--yes")
    yield from ask(OfflineBrokers(), "elect: an offline partition", "--yes")
    yield from ask(OfflineBrokers(), "elect: not confirmed")
    yield from ask(OfflineBrokers(), "elect: an unknown topic", "--topic", "other", "--yes")
    yield from ask(interrupted(), "status: an interrupted drain")
    yield from ask(interrupted(), "restore: an interrupted drain", 2, "--yes")
    yield from ask(interrupted(), "cancel: an interrupted drain", "--yes")
