"""Clients do each step of a SASL login right and wrong. The name of each function says what the client does. Each
function gets a connection to a controller with the settings of test_logins.py, and returns what the client sees."""
import math
import struct
import time

from tests.harness.login import (API_VERSIONS, Connection, authenticate, create_token, describe_cluster, frame, handshake, offered,
                                 plain, request, result, scram, timed)
from tests.harness.processes import wait_until

SESSION_MS = 3000
VERSIONS = request(API_VERSIONS, 0, client_id=b"\xff\xff")


class TooSlow(Exception):
    """The machine was too busy for a valid result. The function that raises this must run again."""


class Client(Connection):
    """A patient connection that notices when the machine's speed may have decided a result."""

    def __init__(self, port):
        super().__init__(port, patience=60)
        self.slowest, self.session_end = 0, math.inf

    def ask(self, *requests):
        begun = time.monotonic()
        answer = super().ask(*requests)
        self.slowest = max(self.slowest, time.monotonic() - begun)
        return answer

    def log_in(self, **options):
        self.session_end = time.monotonic() + SESSION_MS / 1000
        return super().log_in(**options)

    def may_describe(self):
        answer = super().may_describe()
        if answer is not True and time.monotonic() > self.session_end:
            raise TooSlow
        return answer


def shown(answer):
    return answer if isinstance(answer, str) else answer.hex()


def error_of_versions(answer):
    return answer if isinstance(answer, str) else struct.unpack_from(">h", answer, 4)[0]


# Which requests the controller accepts before, during and after a login.

def log_in_as_java_does(login):
    token = plain("alice", "alice-pw")
    flexible = request(36, 2, bytes([len(token) + 1]) + token + b"\0")
    return error_of_versions(login.ask(VERSIONS)), offered(login.ask(handshake("PLAIN"))), shown(login.ask(flexible)), login.may_describe()


def ask_for_versions_twice(login):
    return error_of_versions(login.ask(VERSIONS)), timed(lambda: login.ask(VERSIONS))


def ask_for_versions_that_do_not_exist(login):
    return error_of_versions(login.ask(request(API_VERSIONS, 9))), error_of_versions(login.ask(VERSIONS))


def choose_an_unknown_mechanism(login):
    return timed(lambda: offered(login.ask(handshake("GSSAPI")))), login.ask()


def choose_a_mechanism_in_lower_case(login):
    return offered(login.ask(handshake("plain"))), login.ask()


def begin_with_another_request(login):
    return timed(lambda: login.ask(describe_cluster()))


def send_another_request_instead_of_the_token(login):
    login.ask(handshake("PLAIN"))
    return timed(lambda: shown(login.ask(describe_cluster()))), login.ask()


def choose_a_mechanism_twice(login):
    return offered(login.ask(handshake("PLAIN"))), offered(login.ask(handshake("PLAIN"))), login.ask()


def begin_with_the_token(login):
    return timed(lambda: login.ask(authenticate(plain("alice", "alice-pw"))))


def send_raw_tokens(login):
    login.ask(handshake("PLAIN", 0))
    return shown(login.ask(frame(plain("alice", "alice-pw")))), login.may_describe()


def send_a_wrong_raw_token(login):
    login.ask(handshake("PLAIN", 0))
    return timed(lambda: login.ask(frame(plain("alice", "wrong"))))


def send_a_request_that_is_too_large(login):
    return timed(lambda: login.ask(struct.pack(">i", 524289)))


def begin_the_largest_request(login):
    login.socket.sendall(struct.pack(">i", 524288))
    return login.is_open()


def send_an_empty_request(login):
    return timed(lambda: login.ask(frame(b"")))


def begin_with_tls(login):
    return timed(lambda: login.ask(bytes.fromhex("16030100c8010000c40303")))


def send_everything_in_one_write(login):
    first = login.ask(VERSIONS, handshake("PLAIN"), authenticate(plain("alice", "alice-pw")), describe_cluster())
    return error_of_versions(first), offered(login.ask()), shown(login.ask()), len(login.ask()) > 20


def log_in_again_without_a_session_limit(login):
    login.log_in()
    time.sleep(1.1)
    return offered(login.ask(handshake("PLAIN"))), shown(login.ask(authenticate(b"x"))), login.may_describe()


# PLAIN.

def send_a_wrong_password(login):
    login.ask(handshake("PLAIN"))
    return timed(lambda: result(login.ask(authenticate(plain("alice", "wrong"))))), login.ask()


def name_an_unknown_user(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(plain("zed", "alice-pw")))), login.ask()


def log_in_with_ones_own_authorization_id(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(plain("alice", "alice-pw", "alice"))))


def log_in_with_the_authorization_id_of_another(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(plain("alice", "alice-pw", "node")))), login.ask()


def log_in_with_a_quote_in_the_password(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(plain("bob", 'b"q')))), login.may_describe()


def send_two_parts(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(b"alice\0alice-pw")))


def send_five_parts(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(b"\0a\0b\0c\0d")))


def send_an_empty_token(login):
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(b"")))


# SCRAM.

def log_in_by_scram(login):
    return scram(login), login.may_describe()


def log_in_by_scram_sha_512(login):
    return scram(login, "SCRAM-SHA-512"), login.may_describe()


