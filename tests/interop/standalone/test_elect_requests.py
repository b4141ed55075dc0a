"""The requests, arguments and signals of `hayward replicas elect`, with mock brokers."""
import pathlib
import signal
import time

import pytest

from tests.harness.mock_brokers import NOT_AUTHORIZED, REASSIGN, Request
from tests.harness.offline_brokers import ELECT, PRODUCERS, OfflineBrokers
from tests.harness.replicas import Replicas

SASL_HANDSHAKE = 17  # with it, a command looks for the reason of a closed connection


def test_ten_thousand_partitions_need_few_requests(tmp_path: pathlib.Path) -> None:
    with OfflineBrokers(100, 100) as brokers:
        begun = time.monotonic()
        printed = Replicas(None, brokers.bootstrap, tmp_path)("elect")
        print(f"{time.monotonic() - begun:.2f} s, {len(brokers.requests)} requests")
    assert set(brokers.leaders.values()) == {2} and all(order == [1, 2, 3] for order in brokers.orders.values())
    assert len(brokers.requests) < 300 and len(printed.splitlines()) < 100


def test_ctrl_c_before_the_election_restores_the_order(tmp_path: pathlib.Path) -> None:
    def interrupt(request: Request) -> None:
        if request.api == REASSIGN and not brokers.asked(REASSIGN):
            process.send_signal(signal.SIGINT)

    with OfflineBrokers(before=interrupt) as brokers:
        with brokers.lock:
            process = Replicas(None, brokers.bootstrap, tmp_path).start("elect")
        assert "has ended early" in process.communicate(timeout=120)[0] and process.returncode == 1
    assert not brokers.asked(ELECT) and brokers.orders == {("topic-0", 0): [1, 2, 3]}


def test_wrong_arguments_and_a_missing_right_change_nothing(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with OfflineBrokers() as brokers:
        monkeypatch.setenv("HAYWARD_BOOTSTRAP_SERVER", brokers.bootstrap)  # in case that a wrong argument swallows the flag
        replicas = Replicas(None, brokers.bootstrap, tmp_path)
        for arguments in ("--partition 0", "--topic topic-0 --partition ''", "topic-0"):
            replicas(f"elect {arguments}", 2)
        for name in ("other", "''", ",", "[]", "{}"):
            assert "does not exist" in replicas(f"elect --topic {name}", 1)
        brokers.fetch_error = NOT_AUTHORIZED
        assert "lacks the right Read on the topic topic-0" in replicas("elect --topic topic-0 --partition 0", 1)
    assert not brokers.asked(ELECT) and not brokers.asked(REASSIGN)


def test_only_transactions_from_before_the_election_are_named(tmp_path: pathlib.Path) -> None:
    with OfflineBrokers() as brokers:
        brokers.transactions = {7: 59, 8: 60, 9: -1, 10: 0}
        done = Replicas(None, brokers.bootstrap, tmp_path).json("elect")
    assert done["open_transactions"] == [{"topic": "topic-0", "partition": 0, "producer_id": producer, "start_offset": start}
                                         for producer, start in ((10, 0), (7, 59))]
    assert [request.broker for request in brokers.asked(PRODUCERS)] == [2]


@pytest.mark.parametrize("fault", ["none", "no right", "unknown request", "closed connection"])
def test_an_election_succeeds_without_an_answer_about_transactions(tmp_path: pathlib.Path, fault: str) -> None:
    def close(request: Request) -> None:
        if request.api in (PRODUCERS, SASL_HANDSHAKE) and fault == "closed connection":
            raise ConnectionResetError

    with OfflineBrokers(before=close) as brokers:
        brokers.producers_error = NOT_AUTHORIZED if fault == "no right" else 0
        if fault == "unknown request":
            del brokers.versions[PRODUCERS]
        printed = Replicas(None, brokers.bootstrap, tmp_path)("elect")
    after = printed.split("Elected the planned leader for 1 of 1 partition.\n")[1]
    assert after == "" if fault == "none" else "cannot tell whether an open transaction stops read_committed consumers of topic-0-0" in after
