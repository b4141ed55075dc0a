"""`hayward load` against Hayward and against Java's controller: its simulated brokers stay unfenced, and its report
has all figures."""
import concurrent.futures
import html
import itertools
import json
import os
import pty
import re
import shutil
import signal
import subprocess

import pytest

from tests.harness import commands, processes, scrape, wire
from tests.harness.model_brokers import ModelBrokers
from tests.harness.quorum import Quorum
from tests.harness.stalls import repeat_after_stall

BROKERS = 20
PERCENTILES = ("p50", "p90", "p99", "p99_9", "p99_99", "max", "mean")


def run_load(controller, *args):
    return subprocess.run([str(processes.HAYWARD), "load", "--controller", controller.bootstrap, "--give-up", "120", *map(str, args)],
                          capture_output=True, text=True, timeout=300)


def start_load(bootstrap, *args):
    """The tests may run under nohup."""
    return subprocess.Popen(["env", "--default-signal=HUP", str(processes.HAYWARD), "load", "--controller", bootstrap, *map(str, args)],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def report(controller, *args):
    done = run_load(controller, "--json", "-", "--quiet", *args)
    assert done.returncode == 0, f"exit {done.returncode}\n{done.stdout}\n{done.stderr}"
    assert done.stderr == ""
    return json.loads(done.stdout)


def contents(controller):
    """The ids of the registered brokers, and the number of topics."""
    status = json.loads(commands.run("status", "--controller", controller.bootstrap, "--json").stdout)
    return {broker["id"] for broker in status["brokers"]}, status["metadata"]["topics"]


def register_other_broker(controller, broker_id):
    """This broker has a listener, so the load tool takes it for a real one."""
    ModelBrokers([(controller.host, controller.port)], [broker_id], processes.CLUSTER_ID).start_and_wait().stop()


def crash(*more):
    """The flags for a crash of one of three brokers. It leads 10 partitions, and each has a second replica."""
    return ("--phases", "register,unfence,create,kill", "--brokers", 3, "--kill", 1, "--crash", "--survivors", 100, "--topics", 10,
            "--replication-factor", 2, "--heartbeat-interval", 0.2, *more)


def kills(found):
    return [phase for phase in found["phases"] if phase["name"] == "kill"]


def start(cluster, kind):
    # Java refuses a heartbeat that has waited for half of the heartbeat interval, which can happen after its start.
    return cluster.hayward() if kind == "hayward" else cluster.java(settings={"broker.heartbeat.interval.ms": 8000})


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_brokers_are_unfenced_and_every_request_is_answered(cluster, jvm, kind):
    controller = start(cluster, kind)
    found = report(controller, "--phases", "register,unfence,steady,create,alter-partition", "--threads", 2,
                   "--brokers", BROKERS, "--observers", 4, "--rate", 200, "--duration", 3, "--topics", 10,
                   "--partitions", 2, "--replication-factor", 3, "--clients", 3, "--alter-partitions", 30, "--keep-brokers")
    assert found["failures"] == 0 and found["problem"] is None and found["false_fences"] == 0
    assert found["cluster"] == processes.CLUSTER_ID and found["brokers"] == BROKERS
    phases = {p["name"]: p for p in found["phases"]}
    assert list(phases) == ["register", "unfence", "steady", "create", "create/heartbeats", "alter-partition",
                            "alter-partition/heartbeats"]
    for phase in phases.values():
        assert phase["errors"] == {} and phase["unanswered"] == 0 and phase["ok"] == phase["sent"], phase
        assert set(phase["latency_us"]) == set(PERCENTILES)
        values = [phase["latency_us"][p] for p in PERCENTILES[:6]]
        assert values == sorted(values), phase
    assert phases["register"]["ok"] == BROKERS
    assert phases["steady"]["ok"] == 600 and phases["steady"]["offered_per_s"] == 200
    assert phases["create"]["ok"] == 10 and phases["alter-partition"]["ok"] == 30

    ids = set(range(1000, 1000 + BROKERS))
    assert {r["data"]["brokerId"] for r in controller.records(jvm, "RegisterBrokerRecord")} == ids
    unfenced = [r["data"]["brokerId"] for r in controller.records(jvm, "BrokerRegistrationChangeRecord")
                if r["data"].get("fenced") == -1]
    assert set(unfenced) == ids
    assert len(controller.records(jvm, "TopicRecord")) == 10
    partitions = controller.records(jvm, "PartitionRecord")
    assert len(partitions) == 20 and all(len(set(p["data"]["replicas"])) == 3 for p in partitions)
    shrunk = [r for r in controller.records(jvm, "PartitionChangeRecord") if len(r["data"].get("isr") or []) == 1]
    assert len(shrunk) >= 15, "every other change leaves the leader alone in sync"

    assert found["implementation"] == kind and found["version"] in found["name"]
    assert found["added"] == {"brokers": BROKERS, "topics": 10} and found["removed"] is None
    assert "stay in the cluster" in found["verdict"]["remains"]

    # A clean-up spares a real broker, and the brokers and topics of the first run.
    register_other_broker(controller, 7)
    for flags in ((), ("--keep-brokers",), ("--clean-up", "--sweep", 5000, "--observers", BROKERS)):
        refused = run_load(controller, "--first-id", 2000, *flags)
        assert refused.returncode == 2 and "found one with broker 7" in refused.stderr and "add --allow-real-brokers" in refused.stderr
    refused = run_load(controller, "--allow-real-brokers", "--first-id", 5)
    assert refused.returncode == 2 and "found the real broker 7" in refused.stderr
    assert contents(controller) == (ids | {7}, 10)
    done = run_load(controller, "--allow-real-brokers", "--first-id", 8, "--brokers", 3, "--phases", "register,unfence,create", "--topics", 5,
                    "--threads", 2, "--clients", 2, "--fail-if", "create.ok>0")
    assert done.returncode == 1 and "Removed 3 model brokers and 5 topics." in done.stdout, done
    assert contents(controller) == (ids | {7}, 10)
    warning = "warning: the cluster has 1 real broker (id 7)"
    assert warning in done.stderr.splitlines()[0] and warning in done.stdout
    assert f"Removed {BROKERS} model brokers and 0 topics." in run_load(controller, "--remove-brokers", "--first-id", 0, "--brokers", 5000).stdout
    assert contents(controller) == ({7}, 10)
    if kind == "hayward":  # under Java, only running brokers are looked for
        assert "found the real broker 7" in run_load(controller, "--first-id", 7, "--allow-real-brokers", "--keep-brokers").stderr


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_the_report_of_killed_brokers_agrees_with_the_log(cluster, jvm, kind):
    """The report of the phase `kill` has the right number of partitions that got a new leader, and shows that the
    killed brokers were fenced only after their sessions had ended. The log shows that no other broker was fenced.
    A second load crashes a broker meanwhile, so that the test waits for only one session."""
    controller = start(cluster, kind)
    background = concurrent.futures.ThreadPoolExecutor()
    crashing = background.submit(report, controller, *crash("--first-id", 2000))
    background.shutdown(wait=False)
    found = report(controller, "--phases", "register,unfence,create,kill,return,steady", "--brokers", 10, "--kill", 4,
                   "--survivors", 50, "--topics", 5, "--partitions", 20, "--replication-factor", 3, "--threads", 2,
                   "--heartbeat-interval", 0.2, "--duration", 1, "--rate", 100, "--keep-brokers",
                   "--fail-if", "kill.errors>0", "--fail-if", "kill/heartbeats.errors>0", "--fail-if", "kill.max>9s",
                   "--fail-if", "return/unfence.errors>0", "--fail-if", "steady.ok<100",
                   "--fail-if", "create/heartbeats.errors>0", "--fail-if", "return/heartbeats.errors>0")
    assert found["missed"] == [] and found["failures"] == 0
    phases = {p["name"]: p for p in found["phases"]}
    details = phases["kill"]["details"]
    assert details["killed"] == 4 and details["led"] == 100
    assert details["moved"] == 50 and details["leaderless"] == 50
    # The tool expects a lease to end one session timeout after the last response. The controller counts from the arrival
    # of the last heartbeat, so the first change may come a little before the expected time.
    slowest_response_ms = max(phases[name]["latency_us"]["max"] for name in ("unfence", "create/heartbeats", "kill/heartbeats")) / 1000
    assert -100 - slowest_response_ms <= details["first_change_ms"] <= details["last_change_ms"] < 9000
    assert phases["return"]["ok"] == 4 and phases["return/unfence"]["ok"] >= 4

    assert details["outage_ms"] > 8000 and phases["kill"]["since_kill"]["latency_us"]["max"] > 8e6
    assert found["verdict"]["level"] == "warning" and found["verdict"]["headline"] == "50 partitions were left without a leader"

    crashed = crashing.result()
    details = kills(crashed)[0]["details"]
    assert details["moved"] == 10 and crashed["failures"] == 0 and crashed["removed"] == {"brokers": 3, "topics": 10}
    assert details["fenced_early"] == details["probed"] == (1 if kind == "hayward" else 0)
    assert (details["outage_ms"] < 8000) == (kind == "hayward")

    doomed = {1006, 1007, 1008, 1009}
    fenced = {r["data"]["brokerId"] for r in controller.records(jvm, "BrokerRegistrationChangeRecord")
              if r["data"].get("fenced") == 1}
    assert found["false_fences"] == crashed["false_fences"] == 0, "the fences of killed brokers do not count"
    assert fenced - {2000, 2001} == doomed | {2002}
    assert {p["data"]["leader"] for p in controller.records(jvm, "PartitionRecord")} == doomed | {2002}


@pytest.mark.parametrize("kind", ["hayward", pytest.param("java", marks=pytest.mark.slow)])
def test_the_verdict_counts_the_fences_of_living_brokers(cluster, jvm, kind):
    """Each broker sends a heartbeat only every 2 s. So the controller fences it, and the next heartbeat undoes that."""
    settings = {"broker.session.timeout.ms": 500}
    controller = cluster.hayward(settings=settings) if kind == "hayward" else cluster.java(settings=settings)
    done = run_load(controller, "--brokers", 2, "--rate", 1, "--duration", 4, "--json", "-", "--fail-if", "false_fences>0")
    found = json.loads(done.stdout)
    in_log = [r for r in controller.records(jvm, "BrokerRegistrationChangeRecord") if r["data"].get("fenced") == 1]
    assert 0 < found["false_fences"] <= len(in_log)
    assert done.returncode == 1 and f"false_fences is {found['false_fences']}" in done.stderr
    assert any("fenced a living broker" in warning for warning in found["verdict"]["warnings"])


def test_a_broker_with_the_id_of_the_controller_is_unfenced_too(cluster):
    controller = cluster.hayward()
    found = report(controller, "--phases", "register,unfence", "--brokers", 3, "--observers", 3, "--first-id", controller.node_id - 1)
    assert found["problem"] is None and found["failures"] == 0


def test_a_broker_that_has_returned_can_crash_again(cluster):
    controller = cluster.hayward()
    found = report(controller, "--phases", "register,unfence,kill,return,kill", "--brokers", 4, "--kill", 1, "--crash",
                   "--threads", 2, "--observers", 1, "--heartbeat-interval", 0.2)
    assert [kill["details"]["fenced_early"] for kill in kills(found)] == [1, 1]
    assert found["false_fences"] == 0
    assert not any("Hayward waited" in warning for warning in found["verdict"]["warnings"])


@pytest.mark.parametrize("detection, crashes, reason", [("refused", 3, "no broker is left"), ("off", 1, "has not connected")])
def test_the_report_says_why_a_crash_took_a_whole_session(cluster, detection, crashes, reason):
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 2000, "hayward.broker.crash.detection": detection})
    done = run_load(controller, "--phases", "register,unfence,kill", "--brokers", 3, "--kill", crashes, "--crash",
                    "--session-timeout", 2, "--fail-if", "kill.outage>1s")
    assert done.returncode == 1 and "kill's outage is" in done.stderr, done
    assert re.search(f"warning: kill: Hayward waited for the session of .*{reason}", done.stdout), done.stdout


