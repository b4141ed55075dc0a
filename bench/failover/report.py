"""The table of this benchmark."""
import functools

from bench.common import tables

FAULTS = {"kill": "killed", "stop": "stopped with SIGTERM", "freeze": "frozen", "unplug": "cut off from the network"}
ROWS = [row for name, title in FAULTS.items()
        for row in ((f"**The leader is {title}:** the next commit (s)", name, "commit_s"), ("the broker fetches again (s)", name, "fetch_s"))]
TABLES = {"leader": functools.partial(tables.side_by_side, rows=[*ROWS, ("**Fences of the broker** in the whole run", "all", "fences")])}
