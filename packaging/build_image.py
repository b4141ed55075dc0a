#!/usr/bin/env python3
"""Builds the container image. It contains the folder of the movable archive (build_archive.py) as /opt/hayward, the time zones, and the
certificates of the public authorities. The image has no shell. The build does not need root, a container engine or a registry.

    packaging/build_image.py [--arm64] [--output hayward-image.tar]
    podman load -i hayward-image.tar            (or: docker load)
"""
from __future__ import annotations  # so that an old Python gets as far as the error message

import argparse
import hashlib
import io
import json
import pathlib
import platform
import tarfile
import zoneinfo

import inventory
import systems
from build_archive import KAFKA_NAMES, add_program_options, chosen_program, mode_of, package_database, runtime

USER = 1000  # as in the image apache/kafka
SPAKE = "krb5/plugins/preauth/spake.so"  # Kerberos looks for this way to log in only in the folder of the system


class Layer:
    """A tar archive whose bytes depend only on its content."""

    def __init__(self):
        self.bytes = io.BytesIO()
        self.tar = tarfile.open(fileobj=self.bytes, mode="w", format=tarfile.PAX_FORMAT)
        self.folders = {"/"}

    def _add(self, path, data=None, **fields):
        entry = tarfile.TarInfo(path.strip("/"))
        for name, value in fields.items():
            setattr(entry, name, value)
        entry.size = len(data or b"")
        self.tar.addfile(entry, io.BytesIO(data) if data else None)

    def folder(self, path, mode=0o755, owner=0):
        parent = str(pathlib.PurePosixPath(path).parent)
        if parent not in self.folders:
            self.folder(parent)
        self.folders.add(path)
        self._add(path, type=tarfile.DIRTYPE, mode=mode, uid=owner, gid=owner)

    def file(self, path, data, mode=0o644):
        parent = str(pathlib.PurePosixPath(path).parent)
        if parent not in self.folders:
            self.folder(parent)
        self._add(path, data, mode=mode)

    def link(self, path, target):
        parent = str(pathlib.PurePosixPath(path).parent)
        if parent not in self.folders:
            self.folder(parent)
        self._add(path, type=tarfile.SYMTYPE, linkname=target, mode=0o777)

    def finish(self) -> bytes:
        self.tar.close()
        return self.bytes.getvalue()


def add_time_zones(layer: Layer) -> None:
    """Without them, `hayward history` could not read a time in the zone that TZ names. `localtime` is the build machine's own zone."""
    for name in sorted(zoneinfo.available_timezones() - {"localtime"}):
        if (path := pathlib.Path("/usr/share/zoneinfo", name)).is_file():
            layer.file(str(path), path.read_bytes())


def make_layer(program) -> bytes:
    layer = Layer()
    for path, content in sorted(runtime(program).items()):
        if isinstance(content, str):
            layer.link(f"/opt/hayward/{path}", content)
        else:
            layer.file(f"/opt/hayward/{path}", content, mode_of(content))
    # These links are relative, so that they also work where Kubernetes mounts the image as a volume.
    layer.link("/bin/java", "../opt/hayward/bin/hayward")
    layer.link("/combined", "opt/hayward/combined")
    layer.link("/usr/bin/hayward", "../../opt/hayward/bin/hayward")
    layer.link("/usr/share/doc/hayward", "../../../opt/hayward/share/doc/hayward")
    for name in KAFKA_NAMES:
        layer.link(f"/opt/kafka/bin/{name}", "/usr/bin/hayward")
    system = systems.of_program(program)
    layer.file(f"/{system.library_folder.relative_to(system.root)}/{SPAKE}", (system.library_folder / SPAKE).read_bytes(), 0o755)
    layer.file("/etc/ssl/certs/ca-certificates.crt", pathlib.Path("/etc/ssl/certs/ca-certificates.crt").read_bytes())
    layer.link("/usr/lib/ssl/certs", "/etc/ssl/certs")
    layer.link("/usr/lib/ssl/cert.pem", "/etc/ssl/certs/ca-certificates.crt")
    add_time_zones(layer)
    with_data = inventory.describe(systems.for_machine(platform.machine()), ["ca-certificates", "tzdata"])
    for path, content in package_database(program, *with_data).items():
        layer.file(f"/{path}", content)
    for package in with_data:
        layer.file(notice := f"/usr/share/doc/{package.name}/copyright", pathlib.Path(notice).read_bytes())
    layer.file("/etc/passwd", f"root:x:0:0::/:/bin/false\nappuser:x:{USER}:{USER}::/:/bin/false\n".encode())
    layer.file("/etc/group", f"root:x:0:\nappuser:x:{USER}:\n".encode())
    layer.file("/etc/nsswitch.conf", b"hosts: files dns\n")
    layer.folder("/tmp", 0o1777)
    layer.folder("/var/tmp", 0o1777)  # for the replay cache of Kerberos
    layer.folder("/var/lib/kafka/data", 0o1777, USER)  # OpenShift and `--user` choose other user ids
    layer.folder("/mnt/shared/config", owner=USER)
    layer.folder("/etc/kafka/secrets", owner=USER)
    return layer.finish()


def write_image(path, layer: bytes, program: pathlib.Path):
    version, _, commit = systems.ask(program, "version").strip().partition("+")
    write_image_tar(path, layer, [f"hayward:{version}", "hayward:latest"], {
        "User": f"{USER}:{USER}", "WorkingDir": "/", "Env": ["PATH=/opt/kafka/bin:/usr/bin"],
        "Cmd": ["/usr/bin/hayward", "container"], "StopSignal": "SIGTERM", "ExposedPorts": {"9093/tcp": {}, "9404/tcp": {}},
        "Volumes": {"/var/lib/kafka/data": {}, "/mnt/shared/config": {}, "/etc/kafka/secrets": {}},
        "Labels": {"org.opencontainers.image.title": "Hayward", "org.opencontainers.image.version": version,
                   "org.opencontainers.image.revision": commit, "org.opencontainers.image.licenses": "Apache-2.0"}},
        systems.of_program(program).machine)
    return version


def write_image_tar(path: str | pathlib.Path, layer: bytes, tags: list[str], settings: dict[str, object],
                    machine: str = platform.machine()) -> None:
    """Writes the tar file that `docker load` and `podman load` read. `settings` say how a container starts."""
    digest = hashlib.sha256(layer).hexdigest()
    config = json.dumps({
        "architecture": systems.DEBIAN_NAMES[machine], "os": "linux",
        "created": "1970-01-01T00:00:00Z", "config": settings,
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        "history": [{"created": "1970-01-01T00:00:00Z", "created_by": "packaging/build_image.py"}]}).encode()
    config_name = f"{hashlib.sha256(config).hexdigest()}.json"
    manifest = [{"Config": config_name, "RepoTags": tags, "Layers": [f"{digest}.tar"]}]
    image = Layer()
    for name, data in ((f"{digest}.tar", layer), (config_name, config), ("manifest.json", json.dumps(manifest).encode())):
        image._add(name, data, mode=0o644)
    pathlib.Path(path).write_bytes(image.finish())


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--output", default="hayward-image.tar")
    add_program_options(parser)
    options = parser.parse_args()
    program = chosen_program(parser, options)
    version = write_image(options.output, make_layer(program), program)
    size = pathlib.Path(options.output).stat().st_size
    print(f"{options.output}: hayward:{version}, {size / 1e6:.1f} MB")


if __name__ == "__main__":
    main()
