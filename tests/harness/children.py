"""Notices each child process that ends in a way that nobody has asked for.

A quorum survives the crash of a controller, and a crashed command looks like one that refuses. So a test's own assertions can miss
a crash. Tests start Hayward in many ways and under many names, and thus `Child` takes the place of subprocess.Popen for all programs:

- No child may end by a signal that it was not sent. SIGKILL is allowed, because it also comes through process groups and strace.
- A server of Hayward must run until it is sent SIGKILL, or until it is sent SIGTERM or SIGINT and exits with 0.
- A command of `hayward` may fail only if somebody waits for its result.

Child.allow() asks for any other end. tests/conftest.py fails the current test, and a script without pytest exits with 1.
"""
import atexit
import contextlib
import os
import shlex
import signal
import subprocess
import sys

CRASHES = (signal.SIGABRT, signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGTRAP, signal.SIGSYS)
SHELL_OFFSET = 128  # a shell adds this to the signal that has ended its command

_unjudged = {}  # an ordered set of children


class Child(subprocess.Popen):
    def __init__(self, *arguments, **options):
        self.allowed, self.was_signalled, self.was_awaited = set(), False, False
        self.server_log, self.last_words = None, None
        super().__init__(*arguments, **options)
        _unjudged[self] = None

    def allow(self, *codes):
        """Accepts these values of `returncode`. The process may have ended already."""
        self.allowed.update(codes)

    def treat_as_server(self, read_log):
        self.server_log = read_log

    def send_signal(self, number):
        self.was_signalled = True
        if self.poll() is None:
            if not self.server_log or number == signal.SIGKILL:
                self.allow(-number)
            elif number in (signal.SIGTERM, signal.SIGINT):
                self.allow(0)
        super().send_signal(number)

    def poll(self):
        return self._remember_log(super().poll())

    def wait(self, timeout=None):
        code = self._remember_log(super().wait(timeout))
        self.was_awaited |= not self.was_signalled
        if self.has_ended_as_asked():
            _unjudged.pop(self, None)
        return code

    def communicate(self, *arguments, **options):
        output, errors = super().communicate(*arguments, **options)
        self.was_awaited = True
        self.last_words = self.last_words or errors or output
        return output, errors

    def _remember_log(self, code):
        """A restart adds to the log, and a cleanup deletes it."""
        if code is not None and self.server_log and self.last_words is None and code not in self.allowed:
            with contextlib.suppress(OSError):
                self.last_words = self.server_log()
        return code

    @property
    def arguments(self):
        return [os.fsdecode(argument) for argument in (self.args if isinstance(self.args, (list, tuple)) else [self.args])]

    def names_hayward(self):
        return any(argument.endswith("/hayward") for argument in self.arguments)

    def has_ended_as_asked(self):
        code = self.returncode
        if code in self.allowed:
            return True
        if self.server_log or code - SHELL_OFFSET in CRASHES:
            return False
        if code < 0:
            return code == -signal.SIGKILL
        was_interrupted = self.allowed & {-signal.SIGINT, -signal.SIGTERM}
        return bool(code == 0 or self.was_awaited or was_interrupted or not self.names_hayward())

    def describe_end(self):
        code, said = self.returncode, (self.last_words or "")[-3000:]
        how = f"exit code {code}" if code >= 0 else f"signal {-code} ({signal.strsignal(-code)})"
        text = said.decode(errors="replace") if isinstance(said, bytes) else said
        return f"Nobody has asked process {self.pid} to end with {how}: {shlex.join(self.arguments)[:1000]}\n{text}"


def pids_of_hayward():
    return [child.pid for child in list(_unjudged) if child.server_log or child.names_hayward()]


def cpu_seconds() -> float:
    """The CPU time of this process and its children, including those that still run, such as a JVM that many tests share."""
    ticks = 0
    for child in list(_unjudged):
        if child.returncode is None:
            with contextlib.suppress(OSError), open(f"/proc/{child.pid}/stat") as stat:
                ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:15]))
    return sum(os.times()[:4]) + ticks / os.sysconf("SC_CLK_TCK")


def take_unasked_ends():
    """Describes the ends since the last call that nobody has asked for. The text is empty if there are none."""
    ended = [child for child in list(_unjudged) if child.poll() is not None]
    for child in ended:
        _unjudged.pop(child, None)
    return "\n".join(child.describe_end() for child in ended if not child.has_ended_as_asked())


def fail_script():
    """Ctrl+C also reaches the children, so their ends then mean nothing."""
    if not isinstance(vars(sys).get("last_value"), KeyboardInterrupt) and (ends := take_unasked_ends()):
        sys.stdout.flush()
        print(f"error: {ends}", file=sys.stderr, flush=True)
        os._exit(1)  # at this time, sys.exit() cannot change the exit code


def watch_all():
    subprocess.Popen = Child
    atexit.register(fail_script)
