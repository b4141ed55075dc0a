"""Provides actionlint, the linter of GitHub's workflows. Debian 12 has no package of it, so this downloads the package of
conda-forge once, into the folder that also has Kafka's jars."""
import hashlib
import io
import pathlib
import platform
import shutil
import subprocess
import tempfile
import urllib.request
import zipfile

from tests.harness.kafka_jars import cache_dir

# For each kind of processor: the folder of conda-forge, the package, and its SHA-256.
PACKAGES = {"x86_64": ("linux-64", "actionlint-1.7.12-h8bc977c_0", "1fff5ee0d83045ef90104ca83f52b4c44feb4ab2036fc7903fe9733f50721209")}


def download(url, checksum):
    try:
        with urllib.request.urlopen(url, timeout=120) as answer:
            package = answer.read()
    except OSError as error:
        raise SystemExit(f"cannot download {url}: {error}; connect this machine to the network, and run the linters again")
    if (found := hashlib.sha256(package).hexdigest()) != checksum:
        raise SystemExit(f"{url}: expected the SHA-256 {checksum}, found {found}; check whether a proxy has changed the download")
    return package


def program():
    """On a processor that PACKAGES does not list, this is the actionlint in the PATH, or None."""
    if platform.machine() not in PACKAGES:
        return shutil.which("actionlint")
    folder, name, checksum = PACKAGES[platform.machine()]
    path = cache_dir() / name
    if not path.exists():
        package = zipfile.ZipFile(io.BytesIO(download(f"https://conda.anaconda.org/conda-forge/{folder}/{name}.conda", checksum)))
        path.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=path.parent) as scratch:
            subprocess.run(["tar", "--zstd", "-x", "-C", scratch, "bin/actionlint"], input=package.read(f"pkg-{name}.tar.zst"), check=True)
            pathlib.Path(scratch, "bin/actionlint").rename(path)
    return path
