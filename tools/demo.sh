#!/usr/bin/env bash
# Kills a Kafka broker under load, once with Hayward's controllers and once with Java's, and shows how long a producer waits.
# It installs the packages that it needs (with sudo), and builds Hayward. --help shows the options.
set -euo pipefail
repository=$(cd "$(dirname "$0")/.." && pwd)
"$repository/tools/check_system.sh"
# The first python3 in the PATH can be an old one, for example of a virtual environment. Debian's own is new enough.
find_python() {
  for python in python3 /usr/bin/python3; do
    "$python" -S -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2> /dev/null && return
  done
}
# With -S, Python sees only its standard library, so the demo cannot come to depend on a package of the tests.
demo=(-S -B -u "$repository/bench/demo/main.py" "$@")
if find_python; then  # help and a wrong option should not wait for the build
  "$python" "${demo[@]}" --check-options || exit
fi
for argument in "$@"; do [[ $argument != -h && $argument != --help ]] || exit 0; done
"$repository/tools/build.sh" demo
if ! find_python; then
  echo "error: the demo needs Python 3.11 or newer, so on this system, use the commands at the top of the file Dockerfile instead." >&2
  exit 1
fi
exec "$python" "${demo[@]}"
