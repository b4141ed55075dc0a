"""An operator goes from the status page to `hayward history`."""
import shutil
import time

import pytest

from tests.harness.browser import Browser
from tests.harness.processes import free_port
from tests.harness.single_voter import create, single_voter, succeed

pytestmark = pytest.mark.skipif(shutil.which("chromium") is None, reason="LEFT OUT: chromium is not installed")


@pytest.mark.parametrize("days_later", [0, 1])
def test_a_time_from_the_page_finds_its_change_in_the_history(cluster, tmp_path, days_later):
    """The page shows the date only on a later day. In the chosen zone it is about noon, so no day ends during the test."""
    http, hours_west = free_port(), time.gmtime().tm_hour - 12 or 1
    node = single_voter(cluster, {"hayward.http.listener": f"127.0.0.1:{http}"})
    create(node, "orders")
    with Browser(tmp_path / "browser") as browser:
        browser.call("Emulation.setTimezoneOverride", timezoneId=f"Etc/GMT{hours_west:+}")
        browser.call("Page.enable")
        browser.call("Page.addScriptToEvaluateOnNewDocument", source=f"Date.now = () => +new Date() + {days_later} * 864e5")
        browser.open(f"http://127.0.0.1:{http}/#/events")
        browser.wait_for("main", "orders")
        copied = browser.value("[...document.querySelectorAll('.events div')].find(line => line.innerText.includes('orders')).firstChild.innerText")
    assert copied.count("-") == 2 * days_later
    told = succeed("history", "--since", copied, "--until", copied, "--topic", "orders", "--from", node.data, env={"TZ": f"HERE{hours_west:+}"})
    assert len(told["changes"]) == 1
