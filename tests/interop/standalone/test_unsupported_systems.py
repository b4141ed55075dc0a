"""On a system that cannot build Hayward, each script says so in one sentence, and changes nothing."""
import os
import subprocess

import pytest

from tests.harness.processes import ROOT

SCRIPTS = ("tools/demo.sh", "tools/run.sh", "tools/test.sh", "tools/test.sh --all", "tools/build.sh", "tools/install_dependencies.sh",
           "packaging/build_archive.py", "packaging/build_image.py", "packaging/build_release.py v1")


@pytest.fixture
def run(tmp_path):
    """Runs a command with another /etc/debian_version. It has no network, and the programs that install or build only leave a trace."""
    for program in ("apt-get", "sudo", "cmake", "dpkg-query", "realpath"):  # the realpath of macOS has other options
        (tmp_path / program).write_text(f"#!/bin/sh\necho {program} has run >&2\nexit 9\n")
        (tmp_path / program).chmod(0o755)

    def run(version, command, **variables):
        script = 'mount -t tmpfs none /etc; [ -z "$0" ] || echo "$0" > /etc/debian_version; exec "$@"'
        return subprocess.run(["unshare", "-rmn", "sh", "-ec", script, version, *command.split()], cwd=ROOT, capture_output=True, text=True,
                              env={"PATH": f"{tmp_path}:{os.defpath}", **variables}, timeout=120)
    return run


@pytest.mark.parametrize("script", SCRIPTS)
def test_each_script_points_to_the_dockerfile(run, script):
    done = run("", script)
    assert (done.returncode, done.stdout, done.stderr.count("\n")) == (1, "", 1) and "Dockerfile" in done.stderr, done


@pytest.mark.parametrize("version, code", [("9.13", 1), ("11.11", 1), ("bullseye/sid", 1), ("bookworm/sid", 1),
                                           ("12.0", 0), ("13.1", 0), ("trixie/sid", 0), ("forky/sid", 0)])
def test_only_systems_older_than_debian_12_are_refused(run, version, code):
    assert run(version, "tools/check_system.sh").returncode == code


@pytest.mark.parametrize("variable", ["HAYWARD_BUILD", "HAYWARD_ANY_SYSTEM"])
def test_users_with_their_own_build_or_packages_can_go_on(run, variable):
    assert run("", "tools/check_system.sh", **{variable: "1"}).returncode == 0


def test_the_demo_does_not_use_an_old_python_in_the_path(run, tmp_path):
    (tmp_path / "python3").write_text("#!/bin/sh\necho TypeError >&2\nexit 1\n")
    (tmp_path / "python3").chmod(0o755)
    done = run("12.0", "tools/demo.sh --help")
    assert (done.returncode, done.stderr) == (0, "") and "--keep" in done.stdout, done
