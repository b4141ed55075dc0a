"""The sizes of the parts of this benchmark."""
import dataclasses


@dataclasses.dataclass
class Sizes:
    brokers: int = 1000
    rates: tuple[int, ...] = (5000, 15_000, 30_000, 50_000, 75_000, 100_000, 150_000, 250_000, 400_000, 650_000, 1_000_000)
    seconds: float = 30  # for each rate
    busy_rate: int = 30_000  # while the controller works
    snapshot_partitions: int = 1_000_000
    fenced_replicas: int = 50_000
    connecting_brokers: int = 300
    resident_topics: int = 15_000
    one_client_topics: int = 1000
    many_clients_topics: int = 4000
    altered_partitions: int = 1000


TINY = Sizes(10, (400, 500), 0.6, 400, 200, 200, 10, 50, 20, 50, 10)
