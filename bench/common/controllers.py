"""Starts the servers that the benchmarks measure, each with a new folder, and runs the load generator against them."""
import contextlib
import functools
import json
import pathlib
import shutil
import ssl
import subprocess
import time
import types
from collections.abc import Iterator

from bench.common import watch
from tests.harness import certificates, kafka_jars, processes, quorum

# The JVM options that kafka-server-start.sh and kafka-run-class.sh set.
JAVA_OPTIONS = ["-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true"]
# Java at its best. It uses the last -Xmx. With the default backlog of 50, many clients that connect at once wait for a second.
LARGE_HEAP = ["-Xmx4G"]
JAVA_BEST = {"controller.quorum.append.linger.ms": 0, "socket.listen.backlog.size": 4096}
NAMES = {"hayward": "Hayward", "baseline": "baseline", "java": "Java", "floor": "floor"}
FLOOR = processes.HAYWARD.parent / "bench/floor/floor"


class Build(processes.Hayward):
    """Runs this build, or another one."""

    binary = processes.HAYWARD

    def command(self) -> list[str]:
        return [str(self.binary), "run", "-c", str(self.config)]


def format_directory(server: processes.Controller, *flags: str) -> None:
    """Hayward also formats Java's directories, which saves a JVM."""
    program = server.binary if isinstance(server, Build) else processes.HAYWARD
    subprocess.run([program, "format", "-t", processes.CLUSTER_ID, "-c", server.config, *flags], check=True, capture_output=True)


class BenchJava(processes.JavaController):
    """Java's controller with the heap and garbage collector of Kafka's own start script."""

    heap = ()

    def command(self):
        log4j = self.folder / "log4j2.properties"
        log4j.write_text(processes.LOG4J)
        return [*self.inside, "java", *JAVA_OPTIONS, *self.heap, f"-Dlog4j2.configurationFile={log4j}", "-cp",
                f"{kafka_jars.lib(self.version)}/*", "kafka.Kafka", str(self.config)]


def with_defaults(kind, folder, **options):
    """Like quorum.make(), but Java gets the heap and garbage collector of Kafka's start script."""
    return BenchJava(folder, **options) if kind == "java" else quorum.make(kind, folder, **options)


class Floor(processes.Process):
    """`tls` has the settings of a controller. With them, clients may use mutual TLS, and the `followers` are reached with it."""

    is_hayward = False

    def __init__(self, folder, tls=None, followers=()):
        super().__init__("floor", folder)
        self.client_file = None  # no TLS, so clients need no settings file
        self.port = processes.free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.arguments = ["--log", folder / "appended", *(argument for follower in followers for argument in ("--follower", follower.port))]
        if tls:
            self.arguments += ["--keystore", tls["ssl.keystore.location"], "--truststore", tls["ssl.truststore.location"]]

    def command(self):
        return [str(FLOOR), str(self.port), *map(str, self.arguments)]


class LoadReport:
    """The report of one `hayward load`: its phases by name (the last one if a name repeats)."""

    def __init__(self, report):
        assert report["problem"] is None, report["problem"]
        self.failures, self.sweep = report["failures"], report["sweep"]
        self.phases = {p["name"]: p for p in report["phases"]}