@pytest.mark.parametrize("end", [signal.SIGINT, signal.SIGHUP])
def test_the_clean_up_after_a_signal_spares_a_broker_that_has_taken_an_id(cluster, end):
    controller = cluster.hayward()
    flags = crash("--duration", 600, "--rate", 10)[2:]
    with start_load(controller.bootstrap, "--phases", "register,unfence,create,kill,steady", *flags) as load:
        try:
            assert any("steady:" in line for line in load.stderr)
            commands.unregister_broker([controller.port], 1002)
            register_other_broker(controller, 1002)
        finally:
            load.send_signal(end)
        out, err = load.communicate(timeout=120)
    assert load.returncode == 1 and "the run was interrupted" in err
    assert "Removed 2 model brokers and 10 topics." in out and out.endswith(": The test failed.\n")
    assert contents(controller) == ({1002}, 0)


def test_the_clean_up_waits_for_a_new_leader(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3)
    quorum.leader()
    with start_load(quorum.bootstrap, "--phases", "register,unfence,create,steady", "--brokers", 3, "--duration", 600, "--rate", 10) as load:
        try:
            assert any("steady:" in line for line in load.stderr)
            quorum.leader().kill()
        finally:
            load.send_signal(signal.SIGINT)
        out, err = load.communicate(timeout=120)
    assert "Removed 3 model brokers and 100 topics." in out and "incomplete" not in err, err


