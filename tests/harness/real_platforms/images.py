"""The container images of the Kubernetes node. None comes from a registry."""
import sys

from tests.harness.other_systems import run
from tests.harness.processes import HAYWARD, ROOT

sys.path.append(str(ROOT / "packaging"))

import build_image  # noqa: E402

BARE = "localhost/bare:1"
HAYWARD_IMAGE = "docker.io/library/hayward:latest"  # containerd's long form of the tag hayward:latest
PAUSE = "#include <unistd.h>\nint main() { for (;;) pause(); }\n"


def hayward(folder):
    run(sys.executable, ROOT / "packaging/build_image.py", "--program", HAYWARD, "--output", folder / "hayward-image.tar")
    return folder / "hayward-image.tar"


def bare(folder):
    """An image whose only program holds the namespaces of a pod. With this machine's /usr mounted, it also runs a shell and Java."""
    run("g++", "-x", "c++", "-static", "-o", folder / "pause", "-", input=PAUSE)
    layer = build_image.Layer()
    layer.file("/opt/pause", (folder / "pause").read_bytes(), 0o755)
    layer.folder("/tmp", 0o1777)
    for name in ("bin", "lib", "lib64"):
        layer.link(f"/{name}", f"usr/{name}")
    settings = {"User": "1000:1000", "Cmd": ["/opt/pause"], "Env": ["PATH=/usr/bin"]}
    build_image.write_image_tar(folder / "bare-image.tar", layer.finish(), [BARE], settings)
    return folder / "bare-image.tar"
