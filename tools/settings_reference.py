"""Makes docs/reference/settings.md for tools/reference.py. Names, defaults and valid values come from the tables that the
server is compiled with. Only the explanations are written here."""
import pathlib
import re
from typing import Iterable, NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]
TEXT = r'"((?:[^"\\]|\\.)*)"'

# What each of Hayward's own keys means.
MEANINGS = {
    "hayward.broker.crash.detection":
        "Which [evidence of a crash](../operating/failures.md#choose-a-mode) fences a broker before its session times out. "
        "`refused`: its kernel closes the controller's connection to it, and accepts no new one, and no proxy is between. "
        "`silent`: also a machine that does not "
        "answer. `observe`: only logs and counts what `silent` would do. "
        "`off`: none, and the controller never connects to a broker. A cluster-wide config overrides it at run time.",
    "hayward.http.events":
        "With `auto`, a [secured controller](../operating/monitoring.md#who-can-see-what) hides callers and the events of settings and "
        "security on its status page. `all` shows [every line of the log](controller.md#what-the-page-shows).",
    "hayward.http.listener":
        "`HOST:PORT` of the [status page and the Prometheus metrics](../operating/monitoring.md). Without it, there is no "
        "HTTP server. `HOST:PORT/metrics` [leaves the page out](controller.md#a-port-without-the-status-page). "
        "The Debian package sets `127.0.0.1:9404`, and the container image `0.0.0.0:9404`.",
    "hayward.http.topics":
        "Whether the HTTP port [shows the names of topics](../operating/monitoring.md#who-can-see-what), their rules, and the subjects "
        "of certificates. `auto`: only if the controller is not secured. `all`: always, to everyone who can reach the port. "
        "`off`: as on a secured controller.",
    "hayward.io.backend":
        "The kernel's interface for sockets and files. `auto` takes io_uring if it can be used, and otherwise epoll.",
    "hayward.jmx.enable":
        "With `true`, the launcher starts a JVM beside a pure controller, which serves [its MBeans](../operating/monitoring.md#jmx). "
        "A combined node always has them.",
    "hayward.jvm.options.ignore":
        "A [security option of the JVM](security-details.md#jvm-options) that Hayward cannot obey stops the start. To start anyway, "
        "list its name here.",
    "hayward.leader.election.spread":
        "With `true`, a partition whose leader fails goes to the in-sync replica with the fewest leaderships, instead of the next one. "
        "This [spreads the load](../internals/leases.md#who-leads-afterwards) of partitions that Java's controller has placed.",
    "hayward.log.format":
        "With `json`, each line that the controller logs is a JSON object.",
    "hayward.quorum.fast.failover":
        "Whether the voters replace a [killed, frozen or unreachable leader](../internals/raft.md#a-silent-leader) before "
        "`controller.quorum.fetch.timeout.ms` has passed. A fetch timeout above its default also turns this off. A cluster-wide config "
        "overrides it at run time.",
    "hayward.history.bytes":
        "The disk space for [the history](../operating/history.md#how-far-back-it-reaches) that has left the log. The default is limited to a "
        "tenth of the volume. 0 keeps none.",
    "hayward.history.ms": "How far back that history reaches, if it fits.",
    "hayward.set.aside.bytes":
        "The disk space for [records that were truncated from the log](../internals/formats.md#set-aside-files). The default is "
        "limited to a tenth of the volume. 0 deletes such records, including those that were kept earlier.",
    "hayward.set.aside.ms":
        "How long these records are kept. Only the time in which the node works in a quorum counts. -1 means no limit.",
    "hayward.shards":
        "The number of threads that serve requests. 0 means one for each core that the process may use, but at most 4. With more than "
        "one, the first runs the controller, and the others handle the brokers' connections and heartbeats.",
    "hayward.shards.pin":
        "With `true`, each of these threads is bound to a core of its own.",
    "hayward.ssl.crl.location":
        "A file with [certificate revocation lists (CRLs)](security-details.md#revocation-lists). It is reloaded when it "
        "changes. The key may have the prefix of a listener.",
    "hayward.topics.max.partitions":
        "The [most partitions](../operating/topics.md#set-rules-for-topics) that a topic may get. 0 means no limit. A cluster-wide "
        "config of the same name overrides each of the settings `hayward.topics.*`.",
    "hayward.topics.min.replication.factor":
        "The [lowest replication factor](../operating/topics.md#set-rules-for-topics) of a new topic or a reassignment. 0 means no limit.",
    "hayward.topics.name.pattern":
        "A regular expression, or several with commas, that the [whole name of a new topic](../operating/topics.md#set-rules-for-topics) must match.",
    "hayward.topics.protected":
        "A regular expression, or several with commas. A topic whose whole name matches "
        "[cannot be deleted](../operating/topics.md#protect-topics).",
}

# Why a key in own_defaults.h has another default than in Kafka.
REASONS = {
    "metadata.log.segment.bytes":
        "Retention deletes only whole segments, and a start checks all that remain. Smaller segments keep restarts short.",
    "socket.listen.backlog.size":
        "When hundreds of brokers connect at once, the kernel drops the connections that do not fit, and each of these brokers loses "
        "a second.",
}

