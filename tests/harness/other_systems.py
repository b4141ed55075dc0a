"""Other systems for the tests of what Hayward ships. They download much or compile anew, so they need HAYWARD_OTHER_SYSTEMS=1.
The downloads are kept beside Kafka's jars."""
import os
import shutil
import subprocess

import pytest

from tests.harness.kafka_jars import cache_dir

on_request = pytest.mark.skipif(not os.environ.get("HAYWARD_OTHER_SYSTEMS"), reason="LEFT OUT: only with HAYWARD_OTHER_SYSTEMS=1")
ARM64_PACKAGES = ("libstdc++-12-dev liburing-dev libmimalloc-dev libsimdjson-dev libcli11-dev libspdlog-dev libssl-dev libpcre2-dev "
                  "libunistring-dev libcurl4-openssl-dev libkrb5-dev libmicrohttpd-dev libgtest-dev libgmock-dev libbenchmark-dev zlib1g-dev")


def run(*command, timeout=3600, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=timeout, **options)
    assert done.returncode == 0, f"{command}: exit {done.returncode}\n{done.stdout[-4000:]}{done.stderr[-4000:]}"
    return done.stdout


def cached(name, make):
    folder, unfinished = cache_dir() / name, cache_dir() / f"{name}.{os.getpid()}"
    if not folder.exists():
        make(unfinished)
        unfinished.rename(folder)
    return folder


def copy_of_debian(release, root):
    """Needs root."""
    suite = {12: "bookworm", 13: "trixie"}[release]
    run("cp", "-aT", cached(f"debian-{release}", lambda folder: run("debootstrap", "--variant=minbase", suite, folder)), root)
    for name in ("hosts", "resolv.conf"):
        shutil.copy(f"/etc/{name}", root / "etc")


def cluster_tools():
    """The folder with kube-apiserver, etcd and docker-compose."""
    return cached("cluster-tools", lambda folder: run("micromamba", "create", "-y", "-p", folder, "--override-channels", "-c", "conda-forge",
                                                      "kubernetes-server=1.34", "etcd", "docker-compose")) / "bin"


def unpack_arm64_packages(root):
    """apt gets a state of its own, so the packages of this machine stay as they are."""
    state = root / "apt"
    for name in ("lists/partial", "archives/partial"):
        (state / name).mkdir(parents=True)
    (state / "status").touch()
    apt = ["apt-get", "-y", f"-oDir::State={state}", f"-oDir::State::status={state}/status", f"-oDir::Cache={state}",
           "-oAPT::Architecture=arm64", "-oAPT::Architectures=arm64"]
    run(*apt, "update")
    run(*apt, "install", "--download-only", "--no-install-recommends", *ARM64_PACKAGES.split())
    for package in state.glob("archives/*.deb"):
        run("dpkg-deb", "-x", package, root)
    shutil.rmtree(state)
    for link in list(root.rglob("*")):
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(f"{root}{target}", link.parent))
