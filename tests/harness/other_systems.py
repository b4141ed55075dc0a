"""Other systems for the tests of what Hayward ships. They download much or compile anew, so they need HAYWARD_OTHER_SYSTEMS=1.
The downloads are kept beside Kafka's jars."""
import fcntl
import os
import shutil
import subprocess

import pytest

from tests.harness.kafka_jars import cache_dir

on_request = pytest.mark.skipif(not os.environ.get("HAYWARD_OTHER_SYSTEMS"), reason="LEFT OUT: only with HAYWARD_OTHER_SYSTEMS=1")
# The ulimits are low, because a container engine without CAP_SYS_RESOURCE cannot set higher ones.
CONTAINER_LIMITS = ("--ulimit", "nofile=4096:4096", "--ulimit", "nproc=4096:4096")


def run(*command, timeout=3600, **options):
    done = subprocess.run([str(argument) for argument in command], capture_output=True, text=True, timeout=timeout, **options)
    assert done.returncode == 0, f"{command}: exit {done.returncode}\n{done.stdout[-4000:]}{done.stderr[-4000:]}"
    return done.stdout


def cached(name, make):
    folder, unfinished = cache_dir() / name, cache_dir() / f"{name}.{os.getpid()}"
    cache_dir().mkdir(parents=True, exist_ok=True)
    with open(cache_dir() / f"{name}.lock", "w") as lock:  # tests that run side by side can need the same download
        fcntl.flock(lock, fcntl.LOCK_EX)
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


def from_conda_forge(name, *packages):
    """The folder with the programs of these packages."""
    return cached(name, lambda folder: run("micromamba", "create", "-y", "-p", folder, "--override-channels", "-c", "conda-forge", *packages)) / "bin"


def cluster_tools():
    """The folder with kube-apiserver, etcd and docker-compose."""
    return from_conda_forge("cluster-tools", "kubernetes-server=1.34", "etcd", "docker-compose")
