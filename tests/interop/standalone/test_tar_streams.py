"""`hayward pack` and `hayward recover --from -` move copies through pipes, and `hayward pause` keeps a container up meanwhile."""
import io
import json
import os
import pty
import shutil
import signal
import subprocess
import tarfile

import pytest

from tests.conftest import Cluster
from tests.harness.processes import HAYWARD, wait_until
from tests.harness.recovery_guide import contents, hayward, log_bytes, lose
from tests.harness.single_voter import create, single_voter

SEGMENT = "__cluster_metadata-0/00000000000000000000.log"
BLOCK = 512


@pytest.fixture(scope="module")
def lost(tmp_path_factory):
    """A voter that has lost its disk. The folder `copies` has an older backup, and what `pack` made of its directory while it ran."""
    maker = Cluster(tmp_path_factory.mktemp("lost"), None)
    try:
        node = single_voter(maker, {})
        node.copies = maker.folder / "copies"
        assert hayward("backup", node.copies / "backup", "--controller", node.bootstrap).returncode == 0
        create(node, "orders")
        node.tarball, node.records = pack(node.data), log_bytes(node.data)
        (node.copies / "voter").mkdir()
        subprocess.run(["tar", "-xf", "-", "-C", node.copies / "voter"], input=node.tarball, check=True)
        lose(node)
    finally:
        maker.end()
    return node


@pytest.fixture
def recover(lost, tmp_path):
    """Runs the command with the directory `data` of `tmp_path`. Checks that no unpacked file remains."""
    config, temporary = tmp_path / "server.properties", tmp_path / "temporary"
    config.write_text(lost.config.read_text().replace(str(lost.data), str(tmp_path / "data")))
    temporary.mkdir()

    def recover(tarball, consent=("--yes",)):
        done = subprocess.run([HAYWARD, "recover", "-c", config, "--from", "-", "--without-brokers", "all", "--json", *consent],
                              input=tarball, capture_output=True, timeout=120, env={**os.environ, "TMPDIR": str(temporary)})
        assert contents(temporary) == {}
        return done.returncode, json.loads(done.stdout)
    return recover


@pytest.fixture
def refusal(recover, tmp_path):
    def refusal(tarball, code=3, **options):
        before = contents(tmp_path)
        found, answer = recover(tarball, **options)
        assert found == code and contents(tmp_path) == before, answer
        return answer["error"]
    return refusal


def pack(directory):
    return subprocess.check_output([HAYWARD, "pack", directory], timeout=120)


def tar(folder, *arguments):
    return subprocess.check_output(["tar", "-cf", "-", "-C", folder, *arguments], timeout=120)


def entries(tarball):
    with tarfile.open(fileobj=io.BytesIO(tarball)) as opened:
        return {entry.name: entry for entry in opened}


def with_entry(tarball, name, kind=tarfile.REGTYPE, format=tarfile.PAX_FORMAT):
    entry = tarfile.TarInfo(name)
    entry.type, entry.linkname = kind, "" if kind == tarfile.REGTYPE else ".."
    return entry.tobuf(format) + tarball


def test_a_packed_directory_restores_the_log(lost, recover, tmp_path):
    assert recover(lost.tarball, consent=["--dry-run"])[0] == 0 and not (tmp_path / "data").exists()
    assert recover(lost.tarball)[0] == 0
    assert b"orders" in lost.records and log_bytes(tmp_path / "data") == lost.records


def test_a_packed_backup_is_a_copy(lost, recover):
    code, plan = recover(pack(lost.copies / "backup"))
    assert code == 0 and [copy["node"] for copy in plan["copies"]] == [-1]


def test_a_tarball_is_private_and_has_the_flush_mark_before_the_log(lost):
    found = entries(lost.tarball)
    assert all(entry.mode & 0o077 == 0 and not name.endswith("index") for name, entry in found.items())
    assert found["__cluster_metadata-0/flush-mark"].offset < found[SEGMENT].offset


@pytest.mark.parametrize("format", ["gnu", "pax", "ustar"])
def test_the_newest_of_several_copies_is_found_below_long_names(lost, recover, tmp_path, format):
    shutil.copytree(lost.copies, tmp_path / "desk" / ("x" * 90) / "copies")
    (tmp_path / "desk/._hidden").touch()
    code, plan = recover(tar(tmp_path / "desk", f"--format={format}", "."))
    assert code == 0 and [copy["node"] for copy in plan["copies"]] == [lost.node_id, -1]
    assert log_bytes(tmp_path / "data") == lost.records


def test_a_file_that_grows_is_packed_as_it_was(lost, tmp_path):
    copy = shutil.copytree(lost.copies / "voter", tmp_path / "copy")
    size = 8 << 20  # more than a pipe holds, so the command waits in the middle of the file
    os.truncate(copy / SEGMENT, size)
    with subprocess.Popen([HAYWARD, "pack", copy], stdout=subprocess.PIPE) as process:
        begun = process.stdout.read(1 << 20)
        os.truncate(copy / SEGMENT, 2 * size)
        found = entries(begun + process.stdout.read())
    assert process.returncode == 0 and found[SEGMENT].size == size and found.keys() == entries(lost.tarball).keys()


