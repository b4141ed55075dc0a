"""An operator who comes from Java learns where the log is, and can rotate it as docs/operating/migrate.md says."""
import fcntl
import gzip
import os
import re
import shutil
import subprocess

from tests.harness.processes import HAYWARD, ROOT

FILES = "server.log", "controller.log", "state-change.log", "kafka-authorizer.log", "kafka-request.log", "the GC log"


def test_check_says_where_the_log_will_go(cluster, monkeypatch):
    node = cluster.hayward(start=False)
    monkeypatch.setenv("LOG_DIR", "/var/log/kafka")
    monkeypatch.setenv("KAFKA_LOG4J_OPTS", "-Dlog4j2.configurationFile=/etc/kafka/log4j2.yaml")
    done = subprocess.run([HAYWARD, "check", "-c", node.config, "--skip-voters"], capture_output=True, text=True, timeout=120)
    (note,) = re.findall(r"^note +log +(.*)", done.stdout, re.M)
    assert done.returncode == 0
    assert [part for part in (*FILES, "/var/log/kafka/kafkaServer.out", "-Dlog4j2.configurationFile") if part not in note] == []


def test_the_start_mentions_log4j_only_if_something_asks_for_it(cluster, monkeypatch):
    node = cluster.hayward()
    node.wait_for_log("ready on")
    assert "log4j" not in node.log()
    node.kill()
    monkeypatch.setenv("KAFKA_LOG4J_ROOT_LOGLEVEL", "WARN")
    node.start().wait_for_log("(KAFKA_LOG4J_ROOT_LOGLEVEL) have no effect")


def test_logrotate_empties_the_file_of_kafkas_script(cluster, tmp_path):
    """The shell opens the file as kafka-run-class.sh does, without O_APPEND, and runs the launcher."""
    logs, node = tmp_path / "logs", cluster.hayward(start=False)
    logs.mkdir(0o755)
    (tmp_path / "java").symlink_to(HAYWARD)
    node.log_path = logs / "kafkaServer.out"
    node.command = lambda: ["sh", "-c", 'exec "$@" > "$0" 2>&1 < /dev/null', node.log_path,
                            tmp_path / "java", f"-Dkafka.logs.dir={logs}", "kafka.Kafka", node.config]
    node.start().wait_for_log("ready on")
    assert [part for part in (*FILES, f"does not rotate {node.log_path}") if part not in node.log()] == []

    advice = re.search(r"<!-- settings: logrotate -->\s*```\n(.*?)```", (ROOT / "docs/operating/migrate.md").read_text(), re.S)[1]
    (tmp_path / "rotation").write_text(advice.replace("LOG_DIR", str(logs)))
    (tmp_path / "rotation").chmod(0o644)
    subprocess.run(["/usr/sbin/logrotate", "--force", "--state", tmp_path / "state", tmp_path / "rotation"], check=True, timeout=120)
    assert node.stop() == 0
    assert b"ready on" in gzip.decompress((logs / "kafkaServer.out.1.gz").read_bytes())
    assert "stopped" in node.log() and "ready on" not in node.log() and "\0" not in node.log()


def command_of_a_refused_start(cluster):
    node = cluster.hayward(start=False)
    shutil.rmtree(node.data)
    return node.command()


def test_the_reason_of_a_refused_start_is_the_last_line(cluster):
    """Another thread writes the lines before it."""
    command = command_of_a_refused_start(cluster)
    for _ in range(50):
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        *before, last = done.stdout.splitlines()
        assert done.returncode == 3 and before and last.startswith("hayward: "), done.stdout


def test_a_blocked_log_holds_back_neither_the_reason_nor_the_exit(cluster):
    reader, writer = os.pipe()
    with open(reader, "rb"), open(writer, "wb") as log:
        os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)))
        done = subprocess.run(command_of_a_refused_start(cluster), stdout=log, stderr=subprocess.PIPE, text=True, timeout=120)
    assert done.returncode == 3 and done.stderr.startswith("hayward: ")


def test_a_limit_for_the_size_of_files_gives_a_reason(cluster):
    """With epoll, the kernel sends SIGXFSZ to the thread that writes."""
    node = cluster.hayward(start=False, settings={"hayward.io.backend": "epoll"})
    done = subprocess.run(["prlimit", "--fsize=512", *node.command()], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
    assert done.returncode == 1 and "File too large" in done.stdout.splitlines()[-1], done.stdout
