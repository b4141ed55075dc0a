"""Files of security properties with the restrictions of Red Hat's crypto policies for Java, and the files of the installed JDKs."""
import pathlib
import shutil

POLICIES = "DEFAULT", "FUTURE", "LEGACY", "FIPS"
LEAST_BITS = {"DEFAULT": 2048, "FUTURE": 3072, "LEGACY": 1024, "FIPS": 2048}
RSA_EXCHANGE = [f"TLS_RSA_WITH_AES_{cipher}" for cipher in ("128_CBC_SHA", "256_CBC_SHA", "128_CBC_SHA256", "256_CBC_SHA256",
                                                            "128_GCM_SHA256", "256_GCM_SHA384")]
OBSOLETE = "SSLv2 SSLv3 DES_CBC DES40_CBC RC2 RC4_40 RC4_128 HmacMD5 ECDH ECDH_anon DH_anon DH_DSS DH_RSA RSA_EXPORT DHE_RSA_EXPORT".split()
IN_HANDSHAKES = {"LEGACY": [], "DEFAULT": ["TLSv1", "TLSv1.1", "3DES_EDE_CBC", "DHE_DSS"]}
IN_HANDSHAKES["FIPS"] = [*IN_HANDSHAKES["DEFAULT"], "RSAPSK", *RSA_EXCHANGE]
IN_HANDSHAKES["FUTURE"] = [*IN_HANDSHAKES["FIPS"], "HmacSHA1", "AES_128_CBC", "AES_256_CBC", "AES_128_CCM", "AES_128_GCM"]
HASHES = {"LEGACY": ["MD5"], "DEFAULT": ["MD5", "SHA1"], "FIPS": ["MD5", "SHA1"], "FUTURE": ["MD5", "SHA1", "SHA224"]}


def older_policy(name):
    """The form until 2024: few names, and the size of DH keys as a line of its own."""
    bits = LEAST_BITS[name]
    return {"jdk.tls.ephemeralDHKeySize": [str(bits)],
            "jdk.tls.disabledAlgorithms": [*OBSOLETE, *IN_HANDSHAKES[name], f"DH keySize < {bits}"],
            "jdk.certpath.disabledAlgorithms": [f"RSA keySize < {bits}", "MD2", *HASHES[name], *["DSA"] * (name != "LEGACY")],
            "jdk.tls.legacyAlgorithms": ["3DES_EDE_CBC"] * (name == "LEGACY")}


def newer_policy(name):
    """The later form names each signature in both lists, and has a list of curves."""
    is_fips = name == "FIPS"
    both = [f"{digest}with{key}" for digest in HASHES[name] for key in ("RSA", "DSA", "ECDSA", "RSAandMGF1")]
    both += [f"{key} keySize < {LEAST_BITS[name]}" for key in ("RSA", "DSA", "DH")] + ["EC keySize < 256", *["Ed25519", "Ed448"] * is_fips]
    return {"jdk.tls.disabledAlgorithms": [*both, *OBSOLETE, *IN_HANDSHAKES[name], "anon", "NULL", *["ChaCha20-Poly1305"] * is_fips,
                                           "include jdk.disabled.namedCurves"],
            "jdk.certpath.disabledAlgorithms": [*both, "MD2", *HASHES[name]],
            "jdk.disabled.namedCurves": ["secp256k1", "X9.62 prime239v1", "brainpoolP256r1", *["x25519", "x448"] * is_fips,
                                         *["ffdhe2048"] * (name == "FUTURE")],
            "jdk.tls.legacyAlgorithms": ["3DES_EDE_CBC"] * (name == "LEGACY")}


def policy_text(form, name):
    lists = {"older": older_policy, "newer": newer_policy}[form](name)
    return "".join(f"{key}={', '.join(values)}\n" for key, values in lists.items())


def files_of_jdks():
    """conf/security/java.security of the JDK that runs the tests, and of the JDKs beside it."""
    home = pathlib.Path(shutil.which("java")).resolve().parents[1]
    return sorted({file.resolve() for file in home.parent.glob("*/conf/security/java.security")})
