"""Every option of every command reads its numbers as decimal ones."""
import re

from tests.harness.commands import run
from tests.harness.processes import free_port
from tools import reference


def numeric_options():
    """Yields the arguments before the value, the lowest value, and the unit. With --help behind them, no command runs."""
    for command, text in reference.help_texts():
        positionals = []
        for name, rest in re.findall(r"^  (\S+)(.*(?:\n {8,}.*)*)", text.partition("\nOptions:")[0].partition("Positionals:")[2], re.M):
            if lowest := re.search(r"; from (\d+)", " ".join(rest.split())):
                yield [*command.split()[1:], *positionals], int(lowest[1]), ""
            positionals.append(name)
        for flag, kind, rest in re.findall(r"^  (?:-\w,)?(--[\w-]+)\S* (NUMBER|SIZE)(.*(?:\n {8,}.*)*)", text, re.M):
            lowest = re.search(r"; from (\d+)", " ".join(rest.split()))
            yield [*command.split()[1:], flag], int(lowest[1]) if lowest else 0, "MB" * (kind == "SIZE")


def test_no_number_is_octal_hexadecimal_or_infinite():
    options = list(numeric_options())
    names = {" ".join(before) for before, _, _ in options}
    assert {"load --sweep", "load --duration", "replicas drain --rate", "quorum remove", "history --broker"} <= names
    for before, lowest, unit in options:
        allowed = lowest // 10 * 10 + 9  # no octal number has this digit
        done = run(*before, f"0{allowed}{unit}", "--help")
        assert done.returncode == 0, done
        for wrong in (f"{allowed:#x}{unit}", "nan", "inf", ""):
            done = run(*before, wrong, "--help")
            assert done.returncode == 2 and re.search(f'expected a (whole )?number.*, found "{wrong}"', done.stderr), done


def test_a_leading_zero_does_not_change_a_number():
    done = run("load", "--controller", f"127.0.0.1:{free_port()}", "--timeout-ms", "0600001")
    assert done.returncode == 2 and 'found "600001"' in done.stderr, done
