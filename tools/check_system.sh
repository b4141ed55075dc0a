#!/bin/sh
# Fails with one sentence on a system that cannot build Hayward. The other scripts call this before they install anything, so it uses
# only what every shell has. It passes if HAYWARD_BUILD names a finished build, or if HAYWARD_ANY_SYSTEM is set.
[ -z "${HAYWARD_BUILD:-}${HAYWARD_ANY_SYSTEM:-}" ] || exit 0

# A derivative names the release of Debian that was being developed when it was made. Ubuntu 22.04, with g++ 11, says bookworm/sid.
case $(cat /etc/debian_version 2> /dev/null) in
  '' | [0-9].* | 1[01].* | stretch* | buster* | bullseye* | bookworm/sid)
    echo "error: this script needs Debian 12 or 13, so on this system, use the commands at the top of the file Dockerfile instead." >&2
    exit 1
    ;;
esac
