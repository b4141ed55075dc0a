"""What one mishap has cost, and how the figures follow from what the clients and the logs have seen. Times are in ms."""
import dataclasses
import re
from collections.abc import Iterable, Mapping
from typing import Any

Acknowledged = Mapping[int, tuple[int, int]]  # for the number of each record: when it was due, and how long it waited
LOOK_BACK_MS = 1000  # a mishap can also destroy a record that was acknowledged just before it


@dataclasses.dataclass
class Outcome:
    recovered: bool = True  # if not, the waits had not ended when the observation did
    producer_wait_ms: int = 0
    metadata_wait_ms: int = 0
    acknowledged: dict[str, int] = dataclasses.field(default_factory=dict)  # by acks
    lost: dict[str, int] = dataclasses.field(default_factory=dict)  # by acks; empty if the topics could not be read
    healthy_fenced: list[int] = dataclasses.field(default_factory=list)
    elections: int = 0
    errors: list[str] = dataclasses.field(default_factory=list)
    fence_wait_ms: int | None = None  # until the last dead broker was fenced; None if no broker died
    watched: int | None = None  # the brokers that Hayward's active controller watched when the mishap began
    remark: str = ""  # what the mishap itself has seen


def longest_wait(records: Acknowledged, interval: int, begun: int, ended: int) -> int:
    """A record without an answer has waited until `ended`. Record 0 must have an answer."""
    first_open = next(number for number in range(len(records) + 1) if number not in records)
    still_waiting = ended - (records[0][0] + first_open * interval)
    return max([0, still_waiting, *(wait for due, wait in records.values() if due + wait >= begun)])


def at_risk(records: Acknowledged, begun: int) -> set[int]:
    """The records that count for this mishap. Earlier losses belong to an earlier mishap, or to the healing after it."""
    return {number for number, (due, wait) in records.items() if due + wait >= begun - LOOK_BACK_MS}


def count_lost(numbers: set[int], values: Iterable[str]) -> int:
    """`values` are the content of the topic. A retry can have written a record twice, which makes up for no other."""
    return len(numbers - set(map(int, values)))


def longest_gap(times: Iterable[int], begun: int, ended: int) -> int:
    moments = [begun, *sorted(time for time in times if begun <= time <= ended), ended]
    return max(later - earlier for earlier, later in zip(moments, moments[1:]))


def healthy_fenced(records: Iterable[dict[str, Any]], healthy: set[int]) -> list[int]:
    return sorted(healthy & {record["data"]["brokerId"] for record in records
                             if record["type"] == "BrokerRegistrationChangeRecord" and record["data"].get("fenced") == 1})


def fence_wait(records: Iterable[dict[str, Any]], dead: set[int], begun: int, ended: int) -> int | None:
    """A dead broker that was never fenced has waited until `ended`."""
    fences = [(record["data"]["brokerId"], record["timestamp"]) for record in records
              if record["type"] == "BrokerRegistrationChangeRecord" and record["data"].get("fenced") == 1]
    return max((min((time for fenced, time in fences if fenced == broker), default=ended) - begun for broker in dead), default=None)


def error_lines(log: str) -> list[str]:
    """The level follows the time: E in Hayward's log, ERROR or FATAL in Java's."""
    return [line[:400] for line in log.splitlines() if re.match(r"\S+ (E|ERROR|FATAL) ", line)]
