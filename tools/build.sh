#!/usr/bin/env bash
# Installs a set of packages (see install_dependencies.sh), and builds the program build/hayward, for run.sh and demo.sh.
# With the argument `bench`, it also builds the floor, a minimal server that the benchmarks compare Hayward with.
# If HAYWARD_BUILD names the folder of a finished build, nothing is built.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ -z "${HAYWARD_BUILD:-}" ] && [ -e build ] && [ ! -w build ]; then
  echo "error: build belongs to another user, perhaps after a run with sudo; delete it or change its owner" >&2
  exit 1
fi
tools/install_dependencies.sh "${1:-build}"
[ -z "${HAYWARD_BUILD:-}" ] || exit 0
if [ "${1:-}" = bench ]; then
  cmake --preset release -DHAYWARD_TESTS=ON
  exec cmake --build build --target hayward floor
fi
[ -f build/build.ninja ] || cmake --preset release -DHAYWARD_TESTS=OFF
cmake --build build --target hayward