@pytest.mark.long
def test_a_new_leader_is_asked_for_false_fences(cluster, jvm):
    quorum = Quorum(cluster, jvm, ["hayward"] * 3, settings={"broker.session.timeout.ms": 600_000})
    leader = quorum.leader()
    with start_load(quorum.bootstrap, "--brokers", 3, "--duration", 15, "--rate", 10, "--json", "-") as load:
        assert any("steady:" in line for line in load.stderr)
        leader.stop()
        out, _ = load.communicate(timeout=120)
    assert json.loads(out)["false_fences"] == 0


def test_the_clean_up_spares_the_reused_brokers_of_an_earlier_run(cluster):
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 2000})
    run_load(controller, "--phases", "register,unfence,create,kill", "--brokers", 2, "--kill", 1, "--topics", 4, "--replication-factor", 2,
             "--session-timeout", 2, "--heartbeat-interval", 0.2, "--keep-brokers")
    found = report(controller, "--phases", "register,unfence,create", "--first-id", 1001, "--brokers", 3, "--topics", 5)
    assert found["removed"] == found["added"] == {"brokers": 2, "topics": 5}
    assert "reused 1 model broker of an earlier run" in found["verdict"]["warnings"][0]
    assert contents(controller) == ({1000, 1001}, 4)


def test_a_killed_broker_can_become_a_leader_before_it_is_fenced(cluster):
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 4000})
    with start_load(controller.bootstrap, "--phases", "register,unfence,kill", "--brokers", 2, "--kill", 1, "--session-timeout", 4,
                    "--heartbeat-interval", 0.2, "--json", "-") as load:
        try:
            assert any("kill/heartbeats:" in line for line in load.stderr)
            assert wire.created(wire.ask(controller.port, wire.assigned_topic("late", [[1001, 1000]]), 30)) == 0
            out, _ = load.communicate(timeout=60)
        finally:
            load.kill()
    kill = kills(json.loads(out))[0]
    assert kill["unanswered"] == 0 and kill["details"]["led"] == kill["details"]["moved"] <= 1


