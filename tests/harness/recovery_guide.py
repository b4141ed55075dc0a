"""Runs the commands of docs/operating/recovery.md, and other helpers for the tests of `hayward recover` and `hayward backup`."""
import json
import os
import pty
import re
import shutil
import subprocess
import time

from tests.harness import wire
from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, JavaController, Process, listening, wait_until


def hayward(*arguments, before=(), **options):
    return subprocess.run([*map(str, (*before, HAYWARD, *arguments))], capture_output=True, text=True, timeout=120,
                          stdin=subprocess.DEVNULL, **options)


def sections_of(text, title):
    """The sections with this title, each with its subsections. The title of a numbered step is given without its number."""
    return [re.split(rf"\n#{{2,{len(heading[1])}}} ", text[heading.end():])[0]
            for heading in re.finditer(rf"^(##+) (?:\d\. )?{re.escape(title)}$", text, re.M)]


def script_of(section, block, *pages, platform=None):
    """With `platform`, only the blocks in the subsections with that title count."""
    text, *_ = sections_of("".join((ROOT / "docs/operating" / page).read_text() for page in pages), section)
    if platform:
        text = "".join(sections_of(text, platform))
    return re.findall(r"```sh\n(.*?)```", text, re.S)[block]


def commands_of(section, block, **words):
    """A block of commands, with the given values in place of its placeholders."""
    script = script_of(section, block, "recovery.md", "../reference/recovery-details.md")
    return re.sub("|".join(map(re.escape, words)), lambda word: str(words[word[0]]), script)


def follow_guide(folder, section, block=0, node=None, controllers="", answer="yes", code=0, patience=0, **words):
    """Runs a block of commands in `folder`, at a terminal on which the operator types `answer`. After a failure, the
    operator tries again for `patience` seconds."""
    if node:
        words.update({"NODE": node.node_id, "DIRECTORY": node.data, "server.properties": node.config})
    script = commands_of(section, block, CONTROLLERS=controllers, CLUSTER_ID=CLUSTER_ID, **words)
    deadline = time.monotonic() + patience
    while (done := at_terminal(folder, script, answer)).returncode != code and time.monotonic() < deadline:
        time.sleep(1)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout


def at_terminal(folder, script, answer):
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, f"{answer}\n".encode())
        return subprocess.run(["sh", "-ec", script], cwd=folder, stdin=terminal, capture_output=True, text=True, timeout=120,
                              env={**os.environ, "PATH": f"{HAYWARD.resolve().parent}:{os.environ['PATH']}"})
    finally:
        os.close(keyboard)
        os.close(terminal)


def check_that_java_starts(cluster, node):
    """Java's controller leads on a copy of the directory of a stopped single voter. Returns the folder of its log."""
    java = JavaController(cluster.folder / "java-on-copy", port=node.port, node_id=node.node_id)
    shutil.copytree(node.data, java.data)
    cluster.started.append(java)
    java.start().wait_for_log("Kafka Server started", 180)
    wait_until(java.log, lambda: (told := wire.ask(java.port, wire.describe_quorum())) and wire.described(told)["error"] == 0, 60)
    kill(java)
    assert not re.search("Encountered .* fault", java.log()), java.log()
    return java.metadata_log


def kill(*nodes):
    """With io_uring, the kernel closes a port a moment after the end of its process."""
    for node in nodes:
        node.kill()
    wait_until("the ports are closed", lambda: not any(listening(node.port) for node in nodes))


def lose(*nodes):
    kill(*nodes)
    for node in nodes:
        shutil.rmtree(node.data)


def set_epoch(node, epoch, voters=()):
    """The stopped node of a static quorum then has this epoch, no leader and no vote."""
    node.metadata_log.mkdir(exist_ok=True)
    (node.metadata_log / "quorum-state").write_text(json.dumps({
        "clusterId": "", "leaderId": -1, "leaderEpoch": epoch, "votedId": -1, "appliedOffset": 0,
        "currentVoters": [{"voterId": voter} for voter in voters], "data_version": 0}))


def contents(folder):
    return {path.relative_to(folder): path.is_file() and path.read_bytes() for path in folder.rglob("*")}


def log_bytes(directory):
    return b"".join(path.read_bytes() for path in sorted(directory.glob("__cluster_metadata-0/*.log")))


def stop_after_bootstrap(node):
    """Stops a new single voter when its log has the first records."""
    node.wait_ready()
    wait_until(node.log, lambda: b"metadata.version" in log_bytes(node.data), 60)
    node.stop()
    kill(node)
    return node


def flip_bit(path, position):
    data = bytearray(path.read_bytes())
    data[position] ^= 1
    path.write_bytes(data)


def with_fault(call, fault, *arguments):
    return hayward(*arguments, env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"}, before=(
        "strace", "-o", os.devnull, "-e", f"trace=?{call}", "-e", f"inject=?{call}:{fault}"))


def interruptions(arguments, prepare):
    """Kills the command before each of its system calls that change files, and lets each sync fail. Calls `prepare` before
    each run, and yields after it."""
    calls = ("mkdir", "mkdirat", "write", "fsync", "rename", "renameat", "renameat2", "rmdir", "unlink", "unlinkat")
    for call, fault in [*((call, "signal=KILL") for call in calls), ("fsync", "error=ENOSPC")]:
        for number in range(1, 1000):
            prepare()
            done = with_fault(call, f"{fault}:when={number}", *arguments)
            if done.returncode == 0:
                break
            assert done.returncode == -9 or (done.returncode == 1 and "No space left" in done.stderr), done
            yield f"{call} {number} {fault}"


class FollowingBackup(Process):
    def __init__(self, cluster, controllers, *options):
        super().__init__("backup", cluster.folder / "following")
        self.data, self.inside = self.folder / "data", []
        self.arguments = ["backup", str(self.data), "--follow", "--bootstrap-controller", controllers, *options]
        cluster.started.append(self)

    def command(self):
        return [*self.inside, str(HAYWARD), *self.arguments]