def prove_a_wrong_password(login):
    return timed(lambda: scram(login, password="wrong")), login.ask()


def name_an_unknown_scram_user(login):
    return timed(lambda: scram(login, user="zed")), login.ask()


def announce_a_channel_binding(login):
    return scram(login, head="y,,")


def demand_a_channel_binding(login):
    return scram(login, head="p=tls-unique,,")


def repeat_another_head_in_the_final_message(login):
    return scram(login, binding="eSws")


def add_an_extension_to_the_first_message(login):
    return scram(login, first=",other=1")


def add_an_extension_to_the_final_message(login):
    return scram(login, extensions=",other=1")


def log_in_by_scram_with_the_authorization_id_of_another(login):
    return scram(login, head="n,a=node,")


def send_a_scram_message_without_a_nonce(login):
    login.ask(handshake("SCRAM-SHA-256"))
    return result(login.ask(authenticate(b"n,,n=alice")))


# Delegation tokens.

def log_in_with_a_token(login):
    login.log_in()
    error, token, password = create_token(login)
    port = login.socket.getpeername()[1]

    def use():
        with Client(port) as other:
            done, *rest = scram(other, "SCRAM-SHA-512", token, password, ",tokenauth=true")
            return done == "complete" and (rest[0], round(rest[1] / 3600_000), other.may_describe(), create_token(other)[0])
    used = wait_until("the token is known", use)
    with Client(port) as other:
        return error, used, scram(other, "SCRAM-SHA-256", token, "wrong", ",tokenauth=true")


def create_a_token_without_a_login(login):
    return create_token(login)[0]


# Sessions that end after SESSION_MS.

def learn_the_lifetime(login):
    return login.log_in(version=1), login.may_describe()


def use_an_old_version_without_lifetime(login):
    return login.log_in(version=0), login.may_describe()


def send_a_request_after_the_session(login):
    login.log_in()
    time.sleep(SESSION_MS / 1000 + 0.4)
    return login.ask(describe_cluster())


def be_silent_after_the_session(login):
    login.log_in()
    return login.is_open(SESSION_MS / 1000 + 1)


def log_in_again(login):
    login.log_in()
    time.sleep(1.2)
    again = login.log_in()
    time.sleep(SESSION_MS / 1000 - 0.8)
    return again, login.may_describe()


def log_in_again_after_the_session(login):
    login.log_in()
    time.sleep(SESSION_MS / 1000 + 0.4)
    return login.log_in(), login.may_describe()


def log_in_again_twice_in_a_second(login):
    begun = time.monotonic()
    login.log_in()
    seen = login.log_in(), offered(login.ask(handshake("PLAIN"))), login.may_describe()
    if time.monotonic() - begun > 0.9:
        raise TooSlow
    return seen


def log_in_again_as_another_user(login):
    login.log_in()
    time.sleep(1.2)
    login.ask(handshake("PLAIN"))
    return result(login.ask(authenticate(plain("node", "node-pw")))), login.ask()


def send_another_request_while_logging_in_again(login):
    login.log_in()
    time.sleep(1.2)
    login.ask(handshake("PLAIN"))
    return shown(login.ask(describe_cluster())), login.ask()


def log_in_again_by_an_unknown_mechanism(login):
    login.log_in()
    time.sleep(1.2)
    return login.ask(handshake("FOO"))


def log_in_again_by_another_mechanism(login):
    login.log_in()
    time.sleep(1.2)
    return offered(login.ask(handshake("SCRAM-SHA-256"))), login.ask(authenticate(b"n,,n=alice,r=x"))


ROWS = [log_in_as_java_does, ask_for_versions_twice, ask_for_versions_that_do_not_exist, choose_an_unknown_mechanism,
        choose_a_mechanism_in_lower_case, begin_with_another_request, send_another_request_instead_of_the_token,
        choose_a_mechanism_twice, begin_with_the_token, send_raw_tokens, send_a_wrong_raw_token, send_a_request_that_is_too_large,
        begin_the_largest_request, send_an_empty_request, begin_with_tls, send_everything_in_one_write,
        log_in_again_without_a_session_limit, send_a_wrong_password, name_an_unknown_user, log_in_with_ones_own_authorization_id,
        log_in_with_the_authorization_id_of_another, log_in_with_a_quote_in_the_password, send_two_parts, send_five_parts,
        send_an_empty_token, log_in_by_scram, log_in_by_scram_sha_512, prove_a_wrong_password, name_an_unknown_scram_user,
        announce_a_channel_binding, demand_a_channel_binding, repeat_another_head_in_the_final_message,
        add_an_extension_to_the_first_message, add_an_extension_to_the_final_message,
        log_in_by_scram_with_the_authorization_id_of_another, send_a_scram_message_without_a_nonce, log_in_with_a_token]
WITHOUT_LOGIN = [create_a_token_without_a_login]
WITH_LIMIT = [learn_the_lifetime, use_an_old_version_without_lifetime, send_a_request_after_the_session, be_silent_after_the_session,
              log_in_again, log_in_again_after_the_session, log_in_again_twice_in_a_second, log_in_again_as_another_user,
              send_another_request_while_logging_in_again, log_in_again_by_an_unknown_mechanism, log_in_again_by_another_mechanism]