def test_thresholds_decide_the_exit_code(cluster, tmp_path):
    controller = cluster.hayward()
    path = tmp_path / "report.json"
    missed = run_load(controller, "--brokers", 3, "--duration", 1, "--rate", 100, "--json", path,
                      "--fail-if", "steady.max>1us", "--fail-if", "steady.errors>0")
    assert missed.returncode == 1
    empty = run_load(controller, "--phases", "register,unfence,create", "--topics", 0, "--fail-if", "create.p99>1s", "--compare", path)
    assert empty.returncode == 1 and "phase create did not run, or measured nothing" in empty.stderr
    assert "different work: --phases was register,unfence,create for" in empty.stdout and "No phase has a ratio" in empty.stdout
    assert "hayward: steady.max>1us: steady's max is" in missed.stderr and "errors" not in missed.stderr.splitlines()[-1]
    assert "steady:" in missed.stdout
    assert len(json.loads(path.read_text())["missed"]) == 1


def test_errors_fail_a_run_unless_a_threshold_names_them(cluster):
    controller = cluster.hayward()
    failing = ("--phases", "register,unfence,create", "--brokers", 1, "--topics", 10, "--replication-factor", 2, "--json", "-", "--quiet")
    for threshold, code in (("p99>100s", 1), ("register.errors>10", 1), ("unanswered>10", 1), ("create.errors>9", 1),
                            ("create.errors>10", 0), ("errors>10", 0)):
        done = run_load(controller, *failing, "--fail-if", threshold)
        found = json.loads(done.stdout)
        assert (done.returncode, found["failures"], found["verdict"]["level"]) == (code, 10, "failed" if code else "warning"), done
    advice = re.search("create had 10 errors; to allow some, add --fail-if '(.*)N'", run_load(controller, *failing).stderr)
    assert run_load(controller, *failing, "--fail-if", advice[1] + "10").returncode == 0


