"""The settings that the manual advises against a dead machine. They are read from its page, so that the advice is what runs."""
import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/operating/failures.md"


def advised_for(where: str) -> dict[str, str]:
    return dict(re.findall(rf"^\| {where} \| `([\w.]+)=(\w+)` \|", PAGE.read_text(), re.MULTILINE))
