"""Lists the bundled Debian packages in the two forms that vulnerability scanners read. A scanner knows a library only by its package,
and needs the source package and the release of Debian to find the fixes."""
import dataclasses
import json
import pathlib
import platform
import urllib.parse
from collections.abc import Iterable

from systems import System, output_of


@dataclasses.dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    architecture: str
    source: str
    source_version: str

    def component(self, distribution: str) -> dict[str, str]:
        qualifiers = urllib.parse.urlencode({"arch": self.architecture, "distro": distribution, "upstream": f"{self.source}@{self.source_version}"})
        address = f"pkg:deb/debian/{urllib.parse.quote(self.name)}@{urllib.parse.quote(self.version)}?{qualifiers}"
        return {"type": "library", "bom-ref": address, "name": self.name, "version": self.version, "purl": address}

    def status(self) -> bytes:
        return (f"Package: {self.name}\nStatus: install ok installed\nArchitecture: {self.architecture}\n"
                f"Source: {self.source} ({self.source_version})\nVersion: {self.version}\n").encode()


def describe(system: System, names: Iterable[str]) -> list[Package]:
    table = output_of(*system.dpkg_query, "-W", "-f", "${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\n", *names)
    return sorted(Package(*row.split()) for row in table.splitlines())


def database(packages: Iterable[Package]) -> dict[str, bytes]:
    """The files from which a scanner learns the packages of a root without dpkg."""
    return {"etc/os-release": pathlib.Path("/etc/os-release").read_bytes(),
            **{f"var/lib/dpkg/status.d/{package.name}": package.status() for package in packages}}


def bill_of_materials(version: str, packages: Iterable[Package], compiled_in: dict[str, str]) -> bytes:
    """A document in the format CycloneDX. It has no time and no serial number, so that building again gives the same bytes.
    `compiled_in` has the versions of the libraries that come from no package."""
    system = platform.freedesktop_os_release()
    name, release = system["ID"], system.get("VERSION_ID", "unstable")
    libraries = [package.component(f"{name}-{release}") for package in packages]
    others = [{"type": "library", "bom-ref": key, "name": key, "version": value} for key, value in compiled_in.items()]
    return json.dumps({
        "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
        "metadata": {"component": {"type": "application", "bom-ref": "hayward", "name": "hayward", "version": version}},
        "components": [{"type": "operating-system", "bom-ref": "system", "name": name, "version": release}, *libraries, *others],
        "dependencies": [{"ref": "hayward", "dependsOn": ["system", *compiled_in]},
                         {"ref": "system", "dependsOn": [each["bom-ref"] for each in libraries]}],
    }, indent=1).encode()
