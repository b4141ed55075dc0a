#!/usr/bin/env bash
# Installs the packages for testing, builds, and runs the quick form of the tests. --all runs what CI runs, and --help shows how
# to select tests. The last line of the output is "N passed, N failed, N skipped".
set -euo pipefail
repository=$(dirname "$0")/..
"$repository/tools/install_dependencies.sh" quick # tests/run.py installs the other packages if the selected tests need them
exec "$repository/.venv/bin/python3" "$repository/tests/run.py" "$@"
