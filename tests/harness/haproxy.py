"""A real HAProxy on one of the machines of islands.py."""
import pathlib
import subprocess
import time
from collections.abc import Mapping
from typing import Any

from tests.harness import processes
from tests.harness.islands import Islands

GROUP = 4242  # the kernel knows the proxy's own connections by this group id, and does not redirect them
DOWN_S = 1
# Kafka's connections never end by themselves, so after a reload the old process must close them. The other timeouts are Debian's.
HEAD = f"""global
  gid {GROUP}
  maxconn 200
  hard-stop-after 1s
defaults
  mode tcp
  timeout connect 5s
  timeout client 50s
  timeout server 50s
"""


class Proxy(processes.Process):
    """Runs on the machine of `node`. `routes` has a target for each port on which it listens."""

    is_hayward = False
    process: Any

    def __init__(self, folder: pathlib.Path, islands: Islands, node: int, routes: Mapping[int, str]) -> None:
        super().__init__("haproxy", folder / f"proxy-{node}")
        self.islands, self.node, self.port_count = islands, node, len(routes)
        self.config: pathlib.Path = self.folder / "haproxy.cfg"
        self.config.write_text(HEAD + "".join(f"listen port-{port}\n  bind :{port}\n  server only {to}\n" for port, to in routes.items()))

    def command(self) -> list[str]:
        return [*self.islands.inside[self.node], "haproxy", "-db", "-f", str(self.config)]

    def start_and_wait(self) -> None:
        def listens() -> bool:
            return bool(self.islands.run(self.node, "ss", "-Hltnp").count(f"pid={self.process.pid},") >= self.port_count)
        self.start()
        processes.wait_until(self.log, listens)

    def reload(self) -> None:
        """A new process takes over the ports, so no connection is refused."""
        old = self.process
        with self.log_path.open("a") as log:
            self.process = subprocess.Popen([*self.command(), "-sf", str(old.pid)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        old.wait(60)

    def restart(self) -> None:
        self.stop()
        time.sleep(DOWN_S)
        self.start_and_wait()