def test_a_file_that_shrinks_fails_both_ends(lost, refusal, tmp_path):
    copy = shutil.copytree(lost.copies / "voter", tmp_path / "copy")
    os.truncate(copy / SEGMENT, 8 << 20)
    with subprocess.Popen([HAYWARD, "pack", copy], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        begun = process.stdout.read(1 << 20)
        os.truncate(copy / SEGMENT, 0)
        tarball, error = begun + process.stdout.read(), process.stderr.read()
    assert process.returncode == 1 and b"it has shrunk" in error
    assert "it is cut" in refusal(tarball)


def test_a_segment_that_was_read_in_the_middle_of_a_write_is_refused(lost, refusal, tmp_path):
    copy = shutil.copytree(lost.copies / "voter", tmp_path / "broker")
    (copy / "__cluster_metadata-0/flush-mark").unlink()  # a broker has none
    os.truncate(copy / SEGMENT, len(lost.records) - 1)
    assert "incomplete batch" in refusal(tar(copy, "meta.properties", "__cluster_metadata-0"))


def test_a_cut_tarball_changes_nothing(lost, recover, refusal):
    assert recover(pack(lost.copies / "backup"))[0] == 0
    assert "needs -i" in refusal(b"")
    for length in (1, *range(BLOCK, len(lost.tarball), BLOCK), len(lost.tarball) - 1):
        assert f"cut at byte {length}." in refusal(lost.tarball[:length])


def test_a_damaged_tarball_changes_nothing(lost, refusal):
    def changed(position, new):
        return lost.tarball[:position] + new + lost.tarball[position + len(new):]
    segment = entries(lost.tarball)[SEGMENT]
    assert "expected an intact tar header" in refusal(changed(segment.offset, b"?"))
    assert "nothing after the end" in refusal(changed(segment.offset, bytes(2 * BLOCK)))
    assert "is damaged" in refusal(changed(segment.offset_data + 30, b"?" * 8))
    assert "is damaged" in refusal(lost.tarball.replace(b"\n", b"\r\n"))  # as a terminal does
    assert "nothing after the end" in refusal(lost.tarball + lost.tarball)
    assert "without compression" in refusal(tar(lost.copies, "--gzip", ".") + bytes(BLOCK))
    assert "found no file" in refusal(bytes(2 * BLOCK))
    assert "expected each file once" in refusal(with_entry(lost.tarball, "./meta.properties"))
    assert "expected an intact tar header" in refusal(with_entry(lost.tarball, "x" * 101).replace(b"111 path=", b"999 path="))


@pytest.mark.parametrize("format", [tarfile.GNU_FORMAT, tarfile.PAX_FORMAT])
def test_no_entry_leaves_the_temporary_folder(lost, refusal, tmp_path, format):
    for name in ("../../outside", "a/../../../outside", f"{tmp_path}/outside", "../../" + "x" * 100):
        assert "expected a relative name" in refusal(with_entry(lost.tarball, name, format=format))
    for kind in (tarfile.SYMTYPE, tarfile.LNKTYPE, tarfile.FIFOTYPE):
        assert "expected only folders and regular files" in refusal(with_entry(lost.tarball, "link", kind, format))


def test_the_tarball_cannot_confirm_the_plan(lost, refusal):
    assert "--dry-run, and then repeat the command with --yes" in refusal(lost.tarball + b"yes\n", code=2, consent=[])


def test_a_terminal_neither_gets_nor_gives_a_tarball(lost):
    keyboard, terminal = pty.openpty()
    with open(keyboard), open(terminal):
        for command in (["pack", lost.copies / "voter"], ["recover", "-c", lost.config, "--from", "-", "--yes"]):
            done = subprocess.run([HAYWARD, *command], stdin=terminal, stdout=terminal, stderr=subprocess.PIPE, text=True, timeout=120)
            assert done.returncode == 2 and "found a terminal" in done.stderr


def test_pack_says_what_went_wrong(lost, tmp_path):
    done = hayward("pack", tmp_path)
    assert (done.returncode, done.stdout) == (3, "") and "expected a backup, or a log directory" in done.stderr
    with open("/dev/full", "wb") as full:
        done = subprocess.run([HAYWARD, "pack", lost.copies / "voter"], stdout=full, stderr=subprocess.PIPE, text=True, timeout=120)
    assert done.returncode == 1 and "No space left" in done.stderr


def test_an_interrupted_recovery_leaves_no_credentials(lost, tmp_path):
    with subprocess.Popen([HAYWARD, "recover", "-c", lost.config, "--from", "-", "--yes"], stdin=subprocess.PIPE,
                          env={**os.environ, "TMPDIR": str(tmp_path)}) as process:
        process.stdin.write(lost.tarball)
        process.stdin.flush()
        wait_until("the segment is unpacked", lambda: any(tmp_path.glob(f"*/{SEGMENT}")))
        process.terminate()
        assert process.wait(60) == -signal.SIGTERM
    assert contents(tmp_path) == {} and not lost.data.exists()


def test_pause_ends_with_sigterm():
    with subprocess.Popen([HAYWARD, "pause"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
        greeting = process.stdout.readline()
        process.terminate()
    assert greeting.startswith("Paused.") and process.returncode == 0
