"""Scenarios about a broker that restarts: which replicas it can get, and what it may do, in each state of the restart
(see scenarios.py)."""
from .scenarios import alter
from .scenarios_partitions import elect, list_reassignments, reassign
from .side import create, heartbeat, register, running, topic


def place(side, name, partitions=1):
    """Creates a topic, or adds partitions to it, with a replica on both brokers. The controller chooses the preferred
    replica."""
    if partitions == 1:
        return create(side, topic(name, partitions=1, factor=2))
    return side.rpc(f"grow {name}", 37, 3, {"topics": [{"name": name, "count": partitions, "assignments": None}], "timeoutMs": 60000,
                                            "validateOnly": False})


def use(side, state, epochs):
    """Uses broker 2 as a replica of a new topic, in an ISR, as the preferred leader and as the target of a
    reassignment."""
    given, moved = f"given-{state}", f"moved-{state}"
    ids = create(side, topic(given, {0: [2, 1]}), topic(moved, {0: [1]}))
    alter(side, 1, epochs[1], ids[given], isr=[(1, epochs[1]), (2, epochs[2])])
    elect(side, 0, {given: [0]})
    elect(side, 1, {given: [0]})
    reassign(side, {moved: {0: [1, 2]}})
    list_reassignments(side)
    reassign(side, {moved: {0: None}})


def enter_controlled_shutdown(side):
    """Broker 2 leads a partition and asks to shut down. Broker 1 becomes the leader, but has not read this
    in the log yet."""
    epochs = running(side, 1, 2)
    create(side, topic("led", {0: [2, 1]}))
    heartbeat(side, 1, epochs[1], offset=side.last_offset())
    heartbeat(side, 2, epochs[2], offset=side.last_offset(), want_shut_down=True)
    return epochs


def restarting_broker(side):
    epochs = enter_controlled_shutdown(side)
    use(side, "in-controlled-shutdown", epochs)
    heartbeat(side, 1, epochs[1], offset=side.last_offset())
    heartbeat(side, 2, epochs[2], offset=side.last_offset(), want_shut_down=True)  # granted
    use(side, "shut-down", epochs)
    place(side, "placed-shut-down")
    place(side, "placed-shut-down", 2)
    # If the broker stayed registered, Java would refuse its next process until the old session ends.
    side.rpc("unregister", 64, 0, {"brokerId": 2})
    epochs[2] = register(side, 2, incarnation="incarnation02BAAAAAAAA")
    use(side, "fenced", epochs)
    place(side, "placed-fenced")
    place(side, "placed-fenced", 2)
    heartbeat(side, 2, epochs[2])                                 # unfenced
    use(side, "back", epochs)


def placement_in_controlled_shutdown(side):
    enter_controlled_shutdown(side)
    place(side, "placed")


def another_process_after_a_shutdown(side):
    epochs = running(side, 1, 2)
    heartbeat(side, 2, epochs[2], want_shut_down=True)
    register(side, 2, incarnation="incarnation02BAAAAAAAA")


SCENARIOS = [restarting_broker, placement_in_controlled_shutdown, another_process_after_a_shutdown]
