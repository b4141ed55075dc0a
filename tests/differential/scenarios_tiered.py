"""The rules for topics with tiered storage, which apply only if the cluster has it (see scenarios.py)."""
from .side import create, running, topic

TIERED = {"remote.log.storage.system.enable": "true", "remote.log.storage.manager.class.name": "example.Storage",
          "remote.log.metadata.manager.class.name": "example.Metadata"}


def tiered_topics(side):
    running(side, 1)
    rows = [{"cleanup.policy": "compact"}]
    for unit in ("ms", "bytes"):
        total, local, lag = f"retention.{unit}", f"local.retention.{unit}", f"remote.copy.lag.{unit}"
        rows += [{total: 100, local: own} for own in (-2, -1, 100, 101)]
        rows += [{total: 100, local: own, lag: late} for own in (-2, 50) for late in (-1, 0, 50, 51, 100, 101)]
        rows += [{total: -1, lag: 500}, *({total: 100, local: own, "remote.log.copy.disable": "true"} for own in (-2, 50, 100))]
    for number, row in enumerate(rows):
        configs = [(key, str(value)) for key, value in {"remote.storage.enable": "true", **row}.items()]
        create(side, topic(f"t{number}", {0: [1]}, configs=configs))
