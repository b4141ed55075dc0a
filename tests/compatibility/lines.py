"""Turns the results of commands and HTTP requests into lines of interface.txt."""
import contextlib
import json
import os
import re
import subprocess

from tests.harness import scrape
from tests.harness.processes import HAYWARD, Process, wait_until


def json_keys(value, path):
    if isinstance(value, list):
        for item in value:
            yield from json_keys(item, path + "[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            yield f"{path}.{key}"
            yield from json_keys(item, f"{path}.{key}")


def run(case, *arguments, **options):
    """The exit code and the JSON keys of a command. `case` is the command, and after a colon the situation."""
    command = case.partition(":")[0]
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    done = subprocess.run([HAYWARD, *command.split(), *map(str, arguments)], timeout=180, **{**streams, **options})
    yield f"exit {case} = {done.returncode}"
    if "--json" in arguments and done.stdout:
        yield from json_keys(json.loads(done.stdout), f"json {command} ")


def run_until(exit_code, case, *arguments, **options):
    """Like run(), for a situation that takes some time to arise. Repeats the command until it has this exit code."""
    def attempt():
        lines = list(run(case, *arguments, **options))
        return f"exit {case} = {exit_code}" in lines and lines
    return wait_until(f"exit {case} = {exit_code}", attempt, 120, 0.1)


class Command(Process):
    def __init__(self, folder, arguments):
        super().__init__("command", folder)
        self.arguments = arguments

    def command(self):
        return [str(HAYWARD), *map(str, self.arguments)]

    def keys_of_line(self, text, path):
        """Waits for a whole line of JSON with this text."""
        line = wait_until(self.log, lambda: re.search(rf"^{{.*{re.escape(text)}.*\n", self.log(), re.M), 120)
        return json_keys(json.loads(line[0]), path)


@contextlib.contextmanager
def running(folder, *arguments, **variables):
    """Starts a command that runs until it gets a signal."""
    command = Command(folder, arguments).start(env={**os.environ, **variables})
    try:
        yield command
    finally:
        command.kill()


def metrics(page):
    """One metric has the role in its name. A single voter has other roles than that of the leader only for a moment."""
    yield from (f"metric {name} {kind}" for name, kind in scrape.names(page).items() if not re.search("_current_state_(?!leader|info)", name))
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", page, re.M):
        yield from (f"label {name} {label}" for label in re.findall(r'(\w+)="', labels))


def page_with(port, text, path, status=200):
    return wait_until(f"{path} has {text}", lambda: (page := scrape.get(port, path))[0] == status and text in page[1] and page[1], 90, 0.1)


def json_page(port, text, path, status=200):
    route = path.partition("?")[0]
    yield from json_keys(json.loads(page_with(port, text, path, status)), f"json {route} ")
    yield f"route {route} = {status}"
