"""Runs `hayward replicas` against real brokers, also by the steps of docs/operating/replicas.md."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess

from tests.harness.commands import assert_plain_words, run
from tests.harness.processes import HAYWARD, ROOT
from tests.harness.recovery_guide import at_terminal

PAGES = ("docs/operating/replicas.md", "docs/reference/security-details.md")  # the second has the step `rights`
GUIDE = "".join((ROOT / page).read_text() for page in PAGES).replace("\n   ", "\n")  # without the indentation of numbered steps
STEPS = dict(re.findall(r"<!-- step: ([\w-]+) -->\s*```sh\n(.*?)```", GUIDE, re.S))
GOALS = ("drain", "fill", "racks", "factor")
CHANGING_REQUESTS = (34, 43, 44, 45)  # AlterReplicaLogDirs, ElectLeaders, IncrementalAlterConfigs, AlterPartitionReassignments


def disk_flags(folder, arguments):
    """Real brokers report the disk of the machine, and the tests must also pass where that is nearly full."""
    disk = shutil.disk_usage(folder)
    return ["--max-disk-percent", "100"] if arguments[0] in GOALS and "--max-disk-percent" not in arguments and disk.free < disk.total / 4 else []


class Replicas:
    def __init__(self, jvm, bootstrap, folder):
        self.jvm, self.bootstrap, self.folder = jvm, bootstrap, folder

    def arguments(self, command):
        arguments = shlex.split(command)
        address = [] if "--bootstrap-server" in arguments else ["--bootstrap-server", self.bootstrap]
        return ["replicas", *arguments, *disk_flags(self.folder, arguments), *address, *([] if arguments[0] == "status" else ["--yes"])]

    def __call__(self, command, code=0):
        """Returns all that the command prints."""
        done = run(*self.arguments(command))
        assert done.returncode == code, done
        return done.stdout + done.stderr

    def json(self, command, code=0):
        done = run(*self.arguments(command), "--json")
        assert done.returncode == code, done
        return json.loads(done.stdout)

    def start(self, command):
        return subprocess.Popen([HAYWARD, *self.arguments(command)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def follow(self, step, **variables):
        """Runs a step of the guide at a terminal, where the operator types yes. Returns what Hayward's commands print."""
        script = re.sub(r"\$(\w+)", lambda name: str({"BROKERS": self.bootstrap, **variables}[name[1]]), STEPS[step].replace("\\\n", ""))
        printed = ""
        for program, *arguments in map(shlex.split, script.splitlines()):
            if program != "hayward":
                self.jvm.tool(program.removeprefix("kafka-").removesuffix(".sh"), *arguments)
                continue
            done = at_terminal(self.folder, shlex.join([program, *arguments, *disk_flags(self.folder, arguments[1:])]), "yes")
            assert done.returncode == 0, done
            printed += done.stdout
        assert_plain_words(printed)
        return printed

    def kill_after_each_change(self, command):
        """Runs the command again and again. Each run is killed after the first change that no earlier run has requested, until
        one ends by itself. Returns the API keys of these changes. strace delays each request, which leaves time for the kill."""
        seen = {}
        while True:
            with subprocess.Popen(["strace", "-xx", "-s", "4096", "-e", "trace=sendto", "-e", "inject=sendto:delay_enter=10000", HAYWARD,
                                   *self.arguments(command)], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                                  start_new_session=True) as process:
                lines = []
                for line in process.stderr:
                    lines.append(line[:300])
                    sent = re.search(r'sendto\(\d+, "(.*?)"', line)
                    frame = bytes.fromhex(sent[1].replace("\\x", "")) if sent else b""
                    api, content = int.from_bytes(frame[4:6], "big"), frame[12:]  # without the correlation id
                    if api in CHANGING_REQUESTS and content not in seen:
                        seen[content] = api
                        os.killpg(process.pid, signal.SIGKILL)
                        break
                else:
                    assert process.wait() == 0, lines[-5:]
                    return list(seen.values())