class Bench:
    """Creates servers and runs loads against them. `settings` are for Hayward only; `threads` are for the load generator."""

    def __init__(self, folder, settings=None, threads=1, baseline=None):
        self.folder, self.settings, self.threads, self.baseline, self.count = folder, settings or {}, threads, baseline, 0
        self.warm, self.exit_stack = {}, contextlib.ExitStack()

    @contextlib.contextmanager
    def kept(self, key, new):
        """What the context manager `new()` starts lives until exit_stack is closed. It is paused outside of the `with` block, so
        that it takes no CPU time from the others."""
        if key not in self.warm or not self.warm[key].alive():
            self.warm[key] = self.exit_stack.enter_context(new())
        try:
            self.warm[key].resume()
            yield self.warm[key]
        finally:
            self.warm[key].pause()

    def new_folder(self, kind):
        self.count += 1
        return self.folder / f"{kind}-{self.count}"

    def make(self, kind, folder, settings, **options):
        """A controller that is neither formatted nor started."""
        if kind == "java":
            server = BenchJava(folder, settings={**JAVA_BEST, **settings}, **options)
            server.heap = LARGE_HEAP
        else:
            server = Build(folder, settings={**self.settings, **settings}, **options)
            server.binary = self.baseline if kind == "baseline" else processes.HAYWARD
        server.client_file = None
        return server

    @contextlib.contextmanager
    def server(self, kind, settings=None):
        """A new server: formatted, but not started. At the end of the `with` block, it is killed and its folder is
        deleted."""
        folder = self.new_folder(kind)
        server = Floor(folder) if kind == "floor" else self.make(kind, folder, settings or {})
        if kind != "floor":
            format_directory(server, "--standalone")
        server.kind, server.follower_pids = kind, []
        try:
            yield server
        finally:
            server.kill()
            shutil.rmtree(folder, ignore_errors=True)

    @contextlib.contextmanager
    def cluster(self, kind: str) -> Iterator[types.SimpleNamespace]:
        """At the end of the `with` block, the processes in `started` are killed, and `folder` is deleted."""
        cluster = types.SimpleNamespace(folder=self.new_folder(kind), started=[])
        try:
            yield cluster
        finally:
            for process in cluster.started:
                process.kill()
            shutil.rmtree(cluster.folder, ignore_errors=True)

    @functools.cached_property
    def certificates(self):
        """Creates certificates. Returns the TLS settings of a server, and writes those of the tools to the file
        `client_file`."""
        authority = certificates.Authority(self.folder / "certificates")
        self.admin = authority.sign("admin")
        self.client_file = certificates.client_file(authority.folder / "client.properties", self.admin, authority.trust)
        return certificates.node(authority.sign("node"), authority.trust)

    def client_tls(self) -> ssl.SSLContext:
        tls = certificates.context(self.admin)
        tls.set_ecdh_curve("prime256v1")  # some systems prefer P-384, which is much slower and not what Java's brokers choose
        return tls

    def start(self, server, timeout_s=120):
        """Starts a server. Returns the seconds until it listens, and until it answers as the active controller."""
        begun = time.monotonic()
        server.start()
        watch.wait_listening(server.port, server.alive, timeout_s)
        listening = time.monotonic() - begun
        if not isinstance(server, Floor):
            watch.wait_active(server.port, server.alive, timeout_s)
        return listening, time.monotonic() - begun

    def load_command(self, server, *args):
        """The scenarios have other brokers too, and remove what they must. A clean-up would count in their measurements."""
        return [str(processes.HAYWARD), "load", "--controller", server.bootstrap, "--quiet", "--json", "-", "--allow-real-brokers", "--keep-brokers",
                "--threads", str(self.threads), *(["--command-config", str(server.client_file)] if server.client_file else []),
                *map(str, args)]

    @contextlib.contextmanager
    def loading(self, server, *args):
        """Runs a load in the background. finish(process) waits for its end and returns the LoadReport."""
        process = subprocess.Popen(self.load_command(server, *args), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   text=True)
        try:
            yield process
        finally:
            if process.poll() is None:
                process.kill()
            process.wait()

    def load(self, server, *args, timeout_s=600):
        with self.loading(server, *args) as process:
            return finish(process, timeout_s)


def finish(process, timeout_s=120):
    out, err = process.communicate(timeout=timeout_s)
    # The exit code of the load generator does not matter here: its report counts the errors and missing responses.
    assert out, err
    return LoadReport(json.loads(out))


def busy_cores(seconds=2):
    """How many cores are busy at present."""
    def busy_ticks():
        ticks = [int(t) for t in pathlib.Path("/proc/stat").read_text().splitlines()[0].split()[1:9]]
        return sum(ticks) - ticks[3] - ticks[4]  # without idle and iowait
    before = busy_ticks()
    time.sleep(seconds)
    return round((busy_ticks() - before) / watch.TICKS_PER_S / seconds, 2)
