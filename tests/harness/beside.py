"""Programs that run beside a test or a benchmark, until its cleanup kills them."""
import contextlib
import pathlib
import subprocess
import sys

SYNC_FOR_EVER = """
import os, sys
file, data = os.open(sys.argv[1], os.O_WRONLY | os.O_TMPFILE), os.urandom(8 << 20)
while True:
    os.ftruncate(file, 0)
    os.pwrite(file, data, 0)
    os.fsync(file)
"""


def run(cleanup: contextlib.ExitStack, *command: object, own_session: bool = False) -> None:
    process = subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL, start_new_session=own_session)
    cleanup.callback(cleanup.enter_context(process).kill)


def compute(cleanup: contextlib.ExitStack, programs: int, own_sessions: bool = False) -> None:
    """Linux shares the cores among sessions first, so a program in a session of its own takes much more from the others."""
    for _ in range(programs):
        run(cleanup, sys.executable, "-c", "while True: pass", own_session=own_sessions)


def write_to_disk(cleanup: contextlib.ExitStack, folder: pathlib.Path) -> None:
    """Writes and syncs 8 MiB again and again, so that the syncs of all others on that disk take longer."""
    run(cleanup, sys.executable, "-c", SYNC_FOR_EVER, folder)
