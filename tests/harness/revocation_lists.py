"""Makes revocation lists with any content, and the extensions of certificates that refer to them."""
import base64
import dataclasses

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.harness.pki import AUTHORITY, Certificate, day, usage

MINUTE = 1 / 24 / 60  # in days
SIGNS = usage("key_cert_sign", "crl_sign")
Reason = x509.ReasonFlags


def issue(folder, name, *extensions, issuer=None, key=None, key_ids=True, **options):
    """A certificate. With `key_ids`, it names its own key and that of its issuer, as those of most authorities do."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    ids = [x509.SubjectKeyIdentifier.from_public_key(key.public_key()), key_id(issuer.key if issuer else key)] if key_ids else []
    return Certificate(folder, name, *extensions, *ids, issuer=issuer, key=key, **options)


def authority(folder, name, *extensions, **options):
    return issue(folder, name, AUTHORITY, SIGNS, *extensions, **options)


def key_id(key):
    return x509.AuthorityKeyIdentifier.from_issuer_public_key(key.public_key())


def point_name(place):
    """`place` is a URL, a certificate that stands for its subject, a relative name, or None."""
    if place is None or isinstance(place, x509.RelativeDistinguishedName):
        return None, place
    return [x509.UniformResourceIdentifier(place) if isinstance(place, str) else x509.DirectoryName(place.name)], None


def lists_at(*places, signer=None):
    """The extension with which a certificate says where its lists are."""
    source = signer and [x509.DirectoryName(signer.name)]
    return x509.CRLDistributionPoints([x509.DistributionPoint(*point_name(place), None, source) for place in places])


def scope(place=None, users=False, authorities=False, reasons=None, indirect=False):
    """The extension with which a list says for which certificates it is."""
    return x509.IssuingDistributionPoint(*point_name(place), users, authorities, reasons and frozenset(reasons), indirect, False)


@dataclasses.dataclass
class Entry:
    certificate: Certificate
    reason: Reason = None
    days: float = -1
    critical: tuple = ()

    def build(self):
        made = x509.RevokedCertificateBuilder(self.certificate.serial).revocation_date(day(self.days))
        if self.reason:
            made = made.add_extension(x509.CRLReason(self.reason), False)
        for extension in self.critical:
            made = made.add_extension(extension, True)
        return made.build()


def der(tag, content):
    size = len(content).to_bytes((len(content).bit_length() + 7) // 8, "big")
    return bytes([tag, len(content)]) + content if len(content) < 128 else bytes([tag, 0x80 + len(size)]) + size + content


def fields_of(sequence):
    def measure(data):
        header = 2 + (data[1] - 0x80 if data[1] > 0x80 else 0)
        return header, header + (int.from_bytes(data[2:header], "big") if header > 2 else data[1])
    fields, rest = [], sequence[measure(sequence)[0]:]
    while rest:
        end = measure(rest)[1]
        fields, rest = [*fields, rest[:end]], rest[end:]
    return fields


def make_list(signer, *entries, days=(-1, 7), number=None, critical=(), key_ids=True, others=0, without=None):
    """Returns a list in DER. `entries` are certificates or Entries, and `others` is the number of further entries. `without` can
    be "version" or "end", which the library always writes."""
    revoked = [(entry if isinstance(entry, Entry) else Entry(entry)).build() for entry in entries]
    revoked += [x509.RevokedCertificateBuilder(others - count).revocation_date(day(-1)).build() for count in range(others)]
    made = x509.CertificateRevocationListBuilder(signer.name, revoked_certificates=revoked).last_update(day(days[0])).next_update(day(days[1]))
    for extension in [key_id(signer.key)] * key_ids + ([x509.CRLNumber(number)] if number else []):
        made = made.add_extension(extension, False)
    for extension in critical:
        made = made.add_extension(extension, True)
    encoded = made.sign(signer.key, hashes.SHA256()).public_bytes(serialization.Encoding.DER)
    if not without:
        return encoded
    content, algorithm, _ = fields_of(encoded)
    fields = fields_of(content)
    del fields[{"version": 0, "end": 4}[without]]
    content = der(0x30, b"".join(fields))
    return der(0x30, content + algorithm + der(3, b"\0" + signer.key.sign(content, ec.ECDSA(hashes.SHA256()))))


def pem(content, label="X509 CRL"):
    text = base64.b64encode(content).decode()
    lines = [text[at:at + 64] for at in range(0, len(text), 64)]
    return "\n".join([f"-----BEGIN {label}-----", *lines, f"-----END {label}-----\n"]).encode()


def bundle(certificates=(), lists=()):
    """A PKCS7 bundle in DER, as `openssl crl2pkcs7` writes it."""
    def kind(number):
        return der(6, bytes.fromhex("2a864886f70d0107") + bytes([number]))
    contents = b"".join(der(tag, b"".join(items)) for tag, items in ((0xA0, certificates), (0xA1, lists)) if items)
    return der(0x30, kind(2) + der(0xA0, der(0x30, der(2, b"\1") + der(0x31, b"") + der(0x30, kind(1)) + contents + der(0x31, b""))))
