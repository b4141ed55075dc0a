"""The JVM that runs Kafka's tests (java/Launcher.java).

It has its own namespaces: a network with only loopback, temporary files in memory, and its own processes, so that no
controller outlives it."""
import json
import pathlib
import queue
import subprocess
import tempfile
import threading

SILENCE_SECONDS = 400  # the longest time that one case may take
ALONE = ["unshare", "--map-root-user", "--net", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child", "sh", "-ec",
         'ip link set lo up; hostname localhost; mount -t tmpfs tmpfs "$0"; cd "$0"; exec "$@"']
OPENED = ("java.base/java.lang", "java.base/java.util", "java.base/java.nio", "java.security.jgss/sun.security.krb5")
OPTIONS = ["-Xms1g", "-Xmx3g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=200m", "-XX:-UsePerfData",
           f"-Dlog4j2.configurationFile={pathlib.Path(__file__).resolve().parent}/java/log4j2.properties",
           *(f"--add-opens={package}=ALL-UNNAMED" for package in OPENED)]


class Launcher:
    """The JVM starts when it is needed, and appends what the tests print to the file `log`."""

    def __init__(self, classpath, log):
        self.classpath, self.log, self.process = classpath, log, None

    def start(self):
        self.folder, self.lines = tempfile.TemporaryDirectory(prefix="kafka-suite-"), queue.SimpleQueue()
        command = [*ALONE, self.folder.name, "java", *OPTIONS, f"-Djava.io.tmpdir={self.folder.name}", "-cp", self.classpath, "hayward.Launcher"]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1)
        threading.Thread(target=self.read, args=(self.process.stdout, self.lines), daemon=True).start()

    @staticmethod
    def read(output, lines):
        for line in output:
            if line.startswith("{"):  # the JVM prints its own warnings here, too
                lines.put(json.loads(line))
        lines.put(None)

    def run(self, program, name, methods=(), excluded=None, done=()):
        """Yields the result of each case of the class `name`. See Launcher.java for the arguments."""
        if self.process is None:
            self.start()
        order = {"program": str(program), "class": name, "methods": list(methods), "excluded": excluded or {}, "done": list(done)}
        self.process.stdin.write(json.dumps(order) + "\n")
        has_failed = False
        try:
            while result := self.lines.get(timeout=SILENCE_SECONDS):
                has_failed |= result["status"] == "failed"
                yield result
            fault = "the JVM has ended" if result is None else None
        except queue.Empty:
            fault = f"a case did not end within {SILENCE_SECONDS} s"
        if fault:
            self.stop(patience=0)
            yield {"class": name, "method": "", "id": name, "name": "the class", "status": "failed", "text": fault}
        elif has_failed:
            self.stop()  # a failed case can leave threads behind, at which the next class would fail

    def stop(self, patience=30):
        if self.process is None:
            return
        self.process.stdin.close()
        try:
            self.process.wait(patience)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.folder.cleanup()
        self.process = None
