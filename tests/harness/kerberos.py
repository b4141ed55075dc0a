"""A Kerberos realm with its own KDC on the loopback interface. It needs Debian's package krb5-kdc."""
import ctypes
import os
import subprocess

from .processes import Process, free_port, listening, wait_until

REALM = "LAB"
CONTINUE_NEEDED, MUTUAL, INTEGRITY = 1, 2, 32  # constants of gssapi.h
NO_LAYER, INTEGRITY_LAYER = 1, 2  # security layers of RFC 4752


class Realm(Process):
    """`environment` has the variables with which libkrb5 finds the realm, and `java_options` the options for Java."""

    is_hayward = False

    def __init__(self, folder):
        super().__init__("kdc", folder)
        port, config = free_port(), folder / "krb5.conf"
        self.port = port
        config.write_text(f"""[libdefaults]
 default_realm = {REALM}
 dns_lookup_kdc = false
 dns_lookup_realm = false
 dns_canonicalize_hostname = false
 rdns = false
 udp_preference_limit = 1
[realms]
 {REALM} = {{
  kdc = 127.0.0.1:{port}
 }}
""")
        (folder / "kdc.conf").write_text(f"""[kdcdefaults]
 kdc_listen = 127.0.0.1:{port}
 kdc_tcp_listen = 127.0.0.1:{port}
[realms]
 {REALM} = {{
  database_name = {folder}/principal
  key_stash_file = {folder}/stash
  supported_enctypes = aes256-cts-hmac-sha1-96:normal
 }}
""")
        self.environment = {"KRB5_CONFIG": str(config), "KRB5_KDC_PROFILE": str(folder / "kdc.conf"), "KRB5RCACHEDIR": str(folder)}
        self.java_options = f"-Djava.security.krb5.conf={config}"
        self.run("kdb5_util", "create", "-s", "-r", REALM, "-P", "secret")

    def start(self):
        super().start()
        wait_until(lambda: f"the KDC listens: {self.log()}", lambda: listening(self.port))
        return self

    def run(self, program, *arguments):
        subprocess.run([program, *arguments], env=self.path(), check=True, capture_output=True)

    def path(self):
        return {**os.environ, **self.environment, "PATH": os.environ["PATH"] + ":/usr/sbin"}

    def key_tab(self, principal):
        """Adds a principal to the realm. Returns the keytab file with its keys."""
        path = self.folder / (principal.replace("/", "-") + ".keytab")
        self.run("kadmin.local", "-r", REALM, "addprinc", "-randkey", principal)
        self.run("kadmin.local", "-r", REALM, "ktadd", "-k", str(path), principal)
        return path

    def command(self):
        return ["env", *(f"{key}={value}" for key, value in self.environment.items()), "/usr/sbin/krb5kdc", "-n", "-r", REALM]


class GssBuffer(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("start", ctypes.c_void_p)]

    def __init__(self, data=b""):
        self.kept = ctypes.create_string_buffer(data, len(data))
        super().__init__(len(data), ctypes.addressof(self.kept))

    def bytes(self):
        return ctypes.string_at(self.start, self.size)


def client_tokens(service, mutual=True, layer=NO_LAYER):
    """Generates the tokens with which a client logs in at `service`, such as kafka@localhost. The caller passes each answer
    of the server to the generator's send(). The client's keys are in the file that the variable KRB5_CLIENT_KTNAME names."""
    library, name, context = ctypes.CDLL("libgssapi_krb5.so.2"), ctypes.c_void_p(), ctypes.c_void_p()

    def call(function, *arguments):
        status = getattr(library, f"gss_{function}")(ctypes.byref(ctypes.c_uint32()), *arguments)
        assert status >> 16 == 0, f"{function}: {status:#x}"
        return status

    host_based = ctypes.c_void_p.in_dll(library, "GSS_C_NT_HOSTBASED_SERVICE")
    call("import_name", ctypes.byref(GssBuffer(service.encode())), host_based, ctypes.byref(name))
    flags, answer, status = INTEGRITY | (MUTUAL if mutual else 0), b"", CONTINUE_NEEDED
    while status & CONTINUE_NEEDED:
        token = GssBuffer()
        status = call("init_sec_context", None, ctypes.byref(context), name, None, flags, 0, None, ctypes.byref(GssBuffer(answer)),
                      None, ctypes.byref(token), None, None)
        answer = yield token.bytes()
    offered, choice = GssBuffer(), GssBuffer()
    call("unwrap", context, ctypes.byref(GssBuffer(answer)), ctypes.byref(offered), None, None)
    assert offered.bytes() == bytes([NO_LAYER, 1, 0, 0])
    call("wrap", context, 0, 0, ctypes.byref(GssBuffer(bytes([layer, 0, 0, 0]))), None, ctypes.byref(choice))
    yield choice.bytes()
