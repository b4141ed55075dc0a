#!/usr/bin/env bash
# Builds Hayward and runs a controller on 127.0.0.1:9093, with its status page on 127.0.0.1:9404 if that port is free. On the
# first run, it also installs the packages for building and formats the data directory.
#
# Run it as your normal user: it uses sudo only to install packages. Environment variables for the first run:
#   HAYWARD_DATA   data directory (default: hayward-data in this repository)
#   HAYWARD_PORT   port of the controller (default: 9093)
#   KAFKA_RELEASE  the oldest release of the brokers, for example 4.1 (default: the newest that Hayward supports)
# For every run:
#   HAYWARD_HTTP_PORT  port of the status page (default: 9404)
#   HAYWARD_BUILD      folder of a finished build, which is then used without building
# All arguments are passed on to `hayward run`, for example: --override broker.session.timeout.ms=6000
set -euo pipefail
case "${1:-}" in -h | --help) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "$0"; exit 0 ;; esac

repository=$(cd "$(dirname "$0")/.." && pwd)
"$repository/tools/check_system.sh"
data=$(realpath -m "${HAYWARD_DATA:-$repository/hayward-data}")
hayward=$(realpath -m "${HAYWARD_BUILD:-$repository/build}")/hayward
cd "$repository"
if [ -e "$data" ] && [ ! -w "$data" ]; then
  echo "error: $data belongs to another user, perhaps after a run with sudo; delete it or change its owner" >&2
  exit 1
fi
tools/build.sh build

config=$data/server.properties
if [ ! -f "$config" ]; then
  mkdir -p "$data"
  cat > "$config" <<PROPERTIES
process.roles=controller
node.id=3000
listeners=CONTROLLER://127.0.0.1:${HAYWARD_PORT:-9093}
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:${HAYWARD_PORT:-9093}
log.dirs=$data/log
PROPERTIES
fi
if [ ! -f "$data/log/meta.properties" ]; then
  "$hayward" format -t "$("$hayward" random-uuid)" -c "$config" --standalone ${KAFKA_RELEASE:+--release-version "$KAFKA_RELEASE"}
elif [ -n "${KAFKA_RELEASE:-}" ]; then
  echo "note: KAFKA_RELEASE only has an effect on the first run. To change the release, delete $data and run this again"
fi

address=$(sed -n 's/^controller.quorum.bootstrap.servers=//p' "$config")
if [ -n "${HAYWARD_PORT:-}" ] && [ "$address" != "127.0.0.1:$HAYWARD_PORT" ]; then
  echo "note: HAYWARD_PORT is ignored, because $config already has the address $address"
fi

# The page must never keep the controller from starting, so it is left out if something listens on its port.
page_port=${HAYWARD_HTTP_PORT:-9404}
page=()
if grep -q '^[[:space:]]*hayward\.http\.listener' "$config" || [[ $* == *hayward.http.listener=* ]]; then
  page_hint="as hayward.http.listener says"
elif ! [[ $page_port =~ ^[1-9][0-9]{0,4}$ && $page_port -le 65535 ]]; then
  echo "error: HAYWARD_HTTP_PORT: expected a port from 1 to 65535, found $page_port" >&2
  exit 2
elif [ "${address##*:}" = "$page_port" ] || timeout 2 bash -c ": < /dev/tcp/127.0.0.1/$page_port" 2> /dev/null || [ $? = 124 ]; then
  page_hint="none, because port $page_port is in use; HAYWARD_HTTP_PORT chooses another one"
else
  page=(--override "hayward.http.listener=127.0.0.1:$page_port")
  page_hint=http://127.0.0.1:$page_port
fi
cat <<HINT

Controller: $address    Cluster id: $(sed -n 's/^cluster.id=//p' "$data/log/meta.properties")
Status page: $page_hint
Settings and data: $data
docs/start.md shows how to connect a Kafka broker. Press Ctrl+C to stop the controller.

HINT
exec "$hayward" run -c "$config" "${page[@]}" "$@"
