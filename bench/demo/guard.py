"""Makes sure that the demo leaves no process and no file behind, however it ends.

A signal can arrive at any moment, for example between the start of a broker and its entry in a list. So the demo does not clean up
after itself. It runs in a child process with a process group and a folder of its own, and the parent removes both as a whole.
"""
import contextlib
import ctypes
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading
import traceback
from collections.abc import Callable
from typing import NoReturn

ENDINGS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT}
PR_SET_CHILD_SUBREAPER = 36


def end_with_parent(lifeline: int, folder: pathlib.Path) -> None:
    """The pipe is closed if the parent gets SIGKILL. A process outside the group then does the parent's work."""
    os.read(lifeline, 1)
    subprocess.Popen(["sh", "-c", 'kill -9 "-$0"; sleep 1; rm -rf "$1"', str(os.getpid()), folder], start_new_session=True)


def be_child(work: Callable[[pathlib.Path], int], folder: pathlib.Path, lifeline: int) -> NoReturn:
    code = 1
    try:
        signal.pthread_sigmask(signal.SIG_SETMASK, [])
        os.setsid()
        threading.Thread(target=end_with_parent, args=(lifeline, folder), daemon=True).start()
        code = work(folder)
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(code)


def wait_for_end(child: int, signals: set[signal.Signals]) -> int:
    """Returns the exit code for the shell. The child is not reaped, so that its id cannot be given to another process."""
    while (received := signal.sigwait(signals)) == signal.SIGCHLD:
        if ended := os.waitid(os.P_PID, child, os.WEXITED | os.WNOHANG | os.WNOWAIT):
            return ended.si_status if ended.si_code == os.CLD_EXITED else 128 + ended.si_status
    return 128 + received


def run(work: Callable[[pathlib.Path], int]) -> int:
    """Calls `work` with a new folder, until it returns an exit code or a signal arrives."""
    signals = {signal.SIGCHLD, *(ending for ending in ENDINGS if ending != signal.SIGHUP or signal.getsignal(ending) != signal.SIG_IGN)}  # nohup
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # so this process can wait for the servers, too
    folder = pathlib.Path(tempfile.mkdtemp(prefix="hayward-demo-")).resolve()
    lifeline, held = os.pipe()
    if (child := os.fork()) == 0:
        os.close(held)
        be_child(work, folder, lifeline)
    code = wait_for_end(child, signals)
    os.kill(child, signal.SIGKILL)  # it may not have made its group yet
    with contextlib.suppress(ProcessLookupError):
        os.killpg(child, signal.SIGKILL)
    os.waitpid(child, 0)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.waitpid(-child, 0)
    shutil.rmtree(folder)
    with contextlib.suppress(OSError):  # the terminal may be gone
        os.write(1, b"\nAll processes of the demo have ended, and their data is deleted.\n")
    return code
