"""The movable archive works in a root that has nothing else. On request, the same tests run on Debian 13, and with the Debian package
on fresh installations of Debian 12 and 13."""
import gzip
import json
import pathlib
import re
import shutil
import sys

import pytest

from tests.harness import certificates, links, name_server
from tests.harness.combined import CombinedNode
from tests.harness.identity_provider import IdentityProvider, SigningKey
from tests.harness.kerberos import Realm
from tests.harness.other_systems import copy_of_debian, on_request, run
from tests.harness.processes import CLUSTER_ID, HAYWARD, ROOT, Process
from tests.harness.settings import sasl
from tests.harness.web_server import WebServer
from tools import reference

PLACE = "any folder:1"


@pytest.fixture(scope="module")
def unpacked(tmp_path_factory):
    folder = tmp_path_factory.mktemp("archive")
    run(sys.executable, ROOT / "packaging/build_archive.py", "--program", HAYWARD, "--output", folder)
    run("sh", "-ec", "sha256sum -c hayward-*.sha256; tar -xf hayward-*.tar.gz", cwd=folder)
    return next(path for path in folder.iterdir() if path.is_dir())


@pytest.fixture(scope="module", params=["empty", *(
    pytest.param(name, marks=[on_request, pytest.mark.may_skip("only with HAYWARD_OTHER_SYSTEMS=1")])
    for name in ("debian-13-archive", "debian-13-package", "debian-12-package"))])
def root(request, unpacked, tmp_path_factory):
    root = tmp_path_factory.mktemp("root")
    if request.param != "empty":
        copy_of_debian(int(request.param.split("-")[1]), root)
        run("chroot", root, "sh", "-ec", "apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "
                                         "libnss-myhostname libnss-mymachines")
    if request.param.endswith("package"):
        run("cpack", "--config", HAYWARD.parent / "CPackConfig.cmake", "-B", root / "package")
        run("chroot", root, "sh", "-ec", "apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install -y /package/hayward_*.deb")
        assert re.search(r"libssl.so.3 => \S*-linux-gnu/", run("chroot", root, "ldd", "/usr/bin/hayward"))
    else:
        shutil.copytree(unpacked, root / PLACE, symlinks=True)
        (root / "usr/bin").mkdir(parents=True, exist_ok=True)
        (root / "usr/bin/hayward").symlink_to(f"/{PLACE}/bin/hayward")
    yield root
    shutil.rmtree(root)


class Host:
    """Runs Hayward in a root, which also sees the folder of the test."""

    def __init__(self, root, cluster):
        self.root, self.cluster, self.network, self.variables = root, cluster, [], []
        pathlib.Path(f"{root}{cluster.folder}").mkdir(parents=True)
        self.write("etc/hosts", "127.0.0.1 localhost\n")
        self.write("etc/resolv.conf", "nameserver 127.0.0.1\n")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def hayward(self, *arguments):
        return [*self.network, "unshare", "-rm", "sh", "-ec", 'mount --bind "$1" "$0$1"; shift; exec "$@"', self.root, self.cluster.folder,
                "env", "-i", *self.variables, "/usr/sbin/chroot", self.root, "/usr/bin/hayward", *arguments]

    def controller(self, **options):
        node = self.cluster.hayward(start=False, format=False, **options)
        run(*self.hayward("format", "-t", CLUSTER_ID, "-c", node.config, "--standalone"))
        node.command = lambda: self.hayward("run", "-c", node.config)
        node.start().wait_for_log("active controller")
        return node

    def log_in(self, node):
        assert CLUSTER_ID in run(*self.hayward("status", "--controller", node.bootstrap, "--command-config", node.config, "--timeout-ms", 60000))


@pytest.fixture
def host(root, cluster):
    return Host(root, cluster)


def test_a_real_broker_is_served_with_tls_from_an_old_key_store(host, cluster, jvm, tmp_path):
    authority = certificates.Authority(tmp_path / "keys")
    pem, old = authority.sign("node"), tmp_path / "old.p12"
    authority.openssl("pkcs12", "-export", "-legacy", "-in", pem, "-out", old, "-passout", "pass:secret")
    node = host.controller(settings={**certificates.node(old, authority.trust), "ssl.keystore.type": "PKCS12", "ssl.keystore.password": "secret"})
    cluster.broker(node, settings=certificates.node(pem, authority.trust)).create_topic(jvm, "orders")
    assert pathlib.Path(f"/proc/{node.process.pid}/comm").read_text() == "hayward\n"
    assert node.stop() == 0


def test_names_come_from_dns(host, cluster):
    server = Process("dns", cluster.folder)
    server.command = lambda: ["unshare", "-rn", sys.executable, name_server.__file__]
    cluster.started.append(server.start())
    server.wait_for_log("listening")
    host.network = ["nsenter", "-t", str(server.process.pid), "-U", "-n", "--preserve-credentials"]
    host.log_in(host.controller(host="controller.test"))


