"""Makes certificates with any content, and revocation lists, quickly enough for generators."""
import datetime
import functools
import ipaddress

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

PEM = serialization.Encoding.PEM
AUTHORITY = x509.BasicConstraints(True, None)
USAGES = ("digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement", "key_cert_sign",
          "crl_sign", "encipher_only", "decipher_only")
PURPOSES = {"server": "1.3.6.1.5.5.7.3.1", "client": "1.3.6.1.5.5.7.3.2", "mail": "1.3.6.1.5.5.7.3.4", "any": "2.5.29.37.0",
            "gated": "2.16.840.1.113730.4.1"}


def day(offset):
    return datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=offset)


def usage(*names):
    return x509.KeyUsage(*(name in names for name in USAGES))


def purposes(*names):
    return x509.ExtendedKeyUsage([x509.ObjectIdentifier(PURPOSES[name]) for name in names])


def hosts(*names):
    return x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(name)) if name[0].isdigit() else x509.DNSName(name) for name in names])


@functools.cache
def rsa_key(bits=2048):
    return rsa.generate_private_key(65537, bits)


class Certificate:
    """`store` is a PEM file with the key and the chain, and `trust` one with only this certificate. Each word of `name` becomes
    a CN. The extensions in `critical` are marked so."""

    def __init__(self, folder, name, *extensions, issuer=None, critical=(), key=None, days=(-1, 90), digest=hashes.SHA256, serial=None):
        self.folder, self.key, self.serial = folder, key or ec.generate_private_key(ec.SECP256R1()), serial or x509.random_serial_number()
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, word) for word in name.split()])
        made = x509.CertificateBuilder((issuer or self).name, self.name, self.key.public_key(), self.serial)
        made = made.not_valid_before(day(days[0])).not_valid_after(day(days[1]))
        for extension in *extensions, *critical:
            made = made.add_extension(extension, extension in critical)
        text = made.sign((issuer or self).key, digest()).public_bytes(PEM)
        self.chain = text + (issuer.chain if issuer else b"")
        self.store, self.trust = (folder / f"{x509.random_serial_number() if serial else self.serial:x}.{kind}" for kind in ("pem", "crt"))
        self.store.write_bytes(self.key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()) + self.chain)
        self.trust.write_bytes(text)

    def sign(self, name, *extensions, **options):
        return Certificate(self.folder, name, *extensions, issuer=self, **options)

    def revoke(self, *certificates, days=(-1, 7), encoding=PEM):
        """Returns a revocation list of this authority."""
        made = x509.CertificateRevocationListBuilder(self.name).last_update(day(days[0])).next_update(day(days[1]))
        for certificate in certificates:
            made = made.add_revoked_certificate(x509.RevokedCertificateBuilder(certificate.serial).revocation_date(day(-1)).build())
        return made.sign(self.key, hashes.SHA256()).public_bytes(encoding)
