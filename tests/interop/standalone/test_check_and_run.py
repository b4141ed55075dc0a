"""`hayward check` says yes exactly if `hayward run` then starts and serves. The set-ups are broken, or merely unusual."""
import fcntl
import os
import pathlib
import random
import shutil
import socket
import tempfile

import pytest

from tests.harness import certificates, pki
from tests.harness.processes import LONG, free_port, wait_until
from tests.harness.trial import USER, Trial, give_to

FOLDER = "__cluster_metadata-0"


@pytest.fixture(scope="module")
def trial():
    if os.geteuid() != 0:
        pytest.skip("LEFT OUT: only root can run a program as another user")
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        node = Trial(pathlib.Path(folder))
        yield node
        node.kill()


def assert_agreement(verdicts):
    wrong = [f"{case}: {verdict}" for case, verdict in verdicts.items() if verdict not in ("yes", "no")]
    assert not wrong, f"{len(wrong)} of {len(verdicts)} differ:\n" + "\n".join(wrong)
    assert set(verdicts.values()) == {"yes", "no"}


# --- the files

def remove(path):
    shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink(missing_ok=True)


def owned(user, file_mode, folder_mode):
    def change(path):
        if not path.exists():
            path.write_bytes(b"")
        os.chown(path, user, user)
        path.chmod(folder_mode if path.is_dir() else file_mode)
    return change


def replaced_by(make):
    def change(path):
        remove(path)
        make(path)
    return change


def rewritten(edit):
    def change(path):
        content = path.read_bytes() if path.is_file() else b"left over"
        remove(path)
        path.write_bytes(edit(content))
        os.chown(path, USER, USER)
    return change


def moved_and_linked(path):
    if path.exists():
        path.symlink_to(path.rename(tempfile.mktemp(prefix="data", dir=next(up for up in path.parents if (up / "used").exists()))))