def test_wrong_arguments_are_refused_before_the_run(tmp_path):
    """No controller is there, so a later check would give exit code 4."""
    (tmp_path / "kept").write_text("client.id=kept")
    (tmp_path / "hard").hardlink_to(tmp_path / "kept")
    (tmp_path / "link").symlink_to("new")
    (tmp_path / "old.json").write_text('{"controller": "", "phases": [], "verdict": {}}')
    (tmp_path / "early.json").write_text('{"controller": "", "phases": []}')
    before, address = sorted(tmp_path.iterdir()), f"127.0.0.1:{processes.free_port()}"
    for wrong, text in (
            ("--fail-if p99.9>5", "a unit"), ("--fail-if steady.outage>1s", "only the phase kill"), ("--fail-if outage>1s", "no phase kill"),
            ("--fail-if stedy.p99>1s", "no phase stedy, but only register, steady, unfence"), ("--fail-if p99>nanms", "from 0 on"),
            ("--fail-if errors>inf", "from 0 on"), ("--fail-if errors<0", "below 0"), ("--sweep 100 --fail-if sweep.p99>5ms", "sweep/100"),
            ("--phases steady", "--phases"), ("--phases register,unfence,kill", "--kill"), ("--crash", "--crash"), ("--threads 30", "--threads"),
            ("--observers 21", "--observers"), ("--first-id 2147483640", "--first-id"), ("--rate 1e300", "--rate"), ("--rate 1e-300", "--rate"),
            ("--duration nan", "--duration"), ("--sweep 200,100", "higher"), ("--sweep 01000,999", "higher"),
            ("--sweep 100 --phases register", "unfence"), ("--sweep 100 --duration 0.5", "100 heartbeats"),
            ("--keep-brokers --clean-up", "--keep-brokers"), ("--compare-name old", "--compare"), ("--compare early.json", "an early 0.1.0"),
            ("--json new --report ./new", "that of --json"), ("--json link --report new", "that of --json"),
            ("--json kept --report hard", "that of --json"), ("--compare old.json --report old.json", "that of --compare"),
            ("--command-config kept --json kept", "that of --command-config"), ("--json new --report missing/page", "No such file"),
            ("--json .", "a directory"), ("--report -", "expected a file"), ("--json ", "found nothing")):
        refused = commands.run("load", "--controller", address, *wrong.split(" "), cwd=tmp_path)
        assert refused.returncode == 2 and text in refused.stderr, refused
    assert sorted(tmp_path.iterdir()) == before and (tmp_path / "kept").read_text() == "client.id=kept"


def test_a_report_that_cannot_be_written_fails_the_run_and_loses_no_other(cluster, tmp_path):
    controller, page = cluster.hayward(), tmp_path / "page.html"
    done = run_load(controller, "--phases", "register", "--json", "/dev/full", "--report", page)
    assert done.returncode == 1 and "--json: cannot write" in done.stderr and "register:" in done.stdout and page.stat().st_size > 0
    done = commands.run("load", "--controller", controller.bootstrap, "--phases", "register", inside=["sh", "-c", 'exec "$@" > /dev/full', "sh"])
    assert done.returncode == 1 and "standard output" in done.stderr


