"""Generates keys and tokens for OAUTHBEARER: each field with each type of JSON, and the habits of real providers."""
import base64
import datetime
import hashlib
import hmac
import itertools
import json
import random
import time

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, padding, rsa, utils

from tests.harness.identity_provider import encode, encode_number

MISSING = "missing"
VALUES = [MISSING, None, True, False, 0, -1, 1.5, "", " ", "x", [], ["x"], [1], [None], {}]
CURVES = {"256": ec.SECP256R1(), "384": ec.SECP384R1(), "512": ec.SECP521R1()}


def changed(fields, changes):
    return {name: value for name, value in {**fields, **changes}.items() if value != MISSING}


def good_claims():
    return {"sub": "alice", "iat": int(time.time()) - 100, "exp": int(time.time()) + 9000, "aud": "kafka", "iss": "me"}


def public(key, **changes):
    if isinstance(key, bytes):
        fields = {"kty": "oct", "k": encode(key)}
    elif isinstance(key, rsa.RSAPrivateKey):
        fields = {"kty": "RSA", "n": encode_number(key.public_key().public_numbers().n, key.key_size // 8), "e": "AQAB"}
    elif isinstance(key, ec.EllipticCurvePrivateKey):
        point, size = key.public_key().public_numbers(), (key.key_size + 7) // 8
        fields = {"kty": "EC", "crv": f"P-{key.key_size}", "x": encode_number(point.x, size), "y": encode_number(point.y, size)}
    else:
        raw = key.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)
        fields = {"kty": "OKP", "crv": "Ed25519" if len(raw) == 32 else "Ed448", "x": encode(raw)}
    return changed({"kid": "1", **fields}, changes)


def signature(key, algorithm, data):
    if algorithm in ("none", "EdDSA"):
        return key.sign(data) if key else b""
    digest = getattr(hashes, "SHA" + algorithm[2:])()
    if algorithm.startswith("HS"):
        return hmac.digest(key, data, digest.name)
    if algorithm.startswith("ES"):
        return b"".join(n.to_bytes((key.key_size + 7) // 8, "big") for n in utils.decode_dss_signature(key.sign(data, ec.ECDSA(digest))))
    return key.sign(data, padding.PSS(padding.MGF1(digest), digest.digest_size) if algorithm[0] == "P" else padding.PKCS1v15(), digest)


def token(key, algorithm="RS256", header=None, claims=None, encoding=encode):
    """`header` and `claims` are changes to valid ones, or JSON text that is added at their end."""
    def part(good, change):
        text = f"{json.dumps(good)[:-1]},{change}}}" if isinstance(change, str) else json.dumps(changed(good, change or {}))
        return encoding(text.encode())
    signed = part({"alg": algorithm, "kid": "1"}, header) + "." + part(good_claims(), claims)
    return f"{signed}.{encoding(signature(key, algorithm, signed.encode()))}"


def certificate(key):
    name, day = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "provider")]), datetime.datetime(2020, 1, 1)
    made = x509.CertificateBuilder(name, name, key.public_key(), 1, day, day).sign(key, hashes.SHA256())
    return made.public_bytes(serialization.Encoding.DER)


