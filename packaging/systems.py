"""The Debian system whose libraries a program uses: this machine, or the unpacked packages for a cross build for arm64."""
import dataclasses
import os
import pathlib
import platform
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
DEBIAN_NAMES = {"x86_64": "amd64", "aarch64": "arm64"}
ELF_MACHINES = {62: "x86_64", 183: "aarch64"}
# The counterparts of the libraries in tools/install_dependencies.sh.
ARM64_PACKAGES = ("libstdc++-12-dev liburing-dev libmimalloc-dev libsimdjson-dev libcli11-dev libspdlog-dev libssl-dev libpcre2-dev "
                  "libunistring-dev libcurl4-openssl-dev libkrb5-dev libmicrohttpd-dev libyaml-cpp-dev "
                  "libgtest-dev libgmock-dev libbenchmark-dev zlib1g-dev")


def output_of(*command: object) -> str:
    return subprocess.check_output([str(argument) for argument in command], text=True)


def require_supported() -> None:
    if subprocess.run([ROOT / "tools/check_system.sh"]).returncode != 0:
        sys.exit(1)
    if sys.version_info < (3, 10):
        sys.exit(f"error: this script needs Python 3.10 or newer, but {sys.executable} is older, so start it with /usr/bin/python3.")


@dataclasses.dataclass(frozen=True)
class System:
    machine: str  # as `uname -m` prints it
    build: pathlib.Path
    root: pathlib.Path = pathlib.Path("/")
    compiler: tuple[str, ...] = ("g++",)
    objcopy: str = "objcopy"
    emulator: tuple[str, ...] = ()

    @property
    def library_folder(self) -> pathlib.Path:
        return self.root / f"usr/lib/{self.machine}-linux-gnu"

    @property
    def dpkg_query(self) -> tuple[str, ...]:
        return ("dpkg-query", f"--admindir={self.root / 'var/lib/dpkg'}")

    def build_program(self) -> pathlib.Path:
        options = ["--toolchain", str(ROOT / "cmake/Arm64.cmake"), f"-DCMAKE_SYSROOT={self.root}"] if self.emulator else []
        if not (self.build / "build.ninja").exists():
            subprocess.run([ROOT / "tools/install_dependencies.sh", "arm64" if self.emulator else "package"], check=True)
            if not self.root.exists():
                unpack_arm64_packages(self.root)
            subprocess.run(["cmake", "--preset", "release", "-B", str(self.build), "-DHAYWARD_TESTS=OFF", *options], cwd=ROOT, check=True)
        subprocess.run(["cmake", "--build", str(self.build), "--target", "hayward"], check=True)
        return self.build / "hayward"


def for_machine(machine: str) -> System:
    if machine == platform.machine():
        return System(machine, ROOT / "build")
    if machine != "aarch64":
        raise SystemExit(f"expected a program for this machine or for arm64, found one for {machine}")
    build = ROOT / "build-arm64"
    root = build / "debian"
    return System(machine, build, root, ("clang++-19", "--target=aarch64-linux-gnu", f"--sysroot={root}", "-fuse-ld=lld"), "llvm-objcopy-19",
                  ("qemu-aarch64", "-cpu", "neoverse-n1", "-L", str(root)))


def of_program(program: pathlib.Path) -> System:
    with program.open("rb") as file:
        header = file.read(20)
    if not header.startswith(b"\x7fELF"):
        raise SystemExit(f"expected a built hayward, found that {program} is no program")
    return for_machine(ELF_MACHINES.get(int.from_bytes(header[18:], "little"), "another machine"))


def ask(program: pathlib.Path, *arguments: str) -> str:
    """Runs the program, under the emulator if it needs one."""
    return output_of(*of_program(program).emulator, program, *arguments)


def unpack_arm64_packages(root: pathlib.Path) -> None:
    """apt gets a state of its own, so the packages of this machine stay as they are."""
    unfinished = root.with_suffix(".unfinished")
    shutil.rmtree(unfinished, ignore_errors=True)
    state = unfinished / "apt"
    for folder in (state / "lists/partial", state / "archives/partial", unfinished / "usr/lib", unfinished / "var/lib/dpkg/info"):
        folder.mkdir(parents=True)
    (state / "status").touch()
    (unfinished / "lib").symlink_to("usr/lib")
    apt = ["apt-get", "-qy", f"-oDir::State={state}", f"-oDir::State::status={state}/status", f"-oDir::Cache={state}",
           "-oAPT::Architecture=arm64", "-oAPT::Architectures=arm64"]
    output_of(*apt, "update")
    output_of(*apt, "install", "--download-only", "--no-install-recommends", *ARM64_PACKAGES.split())
    for package in sorted(state.glob("archives/*.deb")):
        unpack(package, unfinished)
    shutil.rmtree(state)
    for link in list((unfinished / "usr").rglob("*")):
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(f"{unfinished}{target}", link.parent))
    unfinished.rename(root)


def unpack(package: pathlib.Path, root: pathlib.Path) -> None:
    """dpkg would run the package's scripts, which are for the other machine. So this only records what dpkg-query needs."""
    files = subprocess.check_output(["tar", "-xv", "--no-same-owner", "--keep-directory-symlink", "-C", root],
                                    input=subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])).decode().splitlines()
    paths = [os.path.normpath(f"/{path}") for path in files if not path.endswith("/")]
    (root / f"var/lib/dpkg/info/{package.name.partition('_')[0]}.list").write_text("".join(f"{path}\n" for path in paths))
    fields = output_of("dpkg-deb", "-f", package, "Package", "Version", "Source", "Architecture", "Maintainer", "Description")
    with (root / "var/lib/dpkg/status").open("a") as status:
        status.write(f"Status: install ok installed\n{fields}\n")