def test_alter_partition_leaves_other_topics_alone(cluster):
    controller = cluster.hayward()
    others = ModelBrokers([(controller.host, controller.port)], [1, 2], processes.CLUSTER_ID).start_and_wait()
    try:
        assert wire.created(wire.ask(controller.port, wire.assigned_topic("orders", [[1, 2]]), 30)) == 0
        done = run_load(controller, "--phases", "register,unfence,alter-partition", "--allow-real-brokers")
    finally:
        others.stop()
    assert done.returncode == 1 and "expected partitions of this run" in done.stderr and contents(controller) == ({1, 2}, 1)


def test_the_default_is_a_closed_loop_with_a_text_report(cluster, jvm):
    controller = cluster.hayward()
    first_ids = itertools.count(100, 100)

    def reports_progress():  # a busy machine can leave out reports
        done = run_load(controller, "--brokers", 3, "--duration", 2, "--first-id", next(first_ids))
        assert done.returncode != 0 or "steady:" in done.stderr, "a line of progress each second"
        return done
    done = repeat_after_stall(reports_progress)
    assert done.returncode == 0, done.stderr
    assert "steady:" in done.stdout and "0 errors, 0 unanswered" in done.stdout and "p99.99" in done.stdout


def test_the_report_page_compares_two_runs(cluster, tmp_path):
    """With --report and --compare, the tool writes one page without references to other files. A browser draws its
    plots."""
    controller, old, page = cluster.hayward(), tmp_path / "old.json", tmp_path / "page.html"
    load = ("--brokers", 5, "--duration", 5, "--rate", 100, "--quiet")
    assert run_load(controller, *load, "--json", old).returncode == 0
    done = run_load(controller, *load, "--first-id", 2000, "--report", page, "--compare", old, "--fail-if", "steady.max>1us")
    assert done.returncode == 1, "the threshold of 1 us must fail"
    text = page.read_text()
    assert "src=" not in text and "href=" not in text and "url(" not in text
    refused = run_load(controller, "--report", page, "--compare", page)
    assert refused.returncode == 2 and "--compare: expected a file" in refused.stderr
    if shutil.which("chromium") is None:
        pytest.skip("LEFT OUT: chromium is not installed")
    shown = scrape.browse(page.as_uri(), "--dump-dom").split("<main>")[1].split("<script>")[0]
    assert "The test failed" in shown and "steady.max&gt;1us" in shown and "Earlier run: " in shown
    assert shown.count("<svg") == 5, "register and unfence have one plot each, and steady has three"
    assert "NaN" not in shown and "undefined" not in shown
    assert re.search(r"Hayward \S+ \(this run\), compared with Hayward \S+ \(earlier run\)", shown)
    assert "different work" not in shown


def test_the_page_has_names_ratios_and_the_warnings_of_both_runs(cluster, tmp_path):
    if shutil.which("chromium") is None:
        pytest.skip("LEFT OUT: chromium is not installed")
    controller, old, new, page = cluster.hayward(), tmp_path / "old.json", tmp_path / "new.json", tmp_path / "page.html"
    earlier = report(controller, *crash())
    kills(earlier)[0]["details"]["outage_ms"] = 9e6
    for phase in earlier["phases"]:
        phase["latency_us"]["p50"] = 0.5
    earlier["verdict"]["warnings"] = ["steady: the load generator sent requests late"]
    earlier["settings"]["clients"] = 4
    kills(earlier)[0]["details"]["led"] = 500
    register_other_broker(controller, 7)

    def compare(*flags):
        old.write_text(json.dumps(earlier, indent=2), encoding="utf-8-sig")
        done = run_load(controller, *crash("--allow-real-brokers", "--report", page, "--compare", old, "--json", new, "--name", '"><u>new', *flags))
        assert done.returncode == 0, done
        shown = scrape.browse(page.as_uri(), "--dump-dom").split("<main>")[1].split("<script>")[0]
        doubts = re.findall("Compare with care: (.*)", done.stdout)
        assert doubts and all(f"<li>{html.escape(doubt, quote=False)}</li>" in shown for doubt in doubts)
        ratios = r"[\d,.]+ times \w+"
        assert sorted(re.findall(ratios, done.stdout)) == sorted(re.findall(ratios, shown))
        warnings = re.findall("^warning: (.*)", done.stdout, re.M)
        assert warnings and all(f"<li>{warning}</li>" in shown for warning in warnings)
        assert 'class="banner warn"' in shown and "NaN" not in shown and "undefined" not in shown and "</u>" not in shown
        return shown

    shown = compare("--compare-name", "</script>Java")
    now = json.loads(new.read_text())
    assert '"&gt;&lt;u&gt;new, compared with &lt;/script&gt;Java' in shown
    assert f'{9e6 / kills(now)[0]["details"]["outage_ms"]:,.0f} times faster' in shown
    rows = dict(re.findall('<tr class="first"><td class="">(.*?)</td>(.*?)</tr>', shown))
    median_us = next(phase["latency_us"]["p50"] for phase in now["phases"] if phase["name"] == "create")
    assert abs(int(re.findall(r"([\d,.]+) times slower", rows["create"])[-1].replace(",", "")) - median_us / 0.5) <= 1
    assert "times" not in rows["register"], "three samples are too few for a ratio"
    assert "Java: steady: the load generator sent requests late" in shown and "different work: --clients was 1" in shown
    assert "partitions that lost the leader was 10 for" in shown