def tokens(key, algorithm):
    """Yields a name and a token."""
    now = int(time.time())
    times = [now - 5000, now + 5000.5, now + 20000, str(now), now + 92 * 10**8, now + 93 * 10**8, 10**15, 10**16, -10**16, 1e300]
    lists = [["kafka"], ["kafka", 1], ["kafka", None], ["kafka", ["x"]], ["x", "x"], ["x", " x"], [""], "x x", "KAFKA", "kafka "]
    fields = {"claims": {"sub": [" alice ", "\u00e4"], "iss": ["me ", ["me"]], "jti": [], "aud": lists, "scope": lists, "other": [],
                         "exp": times, "iat": times, "nbf": times},
              "header": {"alg": ["none", "None", "HS256", "rs256"], "kid": [1], "typ": ["JWT", "at+jwt"], "x5t": [], "x5t#S256": [],
                         "cty": ["JWT", "jwt", "application/jwt"], "crit": [["b64"], "b64"], "b64": [], "zip": [], "enc": [], "jwk": []}}
    for part, names in fields.items():
        for name, special in names.items():
            for value in VALUES + special:
                yield f"{part} {name}={json.dumps(value)}", token(key, algorithm, **{part: {name: value}})
        for text in ('"sub":"a","sub":"b"', '"sub":"a","s\\u0075b":"b"', '"a":null,"a":1', '"a":[{"b":1,"b":2}]'):
            yield f"{part} twice {text}", token(key, algorithm, **{part: text})
        for text in ('', '"a":01', '"a":"\\ud800"', '"a":' + "9" * 30, '"a":1}{', "'a':1"):
            yield f"{part} odd JSON {text}", token(key, algorithm, **{part: text})
    for end in ("", "=", "==", ".", ".AAAA", "AAAA"):
        yield f"ends with '{end}'", token(key, algorithm) + end
    yield "plain base64", token(key, algorithm, claims={"a": "???>>>"}, encoding=lambda data: base64.b64encode(data).decode().rstrip("="))


def signed_cases(rounds):
    """Yields a name, the list of the provider's keys, and a token."""
    key, other, weak = (rsa.generate_private_key(65537, bits) for bits in (2048, 2048, 1024))
    for name, text in tokens(key, "RS256"):
        yield name, [public(key)], text
    own, foreign = (base64.b64encode(certificate(each)).decode() for each in (key, other))
    for name, special in {"kid": [], "kty": ["rsa", "EC"], "use": ["sig", "enc"], "alg": ["RS256", "PS256", "RSA-OAEP", "SHA256withRSA"],
                          "key_ops": [["verify"], ["sign"], ["encrypt"], ["encrypt", "verify"], "verify"], "n": [], "e": [], "x5t": [],
                          "x5t#S256": [], "x5u": [], "x5c": [[own], [foreign], [own, foreign], [own, "AAAA"]]}.items():
        for value in VALUES + special:
            yield f"key {name}={json.dumps(value)[:300]}", [public(key, **{name: value})], token(key, header={"kid": MISSING})
    for bits in CURVES:
        for family, keys in {"RS": [key, weak], "PS": [key], "HS": [b"s" * size for size in (31, 32, 48, 64)],
                             "ES": [ec.derive_private_key(7, curve) for curve in CURVES.values()]}.items():
            for number, each in enumerate(keys):
                yield f"{family}{bits} with key {number}", [public(each)], token(each, family + bits)
    yield "another secret", [public(b"s" * 32)], token(b"t" * 32, "HS256")
    for each in ed25519.Ed25519PrivateKey.generate(), ed448.Ed448PrivateKey.generate():
        yield public(each)["crv"], [public(each)], token(each, "EdDSA")

    def begins_with_zero(field):
        keys = (ec.derive_private_key(number, CURVES["256"]) for number in itertools.count(1))
        return next(each for each in keys if getattr(each.public_key().public_numbers(), field) < 2**248)
    for field, each, algorithm in ("n", key, "RS256"), ("x", begins_with_zero("x"), "ES256"), ("y", begins_with_zero("y"), "ES256"):
        raw = base64.urlsafe_b64decode(public(each)[field] + "==")
        for name, text in {"short": encode(raw.lstrip(b"\0")), "long": encode(b"\0" + raw), "too large": encode(b"\1" + raw),
                           "padded": base64.b64encode(raw).decode(), "in lines": base64.encodebytes(raw).decode()}.items():
            yield f"{field} is {name}", [public(each, **{field: text})], token(each, algorithm)

    choose = random.Random(1).choice
    thumbprint = encode(hashlib.sha1(base64.b64decode(own)).digest())

    def some(**options):
        return changed({}, {name: choose([MISSING] * 3 + values) for name, values in options.items()})
    for number in range(rounds):
        keys = [public(choose([key, key, other]), **some(kid=["2"], use=["sig", "enc"], alg=["RS256", "x"], x5t=["x"], x5c=[[own]]))
                for _ in range(choose([1, 2, 3]))]
        yield f"choice {number}", keys, token(key, header={"kid": choose(["1", "1", "2", MISSING]), **some(x5t=["x", thumbprint])})
