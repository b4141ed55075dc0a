"""Starts the servers that the benchmarks measure, each with a new folder, and runs the load generator against them."""
import contextlib
import functools
import json
import os
import pathlib
import shutil
import subprocess
import time

from bench import watch
from tests.harness import certificates, kafka_jars, processes

# The JVM options that kafka-server-start.sh and kafka-run-class.sh set.
JAVA_OPTIONS = ["-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true"]
LARGE_HEAP = ["-Xmx4G"]  # for many partitions, and with linger 0; overrides -Xmx1G in JAVA_OPTIONS, because Java uses the last -Xmx
LINGER = "controller.quorum.append.linger.ms"
JAVA_BEST = {LINGER: 0, "socket.listen.backlog.size": 4096}  # with the default of 50, many clients that connect at once wait for a second
NAMES = {"hayward": "Hayward", "hayward_epoll": "Hayward, epoll", "baseline": "baseline", "java": "Java", "java_linger_0": "Java, linger 0",
         "floor": "floor"}
FLOOR = processes.HAYWARD.parent / "bench/floor/floor"
BACKENDS = {"hayward": "io_uring", "hayward_epoll": "epoll", "baseline": "io_uring"}


def variants(shards: list[int]) -> dict[str, dict[str, object]]:
    """More kinds of Hayward, with their settings: each number of shards pinned and not pinned, and the largest also with epoll."""
    kinds: dict[str, dict[str, object]] = {}
    for count in shards:
        plain = {"hayward.shards": count, "hayward.shards.pin": "false", "hayward.io.backend": "io_uring"}
        kinds[f"shards_{count}"] = plain
        kinds[f"shards_{count}_pinned"] = {**plain, "hayward.shards.pin": "true"}
        if count == max(shards):
            kinds[f"shards_{count}_epoll"] = {**plain, "hayward.io.backend": "epoll"}
    return kinds


class Build(processes.Hayward):
    """Runs this build, or another one."""

    binary = processes.HAYWARD

    def command(self) -> list[str]:
        return [str(self.binary), "run", "-c", str(self.config)]


def format_standalone(program: pathlib.Path, server: processes.Controller) -> None:
    subprocess.run([program, "format", "-t", processes.CLUSTER_ID, "-c", server.config, "--standalone"], check=True, capture_output=True)


class BenchJava(processes.JavaController):
    """Java's controller with the heap and garbage collector of Kafka's own start script."""

    heap = ()

    def command(self):
        log4j = self.folder / "log4j2.properties"
        log4j.write_text(processes.LOG4J)
        return [*self.inside, "java", *JAVA_OPTIONS, *self.heap, f"-Dlog4j2.configurationFile={log4j}", "-cp",
                f"{kafka_jars.lib(self.version)}/*", "kafka.Kafka", str(self.config)]


class Floor(processes.Process):
    """`tls` has the settings of a controller. With them, clients may use mutual TLS, and the `followers` are reached with it."""

    is_hayward = False

    def __init__(self, folder, tls=None, followers=()):
        super().__init__("floor", folder)
        self.client_file = None  # no TLS, so clients need no settings file
        self.port = processes.free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.arguments = ["--log", folder / "appended", *(word for follower in followers for word in ("--follower", follower.port))]
        if tls:
            self.arguments += ["--keystore", tls["ssl.keystore.location"], "--truststore", tls["ssl.truststore.location"]]

    def command(self):
        return [str(FLOOR), str(self.port), *map(str, self.arguments)]


class LoadReport:
    """The report of one `hayward load`: its phases by name (the last one if a name repeats)."""

    def __init__(self, report):
        assert report["problem"] is None, report["problem"]
        self.failures = report["failures"]
        self.phases = {p["name"]: p for p in report["phases"]}

    def generator_limited(self, name):
        """Whether the load generator, not the server, was the limit in a phase."""
        phase = self.phases[name]
        late = phase["generator"]["late_us"]["p99"]
        return phase["generator"]["cpu_share"] > 0.9 or late > phase["latency_us"]["p99"] / 2


