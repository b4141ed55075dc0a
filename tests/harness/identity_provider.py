"""A small identity provider for OAUTHBEARER. It signs tokens, publishes its public keys, and gives tokens to clients
that know their secret."""
import base64
import http.server
import json
import threading
import time

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

SHA256 = hashes.SHA256()
CLASSES = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def encode_number(number: int, size: int) -> str:
    return encode(number.to_bytes(size, "big"))


class SigningKey:
    """`algorithm` is RS256, PS256 or ES256."""

    def __init__(self, algorithm, id):
        self.algorithm, self.id = algorithm, id
        self.private = ec.generate_private_key(ec.SECP256R1()) if algorithm == "ES256" else rsa.generate_private_key(65537, 2048)

    def public(self) -> dict:
        numbers = self.private.public_key().public_numbers()
        if self.algorithm == "ES256":
            return {"kid": self.id, "kty": "EC", "crv": "P-256", "x": encode_number(numbers.x, 32), "y": encode_number(numbers.y, 32)}
        return {"kid": self.id, "kty": "RSA", "n": encode_number(numbers.n, 256), "e": encode_number(numbers.e, 3)}

    def sign(self, claims, with_id=True) -> str:
        header = {"alg": self.algorithm, **({"kid": self.id} if with_id else {})}
        text = ".".join(encode(json.dumps(part).encode()) for part in (header, claims))
        if self.algorithm == "ES256":
            r, s = utils.decode_dss_signature(self.private.sign(text.encode(), ec.ECDSA(SHA256)))
            signature = r.to_bytes(32, "big") + s.to_bytes(32, "big")
        elif self.algorithm == "PS256":
            signature = self.private.sign(text.encode(), padding.PSS(padding.MGF1(SHA256), 32), SHA256)
        else:
            signature = self.private.sign(text.encode(), padding.PKCS1v15(), SHA256)
        return f"{text}.{encode(signature)}"


def unsecured(claims, header=None) -> str:
    """A token without a signature."""
    return ".".join(encode(json.dumps(part).encode()) for part in (header or {"alg": "none"}, claims)) + "."


class IdentityProvider:
    """Publishes `keys` at .keys_url. `clients` is {id: secret}. The clients get tokens at .token_url; the first key
    signs these tokens. The next `failures` requests for a token get an error."""

    def __init__(self, keys, clients, claims):
        self.tokens_given = 0
        self.keys, self.clients, self.claims, self.failures, provider = keys, clients, claims, 0, self
        self.requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                provider.requests.append(self.path)
                self.answer(200, {"keys": [key.public() for key in provider.keys]})

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"])).decode()
                provider.requests.append(f"{self.path} {body}")
                name, _, secret = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode().partition(":")
                if provider.failures > 0:
                    provider.failures -= 1
                    self.answer(500, {})
                elif provider.clients.get(name) != secret or not body.startswith("grant_type=client_credentials"):
                    self.answer(401, {"error": "invalid_client"})
                else:
                    provider.tokens_given += 1
                    self.answer(200, {"access_token": provider.keys[0].sign(provider.now(sub=name)), "token_type": "Bearer"})

            def answer(self, status, body):
                text = json.dumps(body).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.keys_url = f"http://127.0.0.1:{self.server.server_port}/keys"
        self.token_url = f"http://127.0.0.1:{self.server.server_port}/token"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def now(self, lifetime=3600, **claims) -> dict:
        """The claims of a token that is valid from now on."""
        now = int(time.time())
        return {"iat": now, "exp": now + lifetime, **self.claims, **claims}

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


def oauth_settings(provider):
    """Every node gets its token from the provider, and validates the tokens of the others."""
    own = "listener.name.controller.oauthbearer.sasl"
    return {
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "sasl.mechanism.controller.protocol": "OAUTHBEARER", "sasl.enabled.mechanisms": "OAUTHBEARER",
        f"{own}.jaas.config": f'{CLASSES}LoginModule required clientId="kafka" clientSecret="secret" scope="a b";',
        f"{own}.login.callback.handler.class": f"{CLASSES}LoginCallbackHandler",
        f"{own}.server.callback.handler.class": f"{CLASSES}ValidatorCallbackHandler",
        "sasl.oauthbearer.jwks.endpoint.url": provider.keys_url, "sasl.oauthbearer.token.endpoint.url": provider.token_url,
        "sasl.oauthbearer.expected.audience": "kafka,other", "sasl.oauthbearer.expected.issuer": "me",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:kafka;User:ANONYMOUS"}
