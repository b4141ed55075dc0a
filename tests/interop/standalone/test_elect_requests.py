"""The requests, arguments and signals of `hayward replicas elect`, with mock brokers."""
import pathlib
import signal
import time

import pytest

from tests.harness.mock_brokers import NOT_AUTHORIZED, REASSIGN, Request
from tests.harness.offline_brokers import ELECT, OfflineBrokers
from tests.harness.replicas import Replicas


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
