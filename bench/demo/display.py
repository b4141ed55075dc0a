"""Shows the producer's wait while it happens, and the results. It only adds lines, so a terminal and a file look the same."""
import os
import statistics
import sys
import time
from collections.abc import Callable

from bench.common.crash_trial import INTERVAL_MS, Kill, Producer, Run, crash, now_ms
from tests.harness.trio import Trio

NAMES = {"hayward": "Hayward's", "java": "Java's"}
ROW_MS = 500
REPORTING_MS = 50  # the time that the producer gets to print an acknowledgement
BLOCK_MS = 200
MOST_BLOCKS = 55
WARM_MS = 50


def heading(text: str) -> None:
    bold = sys.stdout.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"
    print(f"\n\033[1m{text}\033[0m" if bold else f"\n{text}\n{'-' * len(text)}")


def bar(wait_ms: float) -> str:
    block = "█" if sys.stdout.encoding.lower() == "utf-8" else "#"
    return block * min(round(wait_ms / BLOCK_MS), MOST_BLOCKS)


def longest_wait_ms(records: list[tuple[int, int]], begin_ms: int, end_ms: int) -> int:
    """The longest that a record has waited at some moment of this period. `records` ends before the first one that still waits."""
    answered = [min(wait, end_ms - due) for due, wait in records if due < end_ms and due + wait >= begin_ms]
    unanswered = end_ms - (records[-1][0] + INTERVAL_MS)
    return max(0, unanswered, *answered)


def print_row(records: list[tuple[int, int]], killed_ms: int, end_ms: int) -> None:
    wait_ms = longest_wait_ms(records, end_ms - ROW_MS, end_ms)
    print(f"  {(end_ms - killed_ms) / 1000:5.1f} s  {wait_ms / 1000:6.2f} s  {bar(wait_ms)}".rstrip())


def warm_up(producer: Producer) -> None:
    """New JVMs are slow at first, which would blur the picture. On a busy machine they stay slow, so this waits for 10 s at most."""
    deadline = time.monotonic() + 10
    while max(wait for _, wait in producer.records[-2 * ROW_MS // INTERVAL_MS:]) > WARM_MS and time.monotonic() < deadline:
        time.sleep(0.1)
        producer.read()


def crash_live(trio: Trio, producer: Producer, node: int) -> Kill:
    """Kills the broker, and prints a row for each half second from just before the kill until the producer has recovered."""
    shown_ms = 0

    def print_new_rows(killed_ms: int) -> None:
        nonlocal shown_ms
        if not shown_ms:
            print("\n     time   longest wait of a record")
            for end_ms in (killed_ms - ROW_MS, killed_ms):
                print_row(producer.records, killed_ms, end_ms)
            print(f"  >>>>>>> kill -9 of broker {node}")
            shown_ms = killed_ms
        known_ms = now_ms() - REPORTING_MS
        producer.read()
        while shown_ms + ROW_MS <= known_ms:
            shown_ms += ROW_MS
            print_row(producer.records, killed_ms, shown_ms)

    warm_up(producer)
    kill = crash(trio, producer, node, print_new_rows)
    print(f"The producer has recovered. Its longest wait was {kill.longest_wait_ms / 1000:.2f} s.")
    return kill


def results(runs: dict[str, Run], took_s: float) -> None:
    def row(title: str, cell: Callable[[Run], str]) -> None:
        print(f"  {title:<27}" + "".join(f"{cell(run):>14}" for run in runs.values()))

    def waits_s(run: Run) -> list[float]:
        return [kill.longest_wait_ms / 1000 for kill in run.kills]

    kills = len(runs["hayward"].kills)
    heading(f"Results of this run with six partitions, which took {took_s:.0f} s")
    print(f"  {'controllers':<27}" + "".join(f"{kind.capitalize():>14}" for kind in runs))
    if kills == 1:
        row("the producer waited", lambda run: f"{waits_s(run)[0]:.2f} s")
    else:
        row(f"median wait of {kills} kills", lambda run: f"{statistics.median(waits_s(run)):.2f} s")
        row("shortest", lambda run: f"{min(waits_s(run)):.2f} s")
        row("longest", lambda run: f"{max(waits_s(run)):.2f} s")
    row("acknowledged records lost", lambda run: f"{run.lost:,} of {run.acknowledged:,}")
    print("\nJava's controller waits until the broker's lease has expired. Hayward acts when\n"
          "the broker's port refuses connections. If a whole machine dies, nothing refuses\n"
          "them, and Hayward waits for the lease too.")
    if kills == 1:
        print("One kill is one sample; --kills 5 takes more.")
