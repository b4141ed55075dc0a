"""The requests that the program `hostile_requests` knows."""
import collections
import json
import pathlib
from collections.abc import Collection, Iterator

CATALOGUE = pathlib.Path(__file__).resolve().parents[1] / "hostile/requests.json"


def hostile_apis(without: Collection[str] = ()) -> Iterator[str]:
    """The names of the requests in requests.json, as `hostile_requests --api` takes them."""
    seen = collections.Counter[str]()
    for entry in json.loads(CATALOGUE.read_text())["requests"]:
        for api in (name.removesuffix("Request") for name in entry):
            seen[api] += 1
            if api not in without:
                yield api if seen[api] == 1 else f"{api}/{seen[api]}"
