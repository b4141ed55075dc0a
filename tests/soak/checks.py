"""What must be true after each mishap of a soak."""
import json
import re

from tests.harness import children, scrape
from tests.harness.processes import wait_until
from tests.soak.deployment import PATIENCE_S, Deployment

ALARM_METRICS = ("hayward_brokers_ahead", "hayward_history_conflict", "hayward_mistaken_fences_total")
# An alarm can end before the next check, but its line stays in the log.
ALARM_LINES = re.compile(r"^.*(?:lost metadata|broker ahead|two histories|ignoring controller).*$", re.M | re.I)


def check_all(site: Deployment) -> None:
    check_processes(site)
    present, deleted = site.clients.acknowledged()
    site.clients.wait_for_progress(PATIENCE_S)
    end = site.high_watermark()
    for voter in site.voters:
        site.wait_until_applied(voter, end)
        check_topics(site, voter, present, deleted)
    site.wait_for_backup(end)
    wait_for_brokers(site, end)
    wait_for_green_status(site)
    check_alarms(site)
    check_processes(site)


def check_processes(site: Deployment) -> None:
    ends = children.take_unasked_ends()
    assert not ends, ends


def topics_of(page: int) -> set[str]:
    names: list[str] = []
    while True:
        status, text = scrape.get(page, f"/topics.json?after={names[-1]}" if names else "/topics.json")
        assert status == 200, text
        if not (more := [topic["name"] for topic in json.loads(text)["topics"]]):
            return set(names)
        names += more


def check_topics(site: Deployment, voter: int, present: set[str], deleted: set[str]) -> None:
    """The clients go on meanwhile, so a topic may be missing if they have begun to delete it."""
    found = topics_of(site.pages[voter])
    lost = (present & site.clients.acknowledged()[0]) - found
    assert not lost, f"voter {voter} lacks {len(lost)} acknowledged topics: {sorted(lost)[:5]}"
    returned = deleted & found
    assert not returned, f"voter {voter} has {len(returned)} topics whose deletion was acknowledged: {sorted(returned)[:5]}"


def wait_for_brokers(site: Deployment, end: int) -> None:
    brokers = site.brokers
    wait_until(lambda: f"the brokers reach {end}: {brokers.logs}", lambda: brokers.problems or min(brokers.logs.values())[0] >= end, PATIENCE_S, 0.1)
    assert not brokers.problems, brokers.problems


def wait_for_green_status(site: Deployment) -> None:
    """On a busy machine, a voter can be behind for a moment."""
    answers = []

    def is_green() -> bool:
        answers.append(site.quorum_command("status"))
        return answers[-1].returncode == 0
    wait_until(lambda: f"`quorum status` exits with 0: {answers[-1].stdout}{answers[-1].stderr}", is_green, PATIENCE_S, 0.5)


def check_alarms(site: Deployment) -> None:
    for voter, page in site.pages.items():
        metrics = scrape.metrics(page)
        raised = [name for name in ALARM_METRICS if metrics[name]]
        assert not raised, f"voter {voter} raises {raised}"
    for name, process in site.processes().items():
        lines = ALARM_LINES.findall(site.new_log_lines(process))
        assert not lines, f"{name} has logged an alarm: {lines[0]}"
