"""Puts a marked secret into every setting and flag, also mistyped, and searches all output for the mark."""
import json
import os
import re
import subprocess

import pytest

from tests.harness import admin, certificates, interface, scrape, wire
from tests.harness.commands import container_variables
from tests.harness.identity_provider import SigningKey
from tests.harness.processes import CLUSTER_ID, HAYWARD, LONG, free_port, wait_until
from tests.harness.web_server import WebServer
from tools import reference, settings_reference

MARK = "Zq7Xw"
PASSWORD = f"{MARK}9{MARK}"
BASE64 = f"MIIE{MARK * 5}+/{MARK * 6}"
PEM = f"-----BEGIN PRIVATE KEY-----\n{BASE64}\n{MARK}A==\n-----END PRIVATE KEY-----"
PACKAGE = "org.apache.kafka.common.security"
PLAIN = f"{PACKAGE}.plain.PlainLoginModule required"
JAAS = f'{PLAIN} username="admin" password="{MARK}a, {MARK}b" user_admin="{MARK}c";'
PREFIX = "listener.name.controller."
TOKEN_URL, KEYS_URL = (f"sasl.oauthbearer.{name}.endpoint.url" for name in ("token", "jwks"))
SETTINGS = settings_reference.settings()
PASSWORD_KEYS = settings_reference.read_table("engine/**/broker_config_keys.inc", r'^KEY\("([\w.]+)", password,')


def lines(settings):
    return "".join(f"{key}={value}".replace("\n", "\\n") + "\n" for key, value in settings.items())


