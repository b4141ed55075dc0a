"""A Kubernetes cluster of one node in a sandbox: etcd, the control plane, containerd, a kubelet and CoreDNS.

Each new pod gets a new address, and packets to an old one vanish. There is no kube-proxy, so only headless services work."""
import contextlib
import json
import os
import shutil
import threading

import yaml

from tests.harness import certificates
from tests.harness.real_platforms import downloads, images, sandbox

ADDRESS = "10.200.0.1"
PODS = "10.201.0.0/16"
SOCKET = "/run/containerd/containerd.sock"

CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{pause}"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {{bin_dir = "{tools}/usr/lib/cni", conf_dir = "{folder}/cni"}}
"""
NETWORK = {"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "ptp", "ipam": {"type": "host-local", "subnet": PODS, "routes": [{"dst": "0.0.0.0/0"}]}}]}
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "containerRuntimeEndpoint": f"unix://{SOCKET}",
    "protectKernelDefaults": True, "makeIPTablesUtilChains": False, "cgroupDriver": "cgroupfs", "failCgroupV1": False, "failSwapOn": False,
    "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "resolvConf": "",
    "oomScoreAdj": 0, "maxOpenFiles": 20000,  # the defaults need CAP_SYS_RESOURCE
    "imageGCHighThresholdPercent": 100, "evictionHard": {"memory.available": "1Mi"}, "containerLogMaxSize": "1Gi"}
# Without the template, the last try of a search for a missing pod would look like a broken name server.
COREFILE = """cluster.local {{
    kubernetes {{
        kubeconfig {kubeconfig} node
        ttl {ttl}
    }}
    {cache}
}}
. {{
    template ANY ANY {{
        rcode NXDOMAIN
    }}
}}
"""


def what_is_missing():
    """The reason why this machine cannot be a node, or None."""
    if not shutil.which("micromamba"):
        return "this needs micromamba"
    if "memory" not in sandbox.own_cgroups():  # in v2, our cgroup could not hand its controllers on while it has processes
        return "this needs the controllers of cgroup v1"
    return sandbox.what_is_missing()


@contextlib.contextmanager
def running(folder, dns_cache_s=0):
    """Yields a ready Node. The logs of its programs and of all pods are in `folder`/logs."""
    tools = downloads.debian_tools()
    with sandbox.Sandbox(folder, [downloads.kubernetes(), tools / "usr/bin", tools / "usr/sbin"]) as box:
        yield Node(box, dns_cache_s)


class Node:
    def __init__(self, box, dns_cache_s):
        self.box, self.folder = box, box.folder
        self.kubeconfig, self.volumes = self.folder / "kubeconfig", 0
        self._make_network()
        self._start_containerd()
        self._start_control_plane()
        self._start_kubelet()
        self._start_name_server(dns_cache_s)
        self._keep_logs_of_pods()
        self.apply({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
                    "volumeBindingMode": "WaitForFirstConsumer",
                    "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}})
        for needed in (("wait", "--for=condition=Ready", "node/node", "--timeout=5s"), ("get", "serviceaccount/default")):
            box.wait_until(f"kubectl {' '.join(needed)}", lambda: box.succeeds(*self._kubectl(*needed)))

    def _write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path

    def _make_network(self):
        self.box.run("ip", "-batch", "-", input=f"link add node type veth peer name unused\naddress add {ADDRESS}/32 dev node\n"
                     f"link set node up\nlink set unused up\nroute add blackhole {PODS}\n")

    def _start_containerd(self):
        self._write("cni/pods.conflist", json.dumps(NETWORK))
        settings = CONTAINERD.format(pause=images.BARE, tools=downloads.debian_tools(), folder=self.folder)
        self.box.start("containerd", "containerd", "--config", self._write("containerd.toml", settings))

    def _start_control_plane(self):
        authority = self.authority = certificates.Authority(self.folder / "keys")
        store = authority.sign("admin", subject="/O=system:masters/CN=admin", names=f"IP:{ADDRESS}")  # all parts share this one
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "node",
            "clusters": [{"name": "node", "cluster": {"server": f"https://{ADDRESS}:6443", "certificate-authority": str(authority.trust)}}],
            "users": [{"name": "admin", "user": {"client-certificate": str(store), "client-key": str(store)}}],
            "contexts": [{"name": "node", "context": {"cluster": "node", "user": "admin"}}]}))
        etcd = "http://127.0.0.1:2379"
        self.box.start("etcd", "etcd", "--data-dir=/run/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}")
        # Some watches fail with WatchList, because conda-forge's etcd is too old for it.
        self.box.start("api-server", "kube-apiserver", f"--etcd-servers={etcd}", f"--bind-address={ADDRESS}", f"--advertise-address={ADDRESS}",
                       "--feature-gates=WatchList=false", "--service-cluster-ip-range=10.202.0.0/24", "--service-account-issuer=node",
                       f"--client-ca-file={authority.trust}", f"--kubelet-client-certificate={store}", f"--kubelet-client-key={store}",
                       *(f"--{name}-file={store}" for name in ("tls-cert", "tls-private-key", "service-account-key", "service-account-signing-key")))
        self.box.wait_until("the API server is ready", lambda: self.box.succeeds(*self._kubectl("get", "--raw=/readyz")))
        alone = (f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0")
        self.box.start("controller-manager", "kube-controller-manager", *alone, "--node-monitor-grace-period=1h")  # the machine can be busy
        self.box.start("scheduler", "kube-scheduler", *alone)

    def _start_kubelet(self):
        self.box.wait_until("containerd answers", lambda: self.box.succeeds("ctr", "version"))
        self.import_image(images.bare(self.folder))
        self.box.start("kubelet", "kubelet", f"--kubeconfig={self.kubeconfig}", f"--node-ip={ADDRESS}",
                       f"--client-ca-file={self.authority.trust}", f"--config={self._write('kubelet.json', json.dumps(KUBELET))}")

    def _start_name_server(self, cache_s):
        settings = COREFILE.format(kubeconfig=self.kubeconfig, ttl=cache_s or 5, cache=f"cache {cache_s}" if cache_s else "")
        self.box.start("coredns", "coredns", "-conf", self._write("Corefile", settings))

    def _keep_logs_of_pods(self):
        """The kubelet deletes a log with its pod, but a hard link remains."""
        def link_new_logs():
            while not ended.wait(0.5):
                with contextlib.suppress(FileNotFoundError):
                    for log in self.folder.glob("var/log/pods/*/*/*.log"):
                        _, pod, uid = log.parts[-3].split("_")
                        life = lives.setdefault(pod, {}).setdefault((uid, log.name), len(lives[pod]))
                        if not (link := self.box.logs / f"{pod}.{life:02}.log").exists():
                            os.link(log, link)
        lives, ended = {}, threading.Event()
        self.box.callback(ended.set)
        threading.Thread(target=link_new_logs, daemon=True).start()

    def _kubectl(self, *arguments):
        return ["kubectl", f"--kubeconfig={self.kubeconfig}", *arguments]

    def kubectl(self, *arguments, **options):
        return self.box.run(*self._kubectl(*arguments), **options)

    def get(self, *what):
        return json.loads(self.kubectl("get", *what, "--output=json"))

    def apply(self, *things):
        self.kubectl("apply", "--filename=-", input=yaml.safe_dump_all(things))

    def wait_for_rollout(self, stateful_set):
        self.kubectl("rollout", "status", f"statefulset/{stateful_set}", "--timeout=540s")

    def import_image(self, image_tar):
        self.box.run("ctr", "--namespace=k8s.io", "images", "import", image_tar)

    def tag_image(self, name, new_name):
        self.box.run("ctr", "--namespace=k8s.io", "images", "tag", name, new_name)

    def add_volume(self, size):
        """Offers an empty folder to the next claim."""
        name, self.volumes = f"volume-{self.volumes}", self.volumes + 1
        (self.folder / name).mkdir()
        here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node"]}]}
        self.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
            "storageClassName": "local", "capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"],
            "local": {"path": str(self.folder / name)}, "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}}}})

    def folder_of_claim(self, claim):
        return self.folder / self.get(f"persistentvolumeclaim/{claim}")["spec"]["volumeName"]
