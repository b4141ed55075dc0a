"""Network namespaces, one for each node of a cluster, connected by a bridge. A test can cut the connection
between two of them, also in one direction only, unplug one of them, or make its network slow or unreliable. It can also
give a node a new address, or put a firewall before it.

The caller must be root in its own network namespace (`unshare -rn`), so the machine's own network is not touched. To
cut a connection, the sender is given a wrong hardware address for the receiver. The sender's packets then arrive
nowhere, as with a broken cable, and the sender gets no error.

A failed ARP request would tell the sender after 3 s that a host is unreachable. Behind a router, a dead host is just silent.
So all hardware addresses are fixed, and nobody sends such requests.
"""
import concurrent.futures
import ctypes
import subprocess
import time

NOWHERE = "02:00:00:00:00:99"
CLONE_NEWNET = 0x40000000


def ip(*arguments, inside=()):
    subprocess.run([*inside, "ip", *map(str, arguments)], check=True, capture_output=True, text=True)


def hardware_address(number):
    return f"02:00:00:00:01:{number:02x}"


class Islands:
    """`ids` are the ids of the nodes, and `hosts` has their addresses. The caller's process is connected to the bridge, so
    it can reach all nodes, and they reach it at `own_host`. If several objects exist at the same time, each needs its own `net` (1-254)."""

    def __init__(self, ids, net=9):
        self.hosts, self.bridge = {node: f"10.{net}.0.{i}" for i, node in enumerate(ids, 1)}, f"br{net}"
        self.keepers, self.veths, self.inside, self.cuts, self.unplugged, self.bad = {}, {}, {}, set(), set(), set()
        self.net, self.own_host, self.old_hosts = net, f"10.{net}.0.254", []
        self.hardware = {node: hardware_address(i) for i, node in enumerate(ids, 1)}
        ip("link", "set", "lo", "up")
        ip("link", "add", self.bridge, "address", hardware_address(254), "type", "bridge")
        ip("addr", "add", f"{self.own_host}/24", "dev", self.bridge)
        ip("link", "set", self.bridge, "up")
        for node, host in self.hosts.items():
            self._add(node, host)  # each veth device gets a new name, because the kernel removes old devices late
        self._fix_hardware_addresses()

    def _add(self, node, host):
        keeper = subprocess.Popen(["unshare", "-n", "sleep", "14400"])
        self.keepers[node] = keeper
        self.veths[node] = f"veth{keeper.pid}"
        ours = f"/proc/{keeper.pid}/ns/net"
        mine = subprocess.run(["readlink", "/proc/self/ns/net"], capture_output=True, text=True, check=True).stdout
        while subprocess.run(["readlink", ours], capture_output=True, text=True).stdout in (mine, ""):
            assert keeper.poll() is None, "cannot make a network namespace"
            time.sleep(0.01)
        self.inside[node] = ["nsenter", f"--net={ours}", "--"]
        ip("link", "add", self.veths[node], "type", "veth", "peer", "name", "eth0", "address", self.hardware[node], "netns", keeper.pid)
        ip("link", "set", self.veths[node], "master", self.bridge, "up")
        ip("link", "set", "lo", "up", inside=self.inside[node])
        ip("addr", "add", f"{host}/24", "dev", "eth0", inside=self.inside[node])
        ip("link", "set", "eth0", "up", inside=self.inside[node])

    def _fix_hardware_addresses(self):
        for sender, inside, device in ((None, [], self.bridge), *((node, inside, "eth0") for node, inside in self.inside.items())):
            table = {self.own_host: hardware_address(254), **dict.fromkeys(self.old_hosts, NOWHERE),
                     **{host: NOWHERE if (sender, node) in self.cuts else self.hardware[node] for node, host in self.hosts.items()}}
            lines = "".join(f"neigh replace {host} lladdr {hardware} dev {device} nud permanent\n" for host, hardware in table.items())
            subprocess.run([*inside, "ip", "-batch", "-"], input=lines, check=True, capture_output=True, text=True)

    def move(self, node):
        """Gives a node an address that nobody has had. Packets to its old address arrive nowhere, as with a deleted pod."""
        self.old_hosts.append(self.hosts[node])
        number = len(self.hosts) + len(self.old_hosts)
        assert number < 254, "all addresses are used up"
        ip("addr", "flush", "dev", "eth0", inside=self.inside[node])
        self.hosts[node] = f"10.{self.net}.0.{number}"
        ip("addr", "add", f"{self.hosts[node]}/24", "dev", "eth0", inside=self.inside[node])
        self._fix_hardware_addresses()

    def cut(self, sender, receiver):
        """Drops all packets from `sender` to `receiver` from now on. The other direction still works."""
        ip("neigh", "replace", self.hosts[receiver], "lladdr", NOWHERE, "dev", "eth0", "nud", "permanent", inside=self.inside[sender])
        self.cuts.add((sender, receiver))

    def isolate(self, node):
        """Cuts a node off from the other nodes, but not from the caller's process."""
        for other in self.hosts:
            if other != node:
                self.cut(node, other)
                self.cut(other, node)

    def unplug(self, node):
        """Cuts a node off from everybody: the bridge drops all its packets in both directions."""
        self._bridge_port(node, "disabled")
        self.unplugged.add(node)

    def lose(self, node, share):
        """Drops this share (0 to 1) of the packets that arrive at a node."""
        self.run(node, "iptables", "-A", "INPUT", "-i", "eth0", "-m", "statistic", "--mode", "random", "--probability", share,
                 "-j", "DROP")
        self.bad.add(node)

    def slow_down(self, node, kbit=400):
        """Limits the rate at which a node sends. Its packets wait up to 300 ms in a queue; then they are dropped."""
        self.run(node, "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", f"{kbit}kbit", "burst", 5000, "latency", "300ms")
        self.bad.add(node)

    def ignore_new_connections(self, node):
        """Nobody gets an answer to an attempt to connect to this node. Its open connections still work."""
        self.run(node, "iptables", "-A", "INPUT", "-i", "eth0", "-p", "tcp", "--syn", "-j", "DROP")
        self.bad.add(node)

    def ignore_answers(self, node, ports):
        """This node gets no answer from these ports, as if it had an old address of their servers. Its own ports still work."""
        for port in ports:
            self.run(node, "iptables", "-A", "INPUT", "-i", "eth0", "-p", "tcp", "--sport", port, "-j", "DROP")
        self.bad.add(node)

    def close_port(self, node, port, senders):
        """Drops the packets of `senders` to this port of a node, as a NetworkPolicy does."""
        hosts = ",".join(self.hosts[sender] for sender in senders)
        self.run(node, "iptables", "-A", "INPUT", "-s", hosts, "-p", "tcp", "--dport", port, "-j", "DROP")
        self.bad.add(node)

    def refuse(self, some, others, seconds):
        """A firewall before each of `some` resets its connections with `others`, and refuses new ones in both directions for
        this time. Returns how many connections were reset."""
        hosts = [self.hosts[other] for other in others]
        rules = [f"-A {way} {host} -p tcp --syn -j REJECT --reject-with tcp-reset" for host in hosts for way in ("INPUT -s", "OUTPUT -d")]

        def refuse_one(node):
            self.run(node, "iptables-restore", stdin="\n".join(["*filter", *rules, "COMMIT", ""]))
            try:
                count = self.reset(node, hosts)
                assert count, "no connection was reset; the kernel needs CONFIG_INET_DIAG_DESTROY"
                time.sleep(seconds)
                return count
            finally:
                self.run(node, "iptables", "-F")
        with concurrent.futures.ThreadPoolExecutor(len(some)) as threads:
            return sum(threads.map(refuse_one, some))

    def reset(self, node, hosts):
        """Ends the node's connections with these addresses by RST. Returns their number."""
        return len(self.connections(node, hosts, "--kill", state="connected"))

    def connections(self, node, hosts, *options, state="established"):
        """The lines that `ss` prints about the node's connections with these addresses."""
        return self.run(node, "ss", "-HOtn", *options, "state", state, " or ".join(f"dst {host}" for host in hosts)).splitlines()

    def run(self, node, *command, check=True, stdin=""):
        done = subprocess.run([*self.inside[node], *map(str, command)], input=stdin, capture_output=True, text=True)
        assert done.returncode == 0 or not check, f"{command}: {done.stderr}"
        return done.stdout

    def call(self, node, function, *arguments):
        """Calls a function on a thread for which 127.0.0.1 is this node. No failure of the network disturbs it."""
        def call_inside():
            with open(f"/proc/{self.keepers[node].pid}/ns/net") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), "cannot enter the node's network namespace")
            return function(*arguments)
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            return thread.submit(call_inside).result()

    def _bridge_port(self, node, state):
        number = {"disabled": "0", "forwarding": "3"}[state]
        subprocess.run(["bridge", "link", "set", "dev", self.veths[node], "state", number], check=True, capture_output=True)

    def heal(self):
        for node in self.unplugged:
            self._bridge_port(node, "forwarding")
        self.unplugged.clear()
        for sender, receiver in self.cuts:
            ip("neigh", "replace", self.hosts[receiver], "lladdr", self.hardware[receiver], "dev", "eth0", "nud", "permanent",
               inside=self.inside[sender])
        self.cuts.clear()
        for node in self.bad:
            self.run(node, "iptables", "-F", "INPUT")
            self.run(node, "tc", "qdisc", "del", "dev", "eth0", "root", check=False)  # fails if slow_down() was not called
        self.bad.clear()

    def end(self):
        for device in (self.bridge, *self.veths.values()):
            subprocess.run(["ip", "link", "del", device], capture_output=True)
        for keeper in self.keepers.values():
            keeper.kill()
            keeper.wait()
