"""The mishaps of a soak. Each leaves all processes running.

An operator's command must work at once. It is repeated only if the machine has stalled."""
import subprocess
import time

from tests.harness import certificates, recovery_guide, single_voter, wire
from tests.harness.processes import wait_until
from tests.harness.stalls import repeat_after_stall
from tests.soak import checks
from tests.soak.deployment import PATIENCE_S, Deployment
from tests.soak.plan import Mishap


def assert_success(done: subprocess.CompletedProcess[str]) -> None:
    assert done.returncode == 0, f"{' '.join(done.args[1:])} exits with {done.returncode}: {done.stdout}{done.stderr}"


def make_leader(site: Deployment, voter: int) -> None:
    def move() -> None:
        checks.wait_for_green_status(site)
        if site.quorum.leader(PATIENCE_S).node_id != voter:
            assert_success(site.quorum_command("transfer", voter))
    repeat_after_stall(move, site.voters.values())


def do_without_voter(site: Deployment, mishap: Mishap) -> None:
    """Two voters must be enough for the clients."""
    time.sleep(mishap.outage_s)
    site.clients.wait_for_progress(PATIENCE_S)


def kill(site: Deployment, mishap: Mishap) -> None:
    recovery_guide.kill(site.voters[mishap.voter])
    do_without_voter(site, mishap)
    site.quorum.start(mishap.voter)


def terminate(site: Deployment, mishap: Mishap) -> None:
    assert site.voters[mishap.voter].stop(PATIENCE_S) == 0
    do_without_voter(site, mishap)
    site.quorum.start(mishap.voter)


def freeze(site: Deployment, mishap: Mishap) -> None:
    site.voters[mishap.voter].pause()
    time.sleep(mishap.outage_s)
    site.voters[mishap.voter].resume()


def transfer(site: Deployment, mishap: Mishap) -> None:
    """Passes the leadership to the voter, or away from it if it leads."""
    leader = site.quorum.leader(PATIENCE_S).node_id
    make_leader(site, mishap.voter if mishap.voter != leader else min(set(site.voters) - {leader}))


def replace(site: Deployment, mishap: Mishap) -> None:
    """The voter loses its disk, and gets a new one by the steps of docs/operating/recovery.md."""
    voter, process = mishap.voter, site.voters[mishap.voter]
    recovery_guide.lose(process)
    do_without_voter(site, mishap)
    if site.quorum.dynamic:
        site.quorum.change_voter(voter, lambda: assert_success(site.quorum_command("remove", voter)))
        join(site, voter)
    else:
        refill = ("quorum", "refill", "-c", process.config, "--timeout-ms", PATIENCE_S * 1000)
        repeat_after_stall(lambda: assert_success(recovery_guide.hayward(*refill)), site.voters.values())
        site.quorum.start(voter)


def join(site: Deployment, voter: int) -> None:
    """Makes a node with an empty disk a voter of a dynamic quorum."""
    process = site.voters[voter]
    site.quorum.format(process, "--no-initial-controllers")
    site.quorum.start(voter)
    site.wait_until_applied(voter, site.high_watermark())
    site.quorum.change_voter(voter, lambda: assert_success(site.quorum_command("add", "--config", process.config)))


def outrun_backup(site: Deployment, mishap: Mishap) -> None:
    """The leader no longer has the records that the backup needs next. Retention would take a minute to cause this, but the log of
    a replaced voter begins with the newest snapshot."""
    site.backup.pause()
    site.backup.wait_paused()
    site.clients.wait_for_progress(PATIENCE_S)  # the answer to the backup's last fetch has then been sent
    end = site.high_watermark()

    def has_later_snapshot(voter: int) -> bool:
        return any(single_voter.end_of(snapshot) > end for snapshot in single_voter.snapshots(site.voters[voter]))
    wait_until(f"all voters have a snapshot beyond {end}", lambda: all(map(has_later_snapshot, site.voters)), PATIENCE_S, 0.2)
    replace(site, mishap)
    make_leader(site, mishap.voter)
    site.backup.resume()


def kill_backup(site: Deployment, mishap: Mishap) -> None:
    site.backup.kill()
    time.sleep(mishap.outage_s)
    site.backup.start()


def renew(site: Deployment, mishap: Mishap) -> None:
    """Renews all certificates, and revokes the old ones. Open connections stay open, so a new leader must then force new ones."""
    credentials = site.credentials
    revoked = certificates.context(credentials.store("backup"))
    credentials.renew()
    for voter, process in site.voters.items():
        new = credentials.current[str(voter)].serial
        wait_until(f"voter {voter} shows its new certificate",
                   lambda: int(certificates.served(process.port, credentials.store("operator")), 16) == new, PATIENCE_S, 0.5)
    credentials.revoke_outdated()
    for voter, process in site.voters.items():
        def refuses_only_revoked() -> bool:
            answers = [wire.ask(process.port, wire.describe_quorum(), PATIENCE_S, tls=tls) for tls in (revoked, credentials.client)]
            return answers[0] is None and answers[1] is not None
        wait_until(f"voter {voter} refuses a revoked certificate", refuses_only_revoked, PATIENCE_S, 0.5)
    transfer(site, mishap)


def recover_from_backup(site: Deployment, first: int) -> None:
    """All voters lose their disks when the backup is current. The voter `first` is recovered, and the others start empty."""
    site.clients.stop()
    with site.brokers.fetching:  # a broker that had more than the backup would rightly raise an alarm
        site.wait_for_backup(site.high_watermark())
        recovery_guide.lose(*site.voters.values())
    assert_success(recovery_guide.hayward("recover", "-c", site.voters[first].config, "--from", site.backup.data, "--without-brokers", "all",
                                          "--yes", *(["--standalone"] if site.quorum.dynamic else [])))
    site.quorum.start(first)
    for voter in sorted(set(site.voters) - {first}):
        if site.quorum.dynamic:
            join(site, voter)
        else:
            site.quorum.format(site.voters[voter])
            site.quorum.start(voter)
    site.clients.start()


def cause(site: Deployment, mishap: Mishap) -> None:
    if mishap.leads:
        make_leader(site, mishap.voter)
    causes = (kill, terminate, freeze, transfer, replace, outrun_backup, kill_backup, renew)
    {each.__name__: each for each in causes}[mishap.kind](site, mishap)
