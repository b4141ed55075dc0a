"""A broker does not have the permission CLUSTER_ACTION. With Java's controller, the process of the broker ends. With
Hayward, the broker sends its requests again until an operator gives it the permission."""
import pytest

from tests.harness import certificates, security
from tests.harness.processes import wait_until

REFUSED = "UNKNOWN_SERVER_ERROR in FETCH response"


@pytest.mark.parametrize("kind, survives", [pytest.param("java", False, marks=pytest.mark.slow), ("hayward", True)])
def test_a_broker_without_permission_exits_with_java_and_retries_with_hayward(cluster, host, tmp_path, kind, survives):
    authority = certificates.Authority(tmp_path / "certificates")
    node, stranger = authority.sign("node"), authority.sign("stranger")
    rules = {"authorizer.class.name": security.SETTINGS["authorizer.class.name"], "super.users": "User:CN=node,O=lab"}
    settings = certificates.node(node, authority.trust, **rules)
    controller = host.controller(cluster, settings=settings) if kind == "java" else cluster.hayward(settings=settings)
    broker = cluster.broker(controller, start=False, settings=certificates.node(stranger, authority.trust)).start()
    wait_until(lambda: f"the broker is refused: {broker.log()[-1500:]}", lambda: not broker.alive() or broker.log().count(REFUSED) > 2, 180, 0.2)
    assert broker.alive() == survives