class Sweep:
    """Runs commands for a node with TLS and OAuth, and collects the lines that have the mark. All addresses are those of this test."""

    def __init__(self, cluster, folder):
        self.folder, self.leaks, self.closed = folder, [], f"127.0.0.1:{free_port()}"
        self.forms = [PEM, JAAS, f"https://me:{MARK}a,{MARK}b@{self.closed}/?key={MARK}c", f"me:{PASSWORD}@{self.closed}",
                      f"1ssl.key.password={PASSWORD}"]
        self.few = self.forms[:3] if LONG else [JAAS]  # where each form costs a process for each setting
        authority = certificates.Authority(folder / "keys")
        self.store = authority.sign("node")
        self.tls = certificates.node(self.store, authority.trust)
        self.keys = {"keys": [SigningKey("ES256", "first").public()]}
        (folder / "keys.json").write_text(json.dumps(self.keys))
        module = f"{PACKAGE}.oauthbearer.OAuthBearer"
        login = {"sasl.jaas.config": f'{module}LoginModule required clientId="me" clientSecret="{MARK}login";',
                 "sasl.login.callback.handler.class": f"{module}LoginCallbackHandler"}
        common = {**self.tls, TOKEN_URL: f"http://{self.closed}/", "sasl.login.retry.backoff.max.ms": 1}
        self.client = {**common, **login, "security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER"}
        login["sasl.server.callback.handler.class"] = f"{module}ValidatorCallbackHandler"
        self.node = cluster.hayward(start=False, format=False, settings={
            **common, **{f"{PREFIX}oauthbearer.{key}": value for key, value in login.items()},
            "listener.security.protocol.map": "CONTROLLER:SASL_SSL", "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.mechanism.controller.protocol": "OAUTHBEARER", KEYS_URL: f"file:{folder}/keys.json",
            "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.expected.issuer": "provider",
            "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 1})

    def search(self, source, text):
        self.leaks += [f"{source}: {line}" for line in text.splitlines() if MARK.lower() in line.lower()]
        return text

    def run(self, *arguments, program=HAYWARD, **variables):
        environment = {**os.environ, "HAYWARD_CONTROLLER": self.closed, "HAYWARD_BOOTSTRAP_SERVER": self.closed, **variables}
        done = subprocess.run([program, *map(str, arguments)], env=environment, cwd=self.folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120)
        assert 0 <= done.returncode <= 4, done
        return self.search(arguments[0], done.stdout + done.stderr)

    def file(self, settings, more=""):
        path = self.folder / "sweep.properties"
        path.write_text(lines(settings) + more)
        return path

    def check(self, settings, *arguments, more="", **variables):
        return self.run("check", "--skip-voters", "-c", self.file({**self.node.settings, **settings}, more), *arguments, **variables)

    def ask(self, settings, *arguments, **variables):
        return self.run(*arguments, "--command-config", self.file({**self.client, **settings}), **variables)

    def assert_no_leaks(self):
        assert not self.leaks, "\n".join(self.leaks)


@pytest.fixture
def sweep(cluster, tmp_path):
    return Sweep(cluster, tmp_path)


def test_every_setting(sweep):
    """One wrong value can end the reading, so the settings that have passed the check of their type are tried one by one."""
    assert "read for node 3000" in sweep.check({})
    names = [row.name for row in SETTINGS] + ["super.users", "allow.everyone.if.no.acl.found"]
    for form in sweep.forms:
        told = sweep.check({prefix + name: form for name in names for prefix in ("", PREFIX)}, "--json")
    refused = set(re.findall(r"for configuration ([\w.]+):", told))
    assert len(refused) > 100
    ignored = {row.name for row in SETTINGS if row.use in ("broker", "unused")} - refused
    for form in sweep.forms:
        sweep.check(dict.fromkeys(ignored, form))
    for name in sorted(set(names) - refused - ignored):
        for form in sweep.few:
            sweep.check({name: form})
    for name in PASSWORD_KEYS:
        sweep.check({name: PASSWORD, PREFIX + name: BASE64})
    sweep.assert_no_leaks()


def test_every_setting_of_a_client(sweep):
    for name in [*sweep.client, "bootstrap.controllers"]:
        for form in sweep.few + [PASSWORD] * (name in PASSWORD_KEYS):
            sweep.ask({name: form}, "history", "--json", "--timeout-ms", 1)
    sweep.assert_no_leaks()


def test_a_pem_text_in_a_location(sweep):
    for key, right in (("ssl.keystore.location", "ssl.keystore.key"), ("ssl.truststore.location", "ssl.truststore.certificates")):
        provided = {"config.providers": "env", "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
                    key: "${env:STORE}"}
        for told in (sweep.ask({key: PEM}, "status"), sweep.check({}, "--override", f"{key}={PEM}"), sweep.check(provided, STORE=PEM),
                     sweep.run("container", "--standalone", **container_variables({**sweep.node.settings, key: PEM})),
                     sweep.run("run", "-c", sweep.file({**sweep.node.settings, key: PEM.replace("\n", " ")}))):
            assert f"expected a path in {key}, found a PEM text, which belongs in {right}" in told
    sweep.assert_no_leaks()


def test_a_default_in_a_variable(sweep):
    assert "has no value" in sweep.check({
        "config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
        "ssl.key.password": f"${{file:{sweep.node.config}:absent:-{PASSWORD}}}"})
    sweep.assert_no_leaks()


def test_the_urls_of_an_identity_provider(sweep):
    sweep.node.format()
    sweep.node.start().wait_for_log("active controller")
    at_node = ("--controller", sweep.node.bootstrap, "--timeout-ms", 60000)
    with WebServer(lambda request: (401, {})) as provider:
        host = f"127.0.0.1:{provider.port}"
        url = f"http://me:{PASSWORD}@{host}/token?key={PASSWORD}"
        for command in (["status"], ["status", "--json"], ["quorum", "status"], ["history", "--json"], ["explain", "orders"],
                        ["backup", "copy"], ["load"]):
            assert f"no token from http://[hidden]@{host}/token?[hidden]: " in sweep.ask({TOKEN_URL: url}, *command, *at_node)
        assert provider.requests[0].path == f"/token?key={PASSWORD}"
        for odd in (*(f"http://me:{MARK}{sign}{MARK}@{host}/" for sign in ("/", "?", "#", ":", " ", "%", '"', f"@{sweep.closed}/")),
                    f"http://{PASSWORD}@{host}", f"me:{PASSWORD}@{host}", f"htp:/me:{PASSWORD}@{host}", f'"{url}"', f"http://{host}/#{PASSWORD}"):
            assert host in sweep.check({KEYS_URL: odd})
        assert "cannot be read" in sweep.check({KEYS_URL: f"http://{host}/?mail=a@b&key={PASSWORD}"})
        assert "due to restrictions" in sweep.check({KEYS_URL: url}, KAFKA_OPTS="-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=")
        for proxy in (f"me:{PASSWORD}@{sweep.closed}", f"http://me:{MARK}/{MARK}@{sweep.closed}", f"odd://me:{PASSWORD}@{sweep.closed}"):
            assert "cannot be read" in sweep.check({KEYS_URL: url}, http_proxy=proxy, no_proxy="", NO_PROXY="")
            assert "cannot be read" in sweep.check({KEYS_URL: url}, KAFKA_OPTS=f"-Dhttp.proxyHost={proxy} -Dhttp.nonProxyHosts=")
    sweep.assert_no_leaks()


@pytest.mark.parametrize("credentials", ["918273645", "https://918273645", MARK, f"{MARK}:918273645", f"User:{MARK}", "q:Zq",
                                         f"q:Zq,{MARK} 918273645"])
def test_nothing_before_the_at_sign_of_a_refused_address_is_quoted(sweep, credentials):
    bad, node = f"{credentials}@{sweep.closed}", sweep.node
    told = {}
    for address in bad, f"{credentials}@127.0.0.1":
        for key, value in {"controller.quorum.bootstrap.servers": address, "controller.quorum.voters": f"3000@{address}",
                           "listeners": f"CONTROLLER://{address}", "hayward.http.listener": address,
                           "advertised.listeners": f"OTHER://{sweep.closed},CONTROLLER://{address}",
                           "max.connections.per.ip.overrides": address}.items():
            told[key, address] = sweep.check({key: value})
        told["run", address] = sweep.run("run", "-c", node.config, "--override", f"controller.quorum.bootstrap.servers={sweep.closed},{address}")
        told["container", address] = sweep.run("container", "--standalone",
                                               **container_variables({**node.settings, "listeners": f"CONTROLLER://{address}"}))
        told["-I", address] = sweep.run("format", "-t", CLUSTER_ID, "-c", node.config, "-I", f"3000@{address}:{CLUSTER_ID}")
        told["--controller", address] = sweep.run("quorum", "status", "--json", "--timeout-ms", 60000, "--controller", address)
        told["--endpoint", address] = sweep.run("quorum", "add", "--id", 2, "--directory-id", "A" * 21 + "g", "--endpoint", address)
        told["--bootstrap-server", address] = sweep.run("replicas", "status", f"--bootstrap-server={address}")
        told["HAYWARD_CONTROLLER", address] = sweep.run("status", "--timeout-ms", 60000, HAYWARD_CONTROLLER=address)
        told["HAYWARD_BOOTSTRAP_SERVER", address] = sweep.run("replicas", "status", HAYWARD_BOOTSTRAP_SERVER=address)
        told["bootstrap.controllers", address] = sweep.run("status", "--timeout-ms", 60000, "--command-config",
                                                           sweep.file({"bootstrap.controllers": address}), HAYWARD_CONTROLLER="")
    told["--http-listener"] = sweep.run("backup", "--follow", "--timeout-ms", 1, "--http-listener", bad, "copy")
    told["URL"] = sweep.check({KEYS_URL: f"http://{bad.removeprefix('https://')}/"})
    assert {source: text for source, text in told.items() if re.search("918273645|Zq", text, re.I) or "[hidden]" not in text} == {}
    assert "3000@" in told["controller.quorum.voters", bad]


def test_mistyped_lines(sweep):
    assert "ssl.key.password" in PASSWORD_KEYS
    typed = [f"{prefix}{key}{rest}" for key in PASSWORD_KEYS for prefix in ("", PREFIX, "listener.name.other.")
             for rest in (f"s={PASSWORD}", PASSWORD, f"-{PASSWORD}", f".{PASSWORD}", f'"{MARK}={MARK}"')]
    strays = [PEM, JAAS.replace(" ", "\n"), f"{BASE64} {BASE64}", f"{MARK}B== -----END", f'{MARK} {MARK}";', f"{MARK}.x:{MARK}"]
    for end in ("\n", "\r\n", " \\ \n"):
        assert "did you mean ssl.key.password?" in sweep.check({}, more="\n".join(typed + strays).replace("\n", end))
    for start in ("plugin.key=" + PEM.replace("\n", " ") + " ", '"'):
        assert "without a known key" in sweep.check({}, more=f"{start}-----BEGIN KEY-----\n{BASE64} {BASE64}\n")
    sweep.check({}, more=f"ssl.keystore.location={sweep.store}\\\nssl.key.password={PASSWORD}")
    for arguments in ([f"ssl.key.password{sign}{PASSWORD}"] for sign in (":", " ", "")):
        assert "expected key=value" in sweep.check({}, "--override", *arguments)
    for rest in (PASSWORD, f"={PASSWORD}", f"{MARK}.x", f"{MARK}=", f"{MARK}=="):
        sweep.check({}, "--override", "ssl.key.password=", rest)
    sweep.assert_no_leaks()


def test_broken_logins(sweep):
    broken = [JAAS[:at] + JAAS[at + 1:] for at, sign in enumerate(JAAS) if sign in '"=; ']
    for jaas in (*broken, JAAS.replace('"', ""), f'"{JAAS}"', f"'{JAAS}' required;", f"{PLAIN} user_admin{PASSWORD};", PASSWORD):
        sweep.ask({"sasl.mechanism": "PLAIN", "sasl.jaas.config": jaas}, "status", "--timeout-ms", 1)
    jaas = sweep.client["sasl.jaas.config"].replace(";", f' ssl.truststore.location="{PEM}";'.replace("\n", " "))
    assert "Failed to load" in sweep.ask({TOKEN_URL: f"https://{sweep.closed}", "sasl.jaas.config": jaas}, "status")
    form = "SCRAM-SHA-256=[name=me,{}]"
    items = (f"password={MARK},{MARK}", f"password=a,{MARK}=b", f"password:{MARK}", f"salt=AAAA,saltedpassword={MARK}!", f"iterations={MARK}")
    for scram in (*map(form.format, items), f"SCRAM-SHA-1=[password={MARK}]", f"SCRAM-SHA-256[password={MARK}", PASSWORD):
        assert "--add-scram: expected" in sweep.run("format", "-t", CLUSTER_ID, "-c", sweep.node.config, "-s", "--add-scram", scram)
    sweep.assert_no_leaks()


def test_broken_jaas_files(sweep):
    path, whole = sweep.folder / "jaas.conf", f"KafkaServer {{ {JAAS} }};"
    plain = {"sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.controller.protocol": "PLAIN"}
    for text in (*(whole[:at] + whole[at + 1:] for at, sign in enumerate(whole) if sign in '"=; {}'), whole.replace('"', ""), *sweep.forms, PASSWORD):
        path.write_text(text)
        told = sweep.check(plain, KAFKA_OPTS=f"-Djava.security.auth.login.config={path}")
    assert path.name in told
    sweep.assert_no_leaks()


def test_the_options_of_a_kerberos_login(sweep):
    (sweep.folder / "krb5.conf").write_text("[libdefaults]\ndefault_realm = TEST\ndns_lookup_kdc = false\ndns_lookup_realm = false\n")
    kerberos = {"sasl.enabled.mechanisms": "GSSAPI", "sasl.mechanism.controller.protocol": "GSSAPI", "sasl.kerberos.service.name": "kafka"}
    usual = {"useKeyTab": "true", "storeKey": "true", "keyTab": "absent.keytab", "principal": "kafka/localhost@TEST"}
    for name in (*usual, "serviceName", "ticketCache", "password"):
        for form in [PEM.replace("\n", " ")] + [BASE64, PASSWORD] * (name == "password"):
            options = " ".join(f'{key}="{value}"' for key, value in {**usual, name: form}.items())
            told = sweep.check({**kerberos, f"{PREFIX}gssapi.sasl.jaas.config": f"com.sun.security.auth.module.Krb5LoginModule required {options};"},
                               KAFKA_OPTS=f"-Djava.security.krb5.conf={sweep.folder}/krb5.conf")
    assert "absent.keytab" in told
    sweep.assert_no_leaks()


def test_kafkas_scripts(sweep):
    for form in sweep.forms:
        wrong = sweep.file({**sweep.node.settings, "node.id": form, "ssl.keystore.location": form})
        for script, *arguments in (["kafka-server-start.sh", wrong], ["kafka-server-start.sh", sweep.node.config, "--override", f"node.id={form}"],
                                   ["kafka-server-start.sh", sweep.node.config, "--overide", f"ssl.key.password={PASSWORD}"],
                                   ["kafka-server-start.sh", form], ["kafka-storage.sh", "info", "-c", wrong],
                                   ["kafka-storage.sh", "format", "-t", CLUSTER_ID, "-c", sweep.node.config, "-s", "-S", form]):
            told = sweep.run(*arguments, program=HAYWARD.with_name(script))
            assert ("found --overide\n" if "--overide" in arguments else "[hidden]") in told, arguments
    sweep.assert_no_leaks()


def test_an_unknown_flag_with_one_dash_that_begins_like_a_known_one(sweep):
    assert "[hidden]" in sweep.run("format", "-c", sweep.node.config, "-token", MARK)
    sweep.assert_no_leaks()


def test_options_of_the_jvm(sweep):
    del sweep.node.settings["ssl.truststore.location"]
    trust = f"-Djavax.net.ssl.trustStore={sweep.store}"  # the public authorities would take long to load
    options = [f"-Djavax.net.ssl.{store}StorePassword{sign}{PASSWORD}" for store in ("key", "trust") for sign in ("=", ":", "", " ")]
    options += [f"-javaagent:agent.jar=password={PASSWORD}"]
    options += [f"-D{name}={form}" for name in ("java.security.properties", "java.security.auth.login.config") for form in sweep.forms[2:5]]
    for option in options:
        sweep.check({}, KAFKA_OPTS=f"{trust} {option}")
    sweep.assert_no_leaks()


def test_every_flag(sweep):
    variables = container_variables(sweep.node.settings)
    tried = set()
    for name, text in reference.help_texts():
        command = name.split()[1:]
        if "Subcommands:" in text:
            continue
        flags = re.findall(r"^  (?:-\w,)?(--[\w-]+)\S* (?!Excludes|Needs)[^ \n]", text, re.M)
        operands = ["1" for argument in re.search(r"Usage: .*\[OPTIONS\](.*)", text)[1].split() if "[" not in argument]
        usual = {"--config": sweep.node.config, "--timeout-ms": 1, **({"--cluster-id": CLUSTER_ID} if command == ["format"] else {})}
        switches = [flag for flag in ("--json", "--dry-run", "--skip-voters") if f"  {flag}  " in text]
        assert "found --pw\n" in sweep.run(*command, *operands, f"--pw={MARK}a", "--pasword", PASSWORD, *(
            f"{flag}={value}" for flag, value in usual.items() if flag in flags), **variables)
        for flag in flags:
            # The commands of one family share the code of their flags.
            if (command[0], flag) in tried:
                continue
            tried.add((command[0], flag))
            others = [f"{other}={value}" for other, value in usual.items() if other in flags and other != flag]
            for form in sweep.few if LONG else sweep.forms[2:3]:
                sweep.run(*command, *operands, *others, *switches, f"{flag}={form}", **variables)
        sweep.run(*command, *switches, *(["--timeout-ms=1"] if "--timeout-ms" in flags else []), sweep.forms[3], **variables)
    assert len(tried) > 100
    for form in sweep.forms:
        for variable in ("HAYWARD_CONTROLLER", "HAYWARD_COMMAND_CONFIG"):
            sweep.run("status", "--timeout-ms", 1, **{variable: form})
        sweep.run("replicas", "status", HAYWARD_BOOTSTRAP_SERVER=form)
    sweep.assert_no_leaks()


@pytest.mark.parametrize("log_format", ["text", "json"])
def test_a_running_controller(sweep, cluster, log_format):
    http = free_port()
    node = cluster.hayward(name="running", settings={
        **sweep.tls, "hayward.http.listener": f"127.0.0.1:{http}", "hayward.log.format": log_format, "plugin.password": PASSWORD,
        "delegation.token.secret.key": PASSWORD, TOKEN_URL: sweep.forms[2], f"{PREFIX}ssl.key.password{PASSWORD}": "",
        "hayward.http.topics": "all", "hayward.http.events": "all"})
    node.wait_for_log("active controller")
    tls = certificates.context(sweep.store)

    def alter(resource, key, value):
        config = admin.array(wire.text(key) + b"\0" + wire.text(value))
        request = wire.frame((44, 1), admin.array(bytes([resource]) + wire.text("3000") + config) + b"\0\0")
        return wire.ask(node.port, request, 60, tls=tls)[10:12] == b"\0\0"
    broker, logger = 4, 8
    assert alter(logger, "root", "TRACE")
    assert alter(broker, f"{PREFIX}ssl.keystore.location", PEM)
    node.wait_for_log("found a PEM text")
    for name in (row.name for row in SETTINGS if row.use == "security"):
        for form in sweep.few + [PASSWORD] * (name in PASSWORD_KEYS):
            alter(broker, f"listener.name.other.{name}", form)
    assert alter(broker, "listener.name.other.ssl.keystore.location", "/etc/kafka/secrets/node.jks")

    access = ("--controller", f"{node.bootstrap},{sweep.forms[3]}", "--command-config", node.config, "--timeout-ms", 60000)
    as_json = ["--json"] * (log_format == "json")
    for command in (["history", *access], ["inspect", "--records", node.data]):
        assert "/etc/kafka/secrets/node.jks" in sweep.run(*command, *as_json)
    for command in (["status"], ["quorum", "status"], ["explain", "orders"], ["backup", "copy"], ["history", "--undo", "--since-offset", 20]):
        sweep.run(*command, *access, *as_json)
    sweep.run("check", "-c", node.config, *as_json)
    sweep.run("load", *access, "--brokers", 1, "--phases", "register", "--json", "load.json", "--report", "load.html")
    for report in ("load.json", "load.html"):
        sweep.search(report, (sweep.folder / report).read_text())
    wait_until("the page shows the changes", lambda: "was set to [hidden]" in scrape.get(http, "/status.json", 60)[1])
    for route in interface.routes():
        sweep.search(route, scrape.get(http, route.replace("NAME", "orders"), 60)[1])
    node.stop()
    sweep.search("the log", node.log())
    sweep.assert_no_leaks()


def test_harmless_values_are_shown(sweep):
    """The passwords here are common words, which must not vanish from the messages."""
    for key, value in (("ssl.keystore.location", "/etc/kafka/secrets/Node@Site1"), ("ssl.keystore.location", "kafka.keystore.jks"),
                       ("ssl.truststore.type", "pkcs-12"), ("ssl.protocol", "TLSv1.4"), ("sasl.enabled.mechanisms", "scram-sha256"),
                       ("controller.quorum.voters", f"1@{sweep.closed},2@{sweep.closed}"), (KEYS_URL, "file:/run/kafka@1/keys.json"),
                       ("ssl.keystore.location", "keystore"), ("ssl.keystore.location", "node.bcfks"), ("ssl.client.auth", "optional"),
                       ("num.partitions", "several"),
                       ("ssl.trustmanager.algorithm", "Spiffe"), ("ssl.protocol", "Tongsuo"), ("ssl.keystore.location", "NodeKeys")):
        told = sweep.check({key: value, TOKEN_URL: f"http://me:kafka@{sweep.closed}"}, "--override", "delegation.token.secret.key=kafka")
        assert value in told and "[hidden]" not in told
    assert "in capitals, such as PLAIN, found plain" in sweep.ask({"sasl.mechanism": "plain"}, "status")
    for key in ("KAFKA_NODE_ID", "listners", "plugin.s3.secret.access.key", "Node.Id", "log4j.rootLogger", "maxConnections", "Plugin.apiKey"):
        assert f"unknown key {key} " in sweep.check({key: PASSWORD})
    assert "rsm.config.s3.url" in sweep.check({"rsm.config.s3.url": ""})
    assert 'found "node.id:3"' in sweep.check({}, "--override", "node.id:3")
    sweep.assert_no_leaks()


def test_a_common_word_in_a_secret_does_not_change_the_lines_that_scripts_wait_for(cluster):
    node = cluster.hayward(settings={"broker.rack": "password=kafka,controller"})
    node.wait_for_log("Kafka Server started")
    node.wait_for_log("active controller")
