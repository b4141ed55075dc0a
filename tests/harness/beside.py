"""Programs that run beside a test or a benchmark, until its cleanup kills them."""
import contextlib
import subprocess
import sys


def run(cleanup: contextlib.ExitStack, *command: object, own_session: bool = False) -> None:
    process = subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL, start_new_session=own_session)
    cleanup.callback(cleanup.enter_context(process).kill)


def compute(cleanup: contextlib.ExitStack, programs: int, own_sessions: bool = False) -> None:
    """Linux shares the cores among sessions first, so a program in a session of its own takes much more from the others."""
    for _ in range(programs):
        run(cleanup, sys.executable, "-c", "while True: pass", own_session=own_sessions)
