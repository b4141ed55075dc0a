"""Starts and ends the nodes of the demo's cluster. The brokers are 1, 2 and 3, and the controllers 3001, 3002 and 3003."""
import argparse
import json
import os
import socket
import sys

SOCKET = "control"


def main(folder: str, arguments: list[str]) -> int:
    parser = argparse.ArgumentParser("demo", description=__doc__)
    parser.set_defaults(node=None, kind=None)
    actions = parser.add_subparsers(dest="action", required=True)
    actions.add_parser("list", help="show all nodes, with their addresses and status pages")
    actions.add_parser("kill", help="kill NODE: crash it with SIGKILL").add_argument("node", type=int)
    actions.add_parser("stop", help="stop NODE: shut it down with SIGTERM").add_argument("node", type=int)
    start = actions.add_parser("start", help="start NODE [hayward|java]: start it on its old directory")
    start.add_argument("node", type=int)
    start.add_argument("kind", nargs="?", choices=("hayward", "java"), help="the program of a controller (default: the same as before)")
    request = vars(parser.parse_args(["--help"] if arguments == ["help"] else arguments or ["list"]))
    try:
        os.chdir(folder)
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(SOCKET)
            connection.sendall(json.dumps(request).encode() + b"\n")
            answer = json.load(connection.makefile())
    except (OSError, ValueError):
        print("error: the demo has ended; start it again with tools/demo.sh --keep", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    print(answer["text"], file=sys.stderr if answer["code"] else sys.stdout)
    return int(answer["code"])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]))