@pytest.mark.parametrize("answered_per_s, median_us", [(950, 1000), (1000, 300_000)])
def test_a_rate_that_was_not_sustained_has_no_ratio(cluster, tmp_path, answered_per_s, median_us):
    """The brokers of the earlier run have caught up in the end, so each of its heartbeats has a response."""
    controller, old, page = cluster.hayward(), tmp_path / "old.json", tmp_path / "page.html"
    load = ("--phases", "register,unfence", "--sweep", "200,1000", "--duration", 0.5, "--brokers", 200)
    earlier = report(controller, *load, "--name", "Java")
    for phase, (rate, median) in zip(earlier["phases"][2:], ((200, 100), (answered_per_s, median_us)), strict=True):
        phase["rate_per_s"], phase["latency_us"]["p50"] = rate, median
    old.write_text(json.dumps(earlier))
    done = run_load(controller, *load, "--compare", old, "--report", page)
    assert re.search("sweep/1000: no ratio, because .*Java did not sustain this rate", done.stdout), done
    saturated = re.findall(r"^ +(\d+) .* saturated$", done.stdout, re.M)  # a busy machine can miss a rate
    assert ("sweep/200: p50 " in done.stdout) == ("200" not in saturated), done
    if shutil.which("chromium") is None:
        pytest.skip("LEFT OUT: chromium is not installed")
    curves, table = scrape.browse(page.as_uri(), "--dump-dom").split('id="sweep"')[1].split("</section>")[:2]
    assert "times" not in table.split("sweep/1000")[1] and "saturated" in table.split("sweep/1000")[1].split("</table>")[0]
    assert curves.count("<circle") == 4 * 4 and curves.count('fill="var(--card)"') == 4 * (1 + len(saturated))
    assert curves.count(">200</text>") == curves.count(">1K</text>") == 4