class Bench:
    """Creates servers and runs loads against them. `settings` are for Hayward only; `threads` are for the load generator."""

    def __init__(self, folder, jvm, settings=None, threads=1, baseline=None, variants=None):
        self.folder, self.jvm, self.settings, self.threads, self.count = folder, jvm, settings or {}, threads, 0
        self.baseline, self.variants = baseline, variants or {}
        self.warm, self.exit_stack = {}, contextlib.ExitStack()

    @contextlib.contextmanager
    def warm_server(self, kind, warm_up, **options):
        """A server that `warm_up(bench, server)` has started and prepared. It lives until exit_stack is closed, and is
        paused outside of the `with` block, so that it takes no CPU time from the others."""
        @contextlib.contextmanager
        def new():
            with self.server(kind, **options) as server:
                warm_up(self, server)
                yield server

        with self.kept((kind, warm_up, repr(options)), new) as server:
            yield server

    @contextlib.contextmanager
    def kept(self, key, new):
        """Like warm_server(), for whatever the context manager `new()` starts."""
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

    def make(self, kind, folder, settings, large=False, **options):
        """A controller that is neither formatted nor started."""
        if kind in BACKENDS or kind in self.variants:
            chosen = {"hayward.io.backend": BACKENDS.get(kind), **self.settings, **self.variants.get(kind, {}), **settings}
            server = Build(folder, settings=chosen, **options)
            server.binary = self.baseline if kind == "baseline" else processes.HAYWARD
        else:
            server = BenchJava(folder, settings={**(JAVA_BEST if kind == "java_linger_0" else {}), **settings}, **options)
            server.heap = LARGE_HEAP if large or kind == "java_linger_0" else ()
        return server

    @contextlib.contextmanager
    def server(self, kind, large=False, tls=False, settings=None):
        """A new server: formatted, but not started. At the end of the `with` block, it is killed and its folder is
        deleted. With `tls`, its clients need certificates."""
        folder = self.new_folder(kind)
        common = {**(self.certificates if tls else {}), **(settings or {})}
        server = Floor(folder, common if tls else None) if kind == "floor" else self.make(kind, folder, common, large)
        if isinstance(server, Build):
            format_standalone(server.binary, server)
        elif isinstance(server, BenchJava):
            if self.jvm:
                server.format(jvm=self.jvm)
            else:  # this saves a JVM, whose background work would disturb the measurements
                format_standalone(processes.HAYWARD, server)
        server.client_file = self.client_file if tls else None
        server.kind, server.follower_pids, server.tls = kind, [], certificates.context(self.admin) if tls else None
        try:
            yield server
        finally:
            server.kill()
            shutil.rmtree(folder, ignore_errors=True)

    @functools.cached_property
    def certificates(self):
        """Creates certificates. Returns the TLS settings of a server, and writes those of the tools to the file
        `client_file`."""
        authority = certificates.Authority(self.folder / "certificates")
        self.admin = authority.sign("admin")
        self.client_file = certificates.client_file(authority.folder / "client.properties", self.admin, authority.trust)
        return certificates.node(authority.sign("node"), authority.trust)

    def start(self, server, timeout_s=120):
        """Starts a server. Returns the seconds until it listens, and until it answers as the active controller."""
        begun = time.monotonic()
        server.start()
        watch.wait_listening(server.port, server.alive, timeout_s)
        listening = time.monotonic() - begun
        watch.wait_active(server.port, server.alive, timeout_s,
                          certificates.context(self.admin) if server.client_file else None)
        return listening, time.monotonic() - begun

    def load_command(self, server, *args):
        return [str(processes.HAYWARD), "load", "--controller", server.bootstrap, "--quiet", "--json", "-",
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


def first_line(*command):
    done = subprocess.run(command, capture_output=True, text=True)
    return (done.stdout + done.stderr).splitlines()[0]


def cpu_model():
    with open("/proc/cpuinfo") as f:
        return ", ".join(sorted({line.split(":", 1)[1].strip() for line in f if line.startswith("model name")}))


def busy_cores(seconds=2):
    """How many cores are busy at present."""
    def busy_ticks():
        ticks = [int(t) for t in pathlib.Path("/proc/stat").read_text().splitlines()[0].split()[1:9]]
        return sum(ticks) - ticks[3] - ticks[4]  # without idle and iowait
    before = busy_ticks()
    time.sleep(seconds)
    return round((busy_ticks() - before) / watch.TICKS_PER_S / seconds, 2)


def load_average():
    return round(os.getloadavg()[0], 2)
