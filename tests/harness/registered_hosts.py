"""After a restart or a failover, Hayward looks up and probes the hosts that brokers have registered. This finds the tests and
benchmarks in which such a probe could leave the machine."""
import ipaddress
import pathlib
import re
import subprocess

from tests.harness.processes import HAYWARD, Controller

NO_PROBES = {"hayward.broker.crash.detection": "off"}
LARGEST_FILE = 16 << 20  # larger files would take too long to read


def has_route_out():
    """The bridges of islands.py lead only to namespaces of the test."""
    routes = pathlib.Path("/proc/thread-self/net/route").read_text().splitlines()[1:]
    return not all(re.match(r"br\d+\s+\w+\s+0{8}\s", route) for route in routes)


def is_loopback(host):
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def foreign_hosts(metadata_log):
    """The hosts other than loopback in the registrations of this folder's segments and snapshots. Tests damage files on purpose,
    so what cannot be read is left out."""
    files = [file for pattern in ("*.log", "*.checkpoint") for file in metadata_log.glob(pattern)
             if file.is_file() and file.stat().st_size <= LARGEST_FILE]
    if not files:
        return set()
    shown = subprocess.run([HAYWARD, "inspect", "--type", "RegisterBrokerRecord", *files], capture_output=True, timeout=300).stdout
    return {host for host in re.findall(r'"host":"(.*?)","port"', shown.decode(errors="replace")) if not is_loopback(host)}


def may_probe(process):
    return process.is_hayward and not (isinstance(process, Controller) and NO_PROBES.items() <= process.settings.items())


def find_faults(processes):
    """Describes each of these ended processes that could have probed another machine."""
    probing = {process.folder for process in processes if process.process and may_probe(process)}
    return [f"Brokers have registered {sorted(hosts)} in {folder}, and Hayward may probe them. Register a loopback address, or use NO_PROBES."
            for folder in (probing if has_route_out() else ()) if (hosts := foreign_hosts(folder / "data/__cluster_metadata-0"))]
