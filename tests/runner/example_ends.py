"""Examples for test_children.py; pytest does not collect them. None of their own assertions fails. An example with a docstring must
fail nevertheless, because of the end that the docstring names."""
import ctypes
import os
import signal
import subprocess

import pytest

from tests.harness.processes import HAYWARD, Hayward, free_port


@pytest.fixture(scope="module")
def jvm():
    return None


@pytest.fixture
def controller(cluster):
    started = cluster.hayward()
    started.wait_for_log("ready on")
    return started


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    controller = Hayward(tmp_path_factory.mktemp("shared"))
    controller.format()
    yield controller.start().wait_ready()
    end_unnoticed(controller.process, signal.SIGABRT)
    controller.kill()


def end_unnoticed(process, number=0):
    os.kill(process.pid, number)
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)


def crashing_command():
    watch = [HAYWARD, "status", "--watch", "--controller", f"127.0.0.1:{free_port()}"]
    return ["sh", "-c", '(sleep 0.05; kill -ABRT $$) & exec "$@"', "sh", *watch]


def test_a_crash(controller):
    """signal 6"""
    end_unnoticed(controller.process, signal.SIGABRT)


def test_a_stop_a_kill_and_the_cleanup(controller):
    controller.stop()
    controller.start().wait_ready().kill()
    controller.start().wait_ready().pause()


def test_an_exit_with_0_before_the_stop(controller):
    """exit code 0"""
    end_unnoticed(controller.process, signal.SIGTERM)
    assert controller.stop() == 0


def test_an_exit_with_1(tmp_path):
    """exit code 1"""
    controller = Hayward(tmp_path)
    controller.command = lambda: [HAYWARD.with_name("kafka-server-start.sh"), controller.config]
    controller.start().process.wait()


def test_an_expected_refusal(tmp_path):
    Hayward(tmp_path).start().wait_for_exit(3)


def test_a_kill_after_that_of_somebody_else(controller):
    """signal 9"""
    end_unnoticed(controller.process, signal.SIGKILL)
    controller.kill()


def test_a_restart_after_a_crash(controller):
    """signal 11"""
    end_unnoticed(controller.process, signal.SIGSEGV)
    since = len(controller.log())
    controller.start().wait_for_log("ready on", since=since)


def test_a_crash_at_shutdown(controller):
    """signal 6"""
    controller.pause()
    controller.wait_paused()
    controller.signal(signal.SIGTERM)
    # If another thread took this signal, the main thread could exit with 0 before it takes effect.
    assert ctypes.CDLL(None).tgkill(controller.process.pid, controller.process.pid, signal.SIGABRT) == 0
    controller.resume()
    controller.stop()


def test_a_skip_after_a_crash(controller):
    """signal 6"""
    end_unnoticed(controller.process, signal.SIGABRT)
    pytest.skip("the controller does not answer")


def test_a_command_that_refuses():
    assert subprocess.run([HAYWARD, "--no-such-flag"]).returncode != 0


def test_a_command_that_crashes():
    """signal 6"""
    assert subprocess.run(crashing_command()).returncode != 0


def test_a_command_that_crashes_in_a_script():
    """exit code 134"""
    assert subprocess.run(["sh", "-ec", '"$@"; echo done', "sh", *crashing_command()]).returncode != 0


def test_a_command_that_fails_in_the_background():
    """exit code 2"""
    with subprocess.Popen([HAYWARD, "--no-such-flag"]) as command:
        end_unnoticed(command)
        command.kill()


def test_a_crash_in_the_cleanup_of_the_file(shared):
    """signal 6"""
