"""Hayward recognizes a Java controller as a voter, which no limit for connections may keep out."""
from tests.harness import quorum, scrape
from tests.harness.processes import free_port, wait_until


def test_a_java_voter_gets_in_although_no_client_may_connect(cluster, jvm):
    http = free_port()

    def make(kind, folder, settings, **options):
        own = {"max.connections": 0, "hayward.http.listener": f"127.0.0.1:{http}"} if kind == "hayward" else {}
        return quorum.make(kind, folder, settings={**settings, **own}, **options)
    pair = quorum.Quorum(cluster, jvm, ["hayward", "java"], make=make)

    def commits_with_requests_of_java():
        page = scrape.metrics(http)
        answered = sum(page.get(f'hayward_request_seconds_count{{request="{name}"}}', 0) for name in ("Vote", "Fetch", "BeginQuorumEpoch"))
        return answered > 0 and page.get("kafka_server_raft_metrics_high_watermark", 0) > 0
    wait_until(lambda: f"the two voters commit: {pair.logs()}", commits_with_requests_of_java, 120, 0.2)