def install_name_modules(host):
    """The modules of a newer system need a newer C library. In a root without packages, a missing library has the same effect."""
    if (host.root / "etc/debian_version").exists():
        return  # it has the real ones
    (host.root / "usr/lib").mkdir(exist_ok=True)
    newer = host.cluster.folder / "libnewer.so.1"
    run("gcc", "-shared", "-xc", "/dev/null", "-Wl,-soname,libnewer.so.1", "-o", newer)
    for name in ("myhostname", "mymachines"):
        run("gcc", "-shared", "-Wl,--no-as-needed", newer, "-o", host.root / f"usr/lib/libnss_{name}.so.2")


@pytest.mark.parametrize("address", ["127.0.0.2", "10.1.2.3"], ids=["without-network", "with-network"])
def test_the_own_name_is_found_if_only_myhostname_knows_it(host, cluster, address):
    install_name_modules(host)
    machine = Process("machine", cluster.folder)
    network = "ip link add eth0 type veth peer eth1; ip address add 10.1.2.3/24 dev eth0; ip link set eth0 up;" if address == "10.1.2.3" else ""
    machine.command = lambda: ["unshare", "-rnu", "sh", "-ec", f"hostname kafka-1; ip link set lo up; {network} echo ready; exec sleep 600"]
    cluster.started.append(machine.start())
    machine.wait_for_log("ready")
    host.network = ["nsenter", "-t", str(machine.process.pid), "-U", "-n", "-u", "--preserve-credentials"]
    host.write("etc/nsswitch.conf", "hosts: files mymachines uninstalled myhostname [!UNAVAIL=return] dns\n")
    try:
        node = host.controller(host="kafka-1")
        host.log_in(node)
        assert f"{address}:{node.port} " in run(*host.network, "ss", "-Hltn")
        assert "cannot resolve" not in run(*host.hayward("check", "-c", node.config))
        assert "invalid addresses" not in run(*host.hayward("check", "-c", node.config, "--override", "max.connections.per.ip.overrides=kafka-1:50"))
        if not (host.root / "package").exists():  # the package uses the system's own C library
            with pytest.raises(AssertionError, match=r"cannot resolve kafka-2: .*nsswitch.conf: mymachines \([^\n]*add it to /etc/hosts") as refusal:
                run(*host.hayward("check", "-c", node.config, "--override", "hayward.http.listener=kafka-2:9404"))
            assert "uninstalled" not in str(refusal.value)
    finally:
        (host.root / "etc/nsswitch.conf").unlink()


def test_oauth_trusts_the_authorities_of_the_host(host, tmp_path):
    authority = certificates.Authority(tmp_path / "keys")
    provider = IdentityProvider([SigningKey("ES256", "1")], {"kafka": "secret"}, {"aud": "kafka"})
    classes, prefix = "org.apache.kafka.common.security.oauthbearer.OAuthBearer", "listener.name.controller.oauthbearer.sasl"
    bundle = "etc/ssl/certs/ca-certificates.crt" if (host.root / "etc/debian_version").exists() else "etc/pki/tls/certs/ca-bundle.crt"
    host.write(bundle, authority.trust.read_text())
    try:
        with WebServer(lambda _: (200, {"keys": [provider.keys[0].public()]}), authority.sign("provider")) as keys:
            node = host.controller(settings={
                **sasl("OAUTHBEARER", f'{classes}LoginModule required clientId="kafka" clientSecret="secret";'),
                f"{prefix}.login.callback.handler.class": f"{classes}LoginCallbackHandler",
                f"{prefix}.server.callback.handler.class": f"{classes}ValidatorCallbackHandler",
                "sasl.oauthbearer.jwks.endpoint.url": keys.url, "sasl.oauthbearer.token.endpoint.url": provider.token_url,
                "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.allow.unverified.issuer": "true"})
            host.log_in(node)
            host.write(bundle, certificates.Authority(tmp_path / "other").trust.read_text())
            with pytest.raises(AssertionError, match="problem +listeners .*certificate"):
                run(*host.hayward("check", "-c", node.config))
    finally:
        provider.stop()


def test_kerberos(host, cluster, tmp_path):
    realm = Realm(tmp_path / "kdc")
    jaas = ("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
            f'keyTab="{realm.key_tab("kafka/localhost")}" principal="kafka/localhost@LAB";')
    realm.run("kadmin.local", "-r", "LAB", "modprinc", "+requires_preauth", "kafka/localhost")
    cluster.started.append(realm.start())
    realm.wait_for_log("starting")
    host.variables = [f"{name}={value}" for name, value in realm.environment.items()]
    host.log_in(host.controller(host="localhost", settings={**sasl("GSSAPI", jaas), "sasl.kerberos.service.name": "kafka"}))