CHANGES = {
    "root's": owned(0, 0o644, 0o755), "only root's": owned(0, 0o600, 0o700), "read-only": owned(USER, 0o400, 0o500),
    "missing": remove, "a folder": replaced_by(pathlib.Path.mkdir), "a link": moved_and_linked,
    "a dangling link": replaced_by(lambda path: path.symlink_to("/nowhere/at/all")),
    "a link to a new name": replaced_by(lambda path: path.symlink_to("another-name")),
    "empty": rewritten(lambda content: b""), "halved": rewritten(lambda content: content[:len(content) // 2]),
    "with a wrong byte": rewritten(lambda content: content[:65] + b"\xfe" + content[66:]),
    "with zeros at its end": rewritten(lambda content: content + bytes(100)),
}
LEFTOVERS = ["bootstrap.checkpoint", "meta.properties.tmp", "lost+found", *(f"{FOLDER}/{name}" for name in (
    "lost-data", "quorum-state.tmp", f"{0:020}.log.deleted", f"{9:020}-{1:010}.checkpoint.part", f"{999:020}.index"))]
# This node serves until its retention tries to delete the folder, which takes minutes. `check` says no at once.
FAILS_LATER = (f"{FOLDER}/{0:020}-{0:010}.checkpoint", "a folder")


def names(template):
    """The files of the directory, of each kind the oldest and the newest, and those that may be left in it."""
    kinds = {}
    for path in sorted(template.rglob("*")):
        kinds.setdefault(path.suffix or path.name, []).append(str(path.relative_to(template)))
    return sorted({".", *LEFTOVERS, *(paths[at] for paths in kinds.values() for at in (0, -1))})


def verdict_after(trial, template, changes):
    trial.reset(template)
    for name, change in changes:
        if (trial.data / name).parent.is_dir() and not (trial.data / name).is_symlink():
            CHANGES[change](trial.data / name)
    return trial.verdict()


@pytest.mark.parametrize("template", ["used", "new"])
def test_each_file_in_each_state(trial, template):
    cases = [(name, change) for name in names(trial.folder / template) for change in CHANGES]
    cases.remove(FAILS_LATER)
    if not LONG:
        cases = random.Random(1).sample(cases, {"used": 150, "new": 30}[template])
    assert_agreement({case: verdict_after(trial, template, [case]) for case in cases})


def test_several_changes_at_once(trial):
    rng, files = random.Random(2), names(trial.folder / "used")
    cases = [tuple((name, rng.choice(list(CHANGES))) for name in rng.sample(files, rng.randint(2, 3))) for _ in range(600 if LONG else 20)]
    assert_agreement({changes: verdict_after(trial, "used", changes) for changes in cases if FAILS_LATER not in changes})


def test_a_trial_as_root_leaves_a_flush_mark_that_is_replaced(trial):
    mark = trial.reset().metadata_log / "flush-mark"
    for name in "flush-mark", "quorum-state", "quorum-state-copy", "leader-epoch-checkpoint":
        os.chown(trial.metadata_log / name, 0, 0)
    assert trial.verdict() == "yes" and mark.stat().st_uid == USER

    # A record is only missing if no snapshot has it, and on a busy machine the newest snapshot can reach the end of the log.
    trial.configure({"metadata.log.max.record.bytes.between.snapshots": 2**30})
    trial.start()
    wait_until("a record is committed", lambda: trial.write(60), 90)
    assert trial.stop() == 0
    trial.configure(trial.usual_settings)

    os.chown(mark, 0, 0)
    os.truncate(trial.segments()[-1], 0)  # root's mark still shows that acknowledged records are missing
    assert trial.verdict() == "no"

    trial.reset()
    CHANGES["only root's"](mark)
    told = trial.check()
    assert told.returncode == 3 and f"chown -R {USER}:{USER} {trial.data}" in told.stdout, told.stdout
    give_to(USER, trial.data)
    assert trial.verdict() == "yes"


# --- the machine and the settings

def settings(changes):
    return lambda trial: trial.configure({key: str(value).format(port=trial.port, data=trial.data) for key, value in changes.items()})


def edit(name, old, new):
    return lambda trial: (trial.data / name).write_text((trial.data / name).read_text().replace(old, new))


def mounted(script):
    """The script runs in a private mount namespace, and has the directory in $0."""
    return lambda trial: trial.inside.extend(["unshare", "-m", "sh", "-ec", script + '; exec "$@"', trial.data])


def small_disk(options, then="true"):
    return mounted(f'cd "$0"; mount -t tmpfs -o {options} none "$0"; cp -a . "$0"; cd /; {then} 2> /dev/null || true')


def limited(*limits):
    return lambda trial: trial.inside.extend(["prlimit", *limits])


def second_directory(old, new):
    def change(trial):
        (trial.folder / "data2").mkdir()
        (trial.folder / "data2/meta.properties").write_text((trial.data / "meta.properties").read_text().replace(old, new))
        trial.configure({"log.dirs": f"{trial.data},{trial.data}2"})
    return change


def sticky_folder(owner_of_vote):
    def change(trial):
        os.chown(trial.metadata_log, 0, 0)
        trial.metadata_log.chmod(0o1777)
        os.chown(trial.metadata_log / "quorum-state", owner_of_vote, owner_of_vote)
    return change


def without_directory_id(trial):
    meta = trial.reset("new").data / "meta.properties"
    meta.write_text("".join(line for line in meta.read_text().splitlines(True) if "directory.id" not in line))
    shutil.rmtree(trial.metadata_log)
    trial.configure({"controller.quorum.voters": f"{trial.node_id}@{trial.bootstrap}"})


def last_epoch(trial):
    (trial.metadata_log / "quorum-state-copy").unlink()
    edit(f"{FOLDER}/quorum-state", '"leaderEpoch":2', '"leaderEpoch":2147483647')(trial)


def without_voters(trial):
    remove(trial.reset("new").metadata_log)


def two_listeners(second):
    return settings({"controller.listener.names": "CONTROLLER,OTHER", "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,OTHER:PLAINTEXT",
                     "listeners": f"CONTROLLER://127.0.0.1:{{port}},OTHER://{second}"})


SET_UPS = {
    "nothing unusual": settings({}),
    "another node id": settings({"node.id": 7}),
    "another directory id": edit("meta.properties", "directory.id=", "directory.id=AAAAAAAAAAAAAAAAAAABAA\n#"),
    "no directory id": without_directory_id,
    "no directory id, and no right to store one": lambda trial: (without_directory_id(trial), trial.data.chmod(0o500)),
    "a second directory": second_directory("directory.id=", "#"),
    "a second directory of another cluster": second_directory("cluster.id=h", "cluster.id=x"),
    "a directory with a slash at its end": settings({"log.dirs": "{data}/"}),
    "no voters, and nobody to ask": without_voters,
    "the last epoch": last_epoch,
    "records that were lost earlier": lambda trial: (trial.metadata_log / "lost-data").write_text("refetch to offset 99999\n"),
    "a sticky folder": sticky_folder(USER),
    "a sticky folder with a vote of root": sticky_folder(0),
    "a read-only file system": mounted('mount --bind -o ro "$0" "$0"'),
    "a file that is a mount point": mounted(f'mount --bind "$0/{FOLDER}/quorum-state" "$0/{FOLDER}/quorum-state"'),
    "a small disk": small_disk("size=2m"),
    "a full disk": small_disk("size=2m", 'cat /dev/zero > "$0/filler"'),
    "a disk that a leftover fills": small_disk("size=2m", f'cat /dev/zero > "$0/{FOLDER}/filler.deleted"'),
    "a disk without free inodes": small_disk("nr_inodes=200", 'seq -f "$0/filler%g" 200 | xargs touch'),
    "a limit for the size of files": limited("--fsize=1000"),
    "a low soft limit of descriptors": limited("--nofile=12:4096"),
    "a low limit of descriptors": limited("--nofile=64"),
    "too few descriptors": limited("--nofile=13"),
    "too few threads": limited("--nproc=2"),
    "many shards": settings({"hayward.shards": 24, "hayward.shards.pin": "true"}),
    "too few descriptors for the shards": lambda trial: (settings({"hayward.shards": 40})(trial), limited("--nofile=64")(trial)),
    "too many shards": settings({"hayward.shards": 65}),
    "epoll": settings({"hayward.io.backend": "epoll"}),
    "all addresses": settings({"listeners": "CONTROLLER://:{port}"}),
    "a name": settings({"listeners": "CONTROLLER://localhost:{port}"}),
    "a hosts file of the JVM": lambda trial: trial.inside.extend(["env", "KAFKA_OPTS=-Djdk.net.hosts.file=/dev/null"]),
    "IPv6 in a JVM that has only IPv4": lambda trial: (settings({"listeners": "CONTROLLER://[::1]:{port}"})(trial),
                                                       trial.inside.extend(["env", "KAFKA_OPTS=-Djava.net.preferIPv4Stack=true"])),
    "an address of another machine": settings({"listeners": "CONTROLLER://192.0.2.1:{port}"}),
    "a privileged port": lambda trial: (settings({"listeners": "CONTROLLER://:93"})(trial), trial.inside.extend(["unshare", "-n"])),
    "a second listener on any port": two_listeners("127.0.0.1:0"),
    "a second listener on the same port": two_listeners("localhost:{port}"),
    "HTTP on a port of its own": lambda trial: trial.configure({"hayward.http.listener": f"127.0.0.1:{free_port()}"}),
    "HTTP on the same port": settings({"hayward.http.listener": "127.0.0.1:{port}"}),
    "HTTP on the same port of all addresses": settings({"hayward.http.listener": "0.0.0.0:{port}"}),
    "HTTP on the same port of another address": settings({"hayward.http.listener": "127.0.0.2:{port}"}),
    "HTTP on an address of another machine": settings({"hayward.http.listener": "192.0.2.1:9404"}),
}


def test_machines_and_settings(trial):
    verdicts = {}
    for name, set_up in SET_UPS.items():
        set_up(trial.reset())
        verdicts[name] = trial.verdict()
    assert_agreement(verdicts)


def test_the_lowest_limit_of_descriptors_that_passes_is_enough(trial):
    """The need depends on the load, so `check` asks for a few more than a start."""
    for limit in range(16, 80):
        trial.reset().configure({"hayward.shards": 4, "hayward.http.listener": f"127.0.0.2:{trial.port}"})
        limited(f"--nofile={limit}")(trial)
        if trial.check().returncode == 0:
            break
    assert trial.verdict() == "yes"


def test_key_stores(trial):
    root, stranger = (pki.Certificate(trial.folder, name, pki.AUTHORITY) for name in ("root", "stranger"))
    names, pinned = pki.hosts("127.0.0.1"), pki.Certificate(trial.folder, "pinned")
    good = root.sign("node", names)

    def verdict(own, trusted=root, trusted_by_client=root, more={}):
        trial.reset().configure({"listener.security.protocol.map": "CONTROLLER:SSL", **certificates.trusting(trusted.trust),
                                 **(certificates.tls(own.store, trusted.trust) if own else {}), **more})
        trial.tls = certificates.verifying(trusted_by_client.trust)
        trial.tls.check_hostname = False
        return trial.verdict()

    assert_agreement({
        "good": verdict(good), "no key store": verdict(None), "self-signed": verdict(pinned, pinned, pinned),
        "expired": verdict(root.sign("node", names, days=(-9, -1))), "not yet valid": verdict(root.sign("node", names, days=(1, 9))),
        "about to expire": verdict(root.sign("node", names, days=(-9, 1))),
        "of an expired authority": verdict(root.sign("between", pki.AUTHORITY, days=(-9, -1)).sign("node", names)),
        "no suite for this key": verdict(good, more={"ssl.enabled.protocols": "TLSv1.2",
                                                     "ssl.cipher.suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}),
        "only the clients' authority is trusted": verdict(good, stranger)})
    assert "would refuse" in trial.check().stdout
    good.store.chmod(0o600)
    assert verdict(good) == "no"


# --- other processes

def test_a_port_may_be_held_only_by_the_controller_itself(trial):
    http = free_port()
    with socket.create_server(("127.0.0.1", trial.reset().port)):
        assert trial.verdict() == "no"
    trial.start().wait_for_log("ready on")
    assert trial.check().returncode == 0
    with socket.create_server(("127.0.0.1", http)):
        told = trial.check("--override", f"hayward.http.listener=127.0.0.1:{http}")
    assert told.returncode == 4 and f":{http}: another program" in told.stdout, told.stdout


def test_a_controller_that_this_user_cannot_see_may_hold_the_ports(trial):
    with socket.create_server(("127.0.0.1", trial.reset().port)), open(trial.data / ".lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        told = trial.check()
    assert told.returncode == 0 and "cannot see" in told.stdout, told.stdout


def test_a_controller_that_writes_all_the_time_passes(trial):
    trial.reset().configure({"metadata.max.idle.interval.ms": 5, "internal.metadata.log.segment.bytes": 1 << 20})
    trial.start()
    wait_until(trial.log, lambda: trial.write(60))
    for _ in range(200 if LONG else 10):
        told = trial.check()
        assert told.returncode == 0, told.stdout


def test_root_checks_with_the_rights_of_the_controller(trial):
    def as_root(*options):
        return trial.check(*options, user=[])

    assert trial.reset().check(user=[]).returncode == 0
    os.chown(trial.segments()[-1], 0, 0)
    told = as_root()
    assert told.returncode == 3 and "--user" in told.stdout and not trial.serves(), told.stdout
    assert as_root("--user", "root").returncode == 0
    assert [as_root("--user", user).returncode for user in (str(USER), "no-such-user")] == [3, 2]
    assert trial.check("--user", "root").returncode == 2
    with open(trial.data / ".lock", "w") as lock:  # a controller that runs as root, in a directory of another user
        fcntl.lockf(lock, fcntl.LOCK_EX)
        assert as_root().returncode == 0

    trial.reset().config.chmod(0o600)
    assert as_root().returncode == 2 and not trial.serves()
    trial.config.chmod(0o644)
