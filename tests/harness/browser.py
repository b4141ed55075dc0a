"""Chromium without a window, driven through its DevTools protocol, for tests that click, type and go back."""
import base64
import itertools
import json
import os
import pathlib
import signal
import socket
import subprocess
from typing import Any

from tests.harness.processes import wait_until

TIMEOUT_S = 120
KEY_CODES = {"Tab": 9, "Enter": 13, "/": 191}
# Chromium reads commands from descriptor 3, and writes answers to descriptor 4. It asks no name server.
COMMAND = ["bash", "-c", 'exec chromium "$@" 3<&0 4>&0 </dev/null', "chromium", "--headless=new", "--no-sandbox", "--disable-gpu",
           "--hide-scrollbars", "--remote-debugging-pipe", "--disable-background-networking", "--no-proxy-server",
           "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


class Browser:
    """One tab. `errors` has the uncaught exceptions of its scripts, and `requests` has every URL that it has asked for."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.errors: list[str] = []
        self.requests: list[str] = []
        self.numbers, self.received = itertools.count(1), b""
        self.session: dict[str, str] = {}
        self.pipe, theirs = socket.socketpair()
        self.pipe.settimeout(TIMEOUT_S)
        with theirs:
            self.process = subprocess.Popen([*COMMAND, f"--user-data-dir={folder}"], stdin=theirs.fileno(), stdout=subprocess.DEVNULL,
                                            stderr=subprocess.DEVNULL, start_new_session=True)

    def __enter__(self) -> "Browser":
        try:
            target = self.call("Target.createTarget", url="about:blank")["targetId"]
            self.session = {"sessionId": self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]}
            self.call("Runtime.enable")
            self.call("Network.enable")
            self.call("Emulation.setFocusEmulationEnabled", enabled=True)
            self.resize(1200, 900)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.pipe.close()

    def receive(self) -> Any:
        while b"\0" not in self.received:
            more = self.pipe.recv(1 << 20)
            assert more, "Chromium has ended"
            self.received += more
        message, self.received = self.received.split(b"\0", 1)
        return json.loads(message)

    def call(self, method: str, **parameters: Any) -> Any:
        """Returns the result, or an empty one if Chromium refuses, as it does while it loads another document."""
        number = next(self.numbers)
        self.pipe.sendall(json.dumps({"id": number, "method": method, "params": parameters, **self.session}).encode() + b"\0")
        while (message := self.receive()).get("id") != number:
            if message.get("method") == "Runtime.exceptionThrown":
                self.errors.append(json.dumps(message["params"]["exceptionDetails"]))
            if message.get("method") == "Network.requestWillBeSent":
                self.requests.append(message["params"]["request"]["url"])
        return message.get("result", {})

    def value(self, expression: str) -> Any:
        """The value of a JavaScript expression, or None if it fails."""
        return self.call("Runtime.evaluate", expression=expression, returnByValue=True).get("result", {}).get("value")

    def open(self, address: str) -> None:
        """Loads the page anew, even if only the part after # differs."""
        self.call("Page.navigate", url="about:blank")
        self.call("Page.navigate", url=address)

    def reload(self) -> None:
        self.value("window.isOld = true")
        self.call("Page.reload")
        wait_until("the page is new", lambda: self.value("!window.isOld"), TIMEOUT_S)

    def resize(self, width: int, height: int, dark: bool = False) -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def text(self, selector: str) -> str:
        """The visible text of an element, with one space between its words."""
        element = f"document.querySelector({json.dumps(selector)})"
        return " ".join((self.value(f"{element}.checkVisibility() ? {element}.innerText : ''") or "").split())

    def wait_for(self, selector: str, *parts: str) -> str:
        """Waits until the text of an element has all these parts, and returns it."""
        def complete_text() -> str:
            seen = self.text(selector)
            return seen if all(part in seen for part in parts) else ""
        text: str = wait_until(lambda: f"{selector} has {parts}, not only {self.text(selector)[:2000]!r}; errors: {self.errors}",
                               complete_text, TIMEOUT_S, 0.1)
        return text

    def follow(self, selector: str, label: str) -> None:
        """Waits for the link with this text inside an element, and follows it with the keyboard."""
        links = f"[...document.querySelectorAll({json.dumps(selector + ' a')})]"
        link = f"{links}.find(link => link.innerText.startsWith({json.dumps(label)}))"
        wait_until(lambda: f"{selector} has the link {label}: {self.text(selector)[:2000]}",
                   lambda: self.value(f"{link}.focus(), document.activeElement === {link}"), TIMEOUT_S, 0.1)
        self.press("Enter")

    def press(self, key: str) -> None:
        for kind in ("keyDown", "keyUp"):
            self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=KEY_CODES[key])

    def type(self, text: str) -> None:
        self.call("Input.insertText", text=text)

    def screenshot(self, path: pathlib.Path) -> None:
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