def test_kafkas_names_start_and_stop_a_controller(unpacked, cluster):
    """In its own namespace of processes, the stop command sees no controller of another test."""
    assert [path.name for path in (unpacked / "bin").iterdir()] == ["hayward"], "other names could hide Kafka's scripts"
    node = cluster.hayward(start=False)
    run("unshare", "-rpf", "--mount-proc", "--kill-child", "sh", "-ec", """
        launcher/bin/kafka-server-start.sh -daemon "$0"
        until grep -q "active controller" logs/kafkaServer.out; do sleep 0.1; done
        launcher/bin/kafka-server-stop.sh --node-id=3000
        until grep -q " stopped$" logs/kafkaServer.out; do sleep 0.1; done""", node.config, cwd=unpacked, timeout=120)


def test_a_combined_node_starts_from_the_archive(unpacked, cluster, jvm):
    node = CombinedNode(cluster.folder / "node").format(jvm)
    node.archive = unpacked
    cluster.started.append(node)
    # Like the host's tcmalloc, this library needs one that the archive's loader cannot give it.
    needed, preloaded = cluster.folder / "libneeded.so", cluster.folder / "libpreloaded.so"
    run("gcc", "-shared", "-xc", "/dev/null", "-o", needed)
    run("gcc", "-shared", "-xc", "/dev/null", "-Wl,--no-as-needed", f"-L{cluster.folder}", "-lneeded", "-o", preloaded)
    start = node.command()
    node.command = lambda: ["env", f"LD_LIBRARY_PATH={cluster.folder}", f"LD_PRELOAD={preloaded}", *start]
    log = node.run()
    assert node.child(), log
    node.create_topic(jvm, "orders")
    assert f"{unpacked}/lib/libc.so" in pathlib.Path(f"/proc/{node.child()}/maps").read_text()
    assert f"{unpacked}/lib/" not in pathlib.Path(f"/proc/{node.process.pid}/maps").read_text(), "Java keeps the host's libraries"
    assert str(preloaded) in pathlib.Path(f"/proc/{node.process.pid}/maps").read_text()


def test_the_libraries_have_versions_and_licenses(unpacked):
    folder = unpacked / "share/doc/hayward/licenses"
    versions = dict(re.findall(r"^(\S+) +(\d\S+) +\S+=", (folder / "VERSIONS").read_text(), re.M))
    assert {"libc6", "libssl3", "libcurl4", "libkrb5-3", "libcli11-dev"} <= set(versions)
    assert set(versions) == {path.stem for path in folder.glob("*.copyright")}
    assert (folder / "common-licenses/LGPL-2.1").exists()


def test_the_bill_of_materials_names_a_cxx_library_that_is_compiled_in(unpacked):
    components = json.loads((unpacked / "share/doc/hayward/sbom.cdx.json").read_text())["components"]
    is_loaded = "[libstdc++.so" in run("readelf", "--dynamic", unpacked / "libexec/hayward")
    expected = [] if is_loaded else [run("c++", "-dumpfullversion").strip()]
    assert [each["version"] for each in components if each["name"] == "libstdc++"] == expected


def test_the_links_of_the_installed_manual_work(unpacked):
    assert links.faults_of_installed_manual(unpacked / "share/doc/hayward") == []


def complete(unpacked, shell, *arguments):
    if shell == "bash":
        return run("bash", "-c", '. "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _hayward; echo "${COMPREPLY[@]}"',
                   unpacked / "share/bash-completion/completions/hayward", *arguments).split()
    return run("zsh", "-fc", 'fpath=($0); words=("$@"); CURRENT=$#; compadd() { print "$@" }; _files() { : }; autoload _hayward; _hayward',
               unpacked / "share/zsh/vendor-completions", *arguments).split()


@pytest.mark.parametrize("shell", ["bash", "zsh"])
def test_every_command_and_flag_is_completed(unpacked, shell):
    for command, text in reference.help_texts():
        arguments = command.split()
        assert len(arguments) == 1 or arguments[-1] in complete(unpacked, shell, *arguments[:-1], arguments[-1][:2])
        flags = ",".join(re.findall(r"^  (-[\w,-]+)", text.partition("Options:\n")[2].partition("\n\n")[0], re.M)).split(",")
        assert set(flags) <= set(complete(unpacked, shell, *arguments, "-")), command
    assert complete(unpacked, shell, "hayward", "run", "-c", "") == [], "the shell offers files"


def test_the_man_page_has_every_word_of_the_help(unpacked):
    source = gzip.decompress((unpacked / "share/man/man1/hayward.1.gz").read_bytes()).decode()
    page = run("sh", "-c", "groff -man -Tascii -ww -rLL=2000n -P-cbu 2>&1", input=source)
    assert "troff:" not in page
    for command, text in reference.help_texts():
        assert set(text.split()) - set(page.split()) <= {"Usage:", "Options:", "Positionals:", "Subcommands:"}, command
