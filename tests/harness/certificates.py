"""Certificate authorities and the certificates that they sign, made with openssl as PEM files."""
import socket
import ssl
import subprocess

EXTENSIONS = "subjectAltName={names}\nbasicConstraints=CA:FALSE\n{more}\n"
# `openssl ca` is the only command that signs a certificate for a time in the past.
SIGN_FOR_THE_PAST = """[ca]
default_ca=past
[past]
database=index.txt
new_certs_dir=.
rand_serial=yes
default_md=sha256
policy=any
x509_extensions=authority
[any]
commonName=supplied
[authority]
basicConstraints=critical,CA:TRUE
"""


class Authority:
    """A certificate authority with its files in `folder`. Its own certificate is `trust`."""

    def __init__(self, folder, name="authority"):
        self.folder, self.name = folder, name
        folder.mkdir(parents=True, exist_ok=True)
        self.trust = folder / f"{name}.pem"
        self.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 3650,
                     "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", self.trust)

    def openssl(self, *arguments):
        subprocess.run(["openssl", *map(str, arguments)], cwd=self.folder, check=True, capture_output=True)

    def expire(self):
        """Replaces the authority's own certificate by one that expired in 2021, with the same key."""
        (self.folder / "past").write_text(SIGN_FOR_THE_PAST)
        (self.folder / "index.txt").touch()
        self.openssl("req", "-new", "-key", f"{self.name}.key", "-subj", f"/CN={self.name}", "-out", "request")
        self.openssl("ca", "-batch", "-notext", "-selfsign", "-config", "past", "-keyfile", f"{self.name}.key", "-in", "request",
                     "-startdate", "20200101000000Z", "-enddate", "20210101000000Z", "-out", self.trust)

    def become_intermediate(self, issuer):
        """Lets another authority, `issuer`, sign this authority's certificate."""
        self.openssl("x509", "-in", self.trust, "-CA", issuer.trust, "-CAkey", issuer.trust.with_suffix(".key"), "-days", 365,
                     "-out", "signed")
        (self.folder / "signed").replace(self.trust)

    def sign(self, name, days=365, names="DNS:localhost,IP:127.0.0.1", subject=None, into=None, more=""):
        """Makes a key and a certificate with the subject CN=`name`,O=lab. Returns the PEM file with both. If `into` is
        given, this file is replaced. `more` is one more extension of the certificate."""
        store, made = into or self.folder / f"{name}.pem", self.folder / f"{name}.new"
        extensions = self.folder / "extensions"
        extensions.write_text(EXTENSIONS.format(names=names, more=more))
        self.openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                     subject or f"/O=lab/CN={name}", "-keyout", f"{name}.key", "-out", "request")
        self.openssl("x509", "-req", "-in", "request", "-CA", self.trust, "-CAkey", f"{self.name}.key", "-days", days,
                     "-extfile", extensions, "-out", "certificate")
        made.write_text((self.folder / f"{name}.key").read_text() + (self.folder / "certificate").read_text())
        made.replace(store)
        return store


def tls(store, trust):
    """The ssl.* properties of a node or a client with these PEM files."""
    return {"ssl.keystore.type": "PEM", "ssl.keystore.location": store, **trusting(trust)}


def trusting(trust):
    """The ssl.* properties of a client without a certificate."""
    return {"ssl.truststore.type": "PEM", "ssl.truststore.location": trust}


def node(store, trust, **more):
    """The properties of a controller or a broker whose connections to controllers use TLS with client certificates."""
    return {"listener.security.protocol.map": "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT", "ssl.client.auth": "required",
            **tls(store, trust), **more}


def context(store):
    """A TLS context for connections from Python, with the client's certificate in `store`. It does not check the server's
    certificate."""
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    made.check_hostname, made.verify_mode = False, ssl.CERT_NONE
    if store:
        made.load_cert_chain(store)
    return made


def verifying(trust, purpose=ssl.Purpose.SERVER_AUTH):
    """A TLS context that checks the peer. Python's strict mode would demand extensions that Java does not."""
    made = ssl.create_default_context(purpose, cafile=trust)
    made.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return made


def served(port, store=None):
    """The serial number of the certificate that a listener shows."""
    with socket.create_connection(("127.0.0.1", port), timeout=60) as plain, context(store).wrap_socket(plain) as s:
        shown = subprocess.run(["openssl", "x509", "-inform", "DER", "-noout", "-serial"], input=s.getpeercert(True),
                               capture_output=True, check=True).stdout
    return shown.decode().strip().partition("=")[2]


def serial(store):
    """The serial number of the certificate in a PEM file."""
    shown = subprocess.run(["openssl", "x509", "-in", store, "-noout", "-serial"], capture_output=True, check=True).stdout
    return shown.decode().strip().partition("=")[2]


def client_file(path, store, trust):
    """Writes the properties of a tool that connects with TLS, for --command-config."""
    path.write_text("".join(f"{key}={value}\n" for key, value in {"security.protocol": "SSL", **tls(store, trust)}.items()))
    return path
