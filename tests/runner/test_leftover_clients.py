"""A client that one of Kafka's tools has left behind does not outlive its test file."""
from tests.harness.jvm import end_leftover_clients
from tests.harness.processes import free_port, wait_until


def test_only_a_jvm_with_a_leftover_client_is_replaced(jvm):
    jvm.tool("storage", "random-uuid")
    first = jvm.process
    end_leftover_clients()
    assert first.poll() is None
    jvm.tool("console-producer", "--bootstrap-server", f"127.0.0.1:{free_port()}", "--topic", "orders", stdin="")
    wait_until("the producer's thread has run, and named itself", jvm.has_leftover_clients)
    end_leftover_clients()
    assert first.poll() is not None
    assert jvm.tool("storage", "random-uuid").out and not jvm.has_leftover_clients()
