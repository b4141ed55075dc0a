"""tools/run.sh starts a controller with its status page, and without it if the page's port is taken."""
import socket
import urllib.request

import pytest

from tests.harness.processes import HAYWARD, ROOT, Process, free_port


class RunScript(Process):
    def __init__(self, folder):
        super().__init__("run", folder)
        self.port, self.page_port, self.arguments = free_port(), free_port(), []

    def command(self):
        return ["env", f"HAYWARD_BUILD={HAYWARD.parent}", f"HAYWARD_DATA={self.folder}/data", f"HAYWARD_PORT={self.port}",
                f"HAYWARD_HTTP_PORT={self.page_port}", ROOT / "tools/run.sh", *self.arguments]


@pytest.fixture
def script(tmp_path):
    script = RunScript(tmp_path)
    yield script
    script.kill()


def title_of_page(script, port):
    script.wait_for_log(f"status page and metrics on http://127.0.0.1:{port}")
    return urllib.request.urlopen(f"http://127.0.0.1:{port}", timeout=60).read().decode().partition("<title>")[2].partition("<")[0]


def test_the_page_is_served_on_loopback(script):
    script.start()
    assert "Hayward" in title_of_page(script, script.page_port)
    assert f"Status page: http://127.0.0.1:{script.page_port}\n" in script.log()


def test_the_controller_starts_although_the_port_of_the_page_is_taken(script):
    with socket.create_server(("127.0.0.1", script.page_port)):
        script.start().wait_for_log("ready on")
        assert f"port {script.page_port} is in use" in script.log()
        assert script.stop() == 0


def test_a_listener_that_the_user_has_chosen_stays(script):
    chosen = free_port()
    script.arguments = ["--override", f"hayward.http.listener=127.0.0.1:{chosen}"]
    script.start()
    assert "Hayward" in title_of_page(script, chosen)
    assert script.stop() == 0
    with open(script.folder / "data/server.properties", "a") as config:
        config.write(f"hayward.http.listener=127.0.0.1:{chosen}\n")
    script.arguments = []
    script.log_path.unlink()
    script.start()
    assert "Hayward" in title_of_page(script, chosen)