# Keys with Kafka's default that still lead to another limit: what Hayward really uses, and why.
OTHER_LIMITS = {
    "controller.quorum.append.linger.ms":
        ("no delay of the commit", "A change that a broker has forwarded [waits for that broker](../internals/differences.md#brokers), so that its "
         "client can read the result there. This setting limits the wait after the commit, and up to 5 s also the one before it. "
         "With 0, a client that reads at once often gets the old state. It also spaces the ends of a reassignment's moves."),
    "early.start.listeners":
        ("all listeners open at once", "Until the ACLs are loaded, the authorizer admits only `super.users`. With an authorizer, a list that "
         "leaves out a listener delays just the log line `Kafka Server started` until then."),
    "max.connections":
        ("limited by `ulimit -n`", "Hayward [reserves file descriptors](controller.md#open-files) for its log and "
         "the other voters, so that clients cannot use them up."),
    "metadata.log.max.record.bytes.between.snapshots":
        ("as in Kafka, and more as the metadata grows", "With a fixed distance, a large cluster would keep "
         "[rewriting its snapshot](../internals/decisions/0022-disk-work.md). A value that you set is used as it is."),
    "queued.max.request.bytes":
        ("always limited", "Unfinished requests share a [budget of memory](controller.md#memory-and-threads), so that "
         "clients cannot exhaust it. The setting can only lower the budget."),
    "socket.request.max.bytes":
        ("as in Kafka, but large requests are refused", "The connection is closed at the same size. But a much smaller request is already "
         "refused, which [bounds its cost](../internals/decisions/0013-bounded-requests.md)."),
}

# The sections with Kafka's keys, by the last column of the table of keys.
USES = {
    "honoured": ("Obeyed", "These settings of Kafka take effect. The defaults are Hayward's."),
    "security": ("Obeyed by listeners with TLS or SASL",
                 "They may have the prefix of a listener. A class that Hayward cannot replace "
                 "[stops the start](../operating/before-you-switch.md#java-plug-ins)."),
    "refused": ("Refused", "A value other than the default stops the start."),
    "unused": ("Ignored", "These settings have no effect in Hayward. The log names them at start.\n"
               "Those for metrics do apply to the JVM of a node [with JMX](../operating/monitoring.md#jmx)."),
}

FOR_BROKERS = ("Kafka's other settings, such as `num.replica.fetchers`, are for brokers, and may stay in a controller's file. Hayward checks\n"
               "their values, and names them in the log at start.")


class Setting(NamedTuple):
    name: str
    default: str  # for one of Kafka's keys, the default in Kafka
    valid: str
    use: str


def read_table(file: str, row: str) -> list[tuple[str, ...]]:
    return re.findall(row, next(ROOT.glob(file)).read_text(), re.M)


def kafka_settings() -> list[Setting]:
    row = rf'^KEY\({TEXT}, \w+, (?:none|{TEXT}), \w+, {TEXT}, (\w+)\)$'
    return sorted(Setting(*found) for found in read_table("engine/**/broker_config_keys.inc", row))


def own_settings() -> list[Setting]:
    row = rf'\{{{TEXT},\s+Type::\w+,\s+{TEXT},\s+{TEXT},\s+Use::(\w+)'
    return sorted(Setting(*found) for found in read_table("tools/**/kafka_keys.cc", row))


def settings() -> list[Setting]:
    return sorted(kafka_settings() + own_settings())


def own_defaults() -> dict[str, str]:
    """Hayward's defaults for those of Kafka's keys that have another one."""
    return {name: value for name, value in read_table("engine/**/own_defaults.h", rf'\{{{TEXT},\s+{TEXT}\}}')}


def code(text: str) -> str:
    return text and f"`{text}`"


def section(title: str, introduction: str, columns: list[str], rows: Iterable[list[str]]) -> list[str]:
    head = ["", f"## {title}", introduction, "", "| " + " | ".join(columns) + " |", "|" + "---|" * len(columns)]
    return head + ["| " + " | ".join(row) + " |" for row in rows]


def page(note: str) -> str:
    kafka, defaults = kafka_settings(), own_defaults()
    assert {row.use for row in kafka} <= {*USES, "broker"}
    differing = {name: (code(value), REASONS[name]) for name, value in defaults.items()} | OTHER_LIMITS
    in_kafka = {row.name: row.default for row in kafka}

    def default_cell(row: Setting) -> str:
        if row.name not in differing:
            return code(row.default)
        return f"{code(defaults.get(row.name, row.default)) or 'none'} ([differs](#defaults-that-differ-from-kafkas))"

    lines = ["# Settings", "", "This page lists a controller's keys in `server.properties`, their defaults, and what Hayward does with them.",
             "The authorizer also reads `super.users` and `allow.everyone.if.no.acl.found`.", note]
    lines += section("Hayward's own settings", "None of them is required, and a change in the file needs a restart.",
                     ["setting", "default", "valid values", "meaning"],
                     ([code(row.name), code(row.default) or "none", code(row.valid), MEANINGS[row.name]] for row in own_settings()))
    lines += section("Defaults that differ from Kafka's", "If you set nothing, Hayward uses these values and limits.",
                     ["setting", "Hayward", "Kafka", "why"],
                     ([code(name), ours, code(in_kafka[name]) or "none", why] for name, (ours, why) in differing.items()))
    for use, (title, introduction) in USES.items():
        lines += section(title, introduction, ["setting", "default", "valid values"],
                         ([code(row.name), default_cell(row), code(row.valid)] for row in kafka if row.use == use))
    lines += ["", "## Settings for brokers", FOR_BROKERS]
    return "\n".join(lines) + "\n"