def test_a_sweep_ends_at_saturation_and_its_page_has_the_curves_of_both_runs(cluster, jvm, tmp_path):
    """No machine answers ten million heartbeats a second. Three voters with default settings fence nobody meanwhile."""
    quorum, old, page = Quorum(cluster, jvm, ["hayward"] * 3), tmp_path / "old.json", tmp_path / "page.html"
    quorum.wait_caught_up()
    load = ("--phases", "register,unfence", "--observers", BROKERS, "--from-end", "--duration", 0.3, "--threads", 2)
    found = report(quorum, *load, "--sweep", "400,500,9000000,10000000", "--latency-limit-ms", 60_000)
    points = {phase["name"]: phase for phase in found["phases"][2:]}
    assert list(points) == ["sweep/400", "sweep/500", "sweep/9000000"] and points["sweep/9000000"]["unanswered"] > 0
    reached = [rate for rate in (400, 500) if points[f"sweep/{rate}"]["rate_per_s"] >= 0.99 * rate  # a busy machine can miss one
               and points[f"sweep/{rate}"]["latency_us"]["p50"] * rate <= BROKERS * 1e6]
    assert found["failures"] == found["false_fences"] == 0 and found["sweep"]["highest_rate_per_s"] == max(reached, default=None)
    old.write_text(json.dumps(found))
    done = run_load(quorum, *load, "--sweep", "400,450", "--latency-limit-ms", 0.001, "--compare", old, "--report", page)
    assert done.returncode == 0 and "Highest rate with a p99 below 1 us: none" in done.stdout and found["sweep"]["summary"] in done.stdout
    assert re.findall(r"^ +(\d+) +\d+(?: +[\d.]+ [um]?s){5}(?:  saturated)?$", done.stdout, re.M) == ["400", "450"]
    if shutil.which("chromium") is None:
        pytest.skip("LEFT OUT: chromium is not installed")
    shown, table = scrape.browse(page.as_uri(), "--dump-dom").split('id="sweep"')[1].split("</section>")[:2]
    assert re.findall(r"sweep/(\d+)", table) == ["400", "450", "500", "9000000"]
    assert shown.count("<path") == 8 and shown.count("Highest rate") == 2 and "NaN" not in shown and "undefined" not in shown


def test_progress_in_a_terminal_is_one_line(cluster):
    controller = cluster.hayward()
    first_ids = itertools.count(100, 100)

    def reports_progress():  # a busy machine can leave out reports
        ours, terminal = pty.openpty()
        done = subprocess.run([str(processes.HAYWARD), "load", "--controller", controller.bootstrap, "--brokers", "3", "--duration", "3",
                               "--first-id", str(next(first_ids)), "--rate", "100"], stdout=subprocess.DEVNULL, stderr=terminal, timeout=90)
        os.close(terminal)
        shown = os.read(ours, 100_000).decode()
        os.close(ours)
        assert done.returncode != 0 or shown.count("steady:") >= 2, shown
        return done, shown
    done, shown = repeat_after_stall(reports_progress)
    assert done.returncode == 0 and "\n" not in shown, shown


def test_a_run_can_be_repeated_at_once_also_after_a_closed_pipe(cluster):
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 600_000})
    load = ("--brokers", 2, "--phases", "register,unfence,create,steady", "--topics", 3, "--rate", 10, "--duration")
    with start_load(controller.bootstrap, *load, 600) as piped:
        try:
            assert any("steady:" in line for line in piped.stderr)
            piped.stderr.close()
            assert piped.wait(120) == 1
        finally:
            piped.kill()
    for _ in range(2):
        assert report(controller, *load, 0)["removed"] == {"brokers": 2, "topics": 3}
    assert contents(controller) == (set(), 0)


def test_the_clean_up_removes_reused_brokers_that_had_no_replicas(cluster):
    controller = cluster.hayward(settings={"broker.session.timeout.ms": 100})
    load = ("load", "--controller", controller.bootstrap, "--brokers", 1, "--phases", "register")
    assert commands.run(*load, "--keep-brokers").returncode == 0
    commands.run_until(0, "Removed 1 model broker", *load)  # the session of the earlier broker must end first
    assert contents(controller) == (set(), 0)


def test_load_fails_if_its_broker_ids_are_in_use(cluster, jvm):
    controller = cluster.hayward()
    report(controller, "--brokers", 2, "--phases", "register,unfence", "--keep-brokers")
    again = run_load(controller, "--brokers", 2, "--phases", "register,unfence")
    assert again.returncode == 1
    assert "DUPLICATE_BROKER_REGISTRATION" in again.stderr and "--first-id" in again.stderr
    report(controller, "--brokers", 2, "--phases", "register,unfence", "--first-id", 2000)


def test_load_reports_an_unreachable_controller(tmp_path):
    port = processes.free_port()
    done = subprocess.run([str(processes.HAYWARD), "load", "--controller", f"127.0.0.1:{port}"],
                          capture_output=True, text=True, timeout=60)
    assert done.returncode == 4
    assert f"127.0.0.1:{port}" in done.stderr and len(done.stderr.splitlines()) == 1
