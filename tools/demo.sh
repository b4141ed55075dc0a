#!/usr/bin/env bash
# Kills a Kafka broker under load, once with Hayward's controllers and once with Java's, and shows how long a producer waits.
# It installs the packages that it needs (with sudo), and builds Hayward. --help shows the options.
set -euo pipefail
repository=$(cd "$(dirname "$0")/.." && pwd)
# With -S, Python sees only its standard library, so the demo cannot come to depend on a package of the tests.
demo=(-S -B -u "$repository/bench/demo/main.py" "$@")
if command -v python3 > /dev/null; then  # help and a wrong option should not wait for the build
  python3 "${demo[@]}" --check-options || exit
fi
for argument in "$@"; do [[ $argument != -h && $argument != --help ]] || exit 0; done
"$repository/tools/build.sh" demo
exec python3 "${demo[@]}"
