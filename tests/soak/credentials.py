"""The certificates and the revocation list of a soak. They expire soon, so a process that reads them only once is locked out."""
import pathlib
import ssl
import time
from collections.abc import Iterable
from typing import Any

from tests.harness import certificates, pki, revocation_lists

LIFETIME_S, RENEWAL_AFTER_S = 300, 30  # the difference is the time that one mishap and its checks may take
VALIDITY_IN_DAYS = (-1, LIFETIME_S / 86400)
OTHER_REVOCATIONS = 3000  # so many that old lists would show in the memory of a process


def replace_file(path: pathlib.Path, content: bytes) -> None:
    """A reader must never see half of a file."""
    new = path.with_suffix(".new")
    new.write_bytes(content)
    new.replace(path)


class Credentials:
    """Each of the `holders` has a key store of its own. The test's clients have a certificate that does not expire."""

    def __init__(self, folder: pathlib.Path, holders: Iterable[str]) -> None:
        self.folder, self.holders = folder, list(holders)
        (folder / "issued").mkdir(parents=True)
        self.authority = revocation_lists.authority(folder / "issued", "authority")
        self.client: ssl.SSLContext = certificates.context(self.issue("client").store)
        self.list_file = folder / "revoked.pem"
        self.current: dict[str, pki.Certificate] = {}
        self.outdated: list[pki.Certificate] = []
        self.revoked: list[pki.Certificate] = []
        self.renew()

    def issue(self, name: str, **options: Any) -> pki.Certificate:
        return revocation_lists.issue(self.authority.folder, name, pki.hosts("127.0.0.1"), issuer=self.authority, **options)

    def store(self, holder: str) -> pathlib.Path:
        return self.folder / f"{holder}.pem"

    def settings(self, holder: str) -> dict[str, Any]:
        return {**certificates.tls(self.store(holder), self.authority.trust), "hayward.ssl.crl.location": self.list_file}

    def renew(self) -> None:
        self.renewed_at = time.monotonic()
        self.outdated += self.current.values()
        self.current = {holder: self.issue(holder, days=VALIDITY_IN_DAYS) for holder in self.holders}
        for holder, certificate in self.current.items():
            replace_file(self.store(holder), certificate.store.read_bytes())
        self.write_list()

    def renew_if_due(self) -> None:
        if time.monotonic() > self.renewed_at + RENEWAL_AFTER_S:
            self.renew()

    def revoke_outdated(self) -> None:
        self.revoked = list(self.outdated)
        self.write_list()

    def write_list(self) -> None:
        made = revocation_lists.make_list(self.authority, *self.revoked, days=VALIDITY_IN_DAYS, others=OTHER_REVOCATIONS)
        replace_file(self.list_file, revocation_lists.pem(made))
