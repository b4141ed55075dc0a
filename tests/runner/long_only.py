"""Reads tests/long_only.txt, the list of the Python tests that CI leaves to the long form."""
import pathlib
import re

VARIABLE = "HAYWARD_WITHOUT_LONG_ONLY"  # unlike an option, it also reaches the tests that run pytest themselves
LIST = pathlib.Path(__file__).parents[1] / "long_only.txt"
ENTRIES = [f"tests/{line.strip()}" for line in LIST.read_text(encoding="utf-8-sig").splitlines() if line[:1].isspace() and line.strip()]


def selects(entry: str, test: str) -> bool:
    return re.match(re.escape(entry).replace(r"\*", ".*") + r"($|::|\[)", test) is not None


def has(test: str) -> bool:
    return any(selects(entry, test) for entry in ENTRIES)
