#!/usr/bin/env bash
# Installs the packages that Hayward needs on Debian 12 or 13. The argument `build` (default) installs what is needed to build
# and run Hayward. `demo` adds what real brokers need, `quick` what the quick form of the tests needs, and `test` what all
# tests need. `bench` is for the benchmarks. `arm64` adds the cross compiler and the emulator for the builds for arm64.
# `package` adds a JDK, which the archive, the Debian package and the image need for hayward.jar. `arm64` includes it.
# `quick`, `bench` and `test` also install the libraries of tests/requirements.txt into .venv, for the python3 in the PATH.
# If all packages are installed, the script does nothing and needs neither root nor a network.
set -euo pipefail
"$(dirname "$0")/check_system.sh"

build=(g++ ccache cmake ninja-build pkg-config git ca-certificates tzdata dpkg-dev file python3
       liburing-dev libmimalloc-dev libsimdjson-dev libcli11-dev libspdlog-dev libfmt-dev libssl-dev
       libpcre2-dev libunistring-dev libcurl4-openssl-dev libkrb5-dev libmicrohttpd-dev libyaml-cpp-dev)
arm64=(clang-19 lld-19 llvm-19 qemu-user)
jdk=()
# Each release of Debian has another JDK, and Kafka runs with any from 17 on.
has_jdk() { [[ $(javac -version 2>&1) =~ javac\ ([0-9]+) ]] && ((BASH_REMATCH[1] >= 17)); }
[[ ${1:-build} == build ]] || has_jdk || jdk=(default-jdk-headless)
demo=(maven kcat "${jdk[@]}")
quick=(lld-19 libgtest-dev libbenchmark-dev python3-venv libfuse-dev "${demo[@]}")
bench=(iproute2 iptables haproxy)
test=(clang-19 clang-format-19 libclang-rt-19-dev openssl procps strace krb5-kdc krb5-admin-server podman runc
      "${bench[@]}" prometheus chromium systemd patch llvm-19 clang-tidy-22 libclang-rt-22-dev shellcheck
      zsh groff-base logrotate lintian zstd checkstyle librdkafka-dev)
[ -n "${HAYWARD_OTHER_SYSTEMS:-}" ] && test+=(debootstrap)
[ -n "${HAYWARD_LONG:-}" ] && test+=(qemu-system-x86)
[ -n "${HAYWARD_LONG:-}" ] && ! command -v busybox >/dev/null && test+=(busybox)
[ -n "${HAYWARD_LONG:-}" ] && ! command -v npm >/dev/null && test+=(nodejs npm) # for the application with KafkaJS

case "${1:-build}" in
  build) packages=("${build[@]}") ;;
  package) packages=("${build[@]}" "${jdk[@]}") ;;
  arm64) packages=("${build[@]}" "${jdk[@]}" "${arm64[@]}") ;;
  demo) packages=("${build[@]}" "${demo[@]}") ;;
  quick) packages=("${build[@]}" "${quick[@]}") ;;
  bench) packages=("${build[@]}" "${quick[@]}" "${bench[@]}") ;;
  test) packages=("${build[@]}" "${quick[@]}" "${test[@]}") ;;
  *) echo "usage: $0 [build | package | arm64 | demo | quick | bench | test]" >&2; exit 2 ;;
esac

install_python_libraries() {
  [[ ${1:-build} =~ ^(quick|bench|test)$ ]] || return 0
  cd "$(dirname "$0")/.."
  local python=python3 wanted
  # The first python3 in the PATH can be an old one. Debian's own is new enough.
  python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null || python=/usr/bin/python3
  # The scripts of an environment name its folder, so it cannot be moved.
  wanted=$("$python" -c 'import sys; print(sys.version_info[:2])' && pwd -P && grep -v '^#' tests/requirements.txt)
  if [ -x .venv/bin/python3 ] && [ "$(cat .venv/installed 2>/dev/null)" = "$wanted" ]; then return 0; fi
  echo "Installing the Python libraries of the tests into .venv"
  "$python" -m venv --clear .venv
  .venv/bin/pip install --quiet --disable-pip-version-check --requirement tests/requirements.txt
  echo "$wanted" > .venv/installed
}

is_installed() { [ "$(dpkg-query -W -f '${Status}' "$1" 2>/dev/null)" = "install ok installed" ]; }

# apt prints hundreds of lines, which only matter if it fails.
apt_get() {
  local output
  output=$("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q "$@" 2>&1) || { echo "$output" >&2; exit 1; }
}

install_packages() {
  if ! command -v apt-get >/dev/null; then
    echo "note: this is not a Debian system. If the build fails, install the equivalents of these packages: ${packages[*]}" >&2
    return 0
  fi
  local missing=() as_root=()
  for package in "${packages[@]}"; do is_installed "$package" || missing+=("$package"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  if [ "$(id -u)" != 0 ]; then
    if ! command -v sudo >/dev/null; then
      echo "error: these packages are missing, and there is no sudo to install them. Run as root:" >&2
      echo "  apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 1
    fi
    as_root=(sudo)
  fi
  echo "Installing packages: ${missing[*]}"
  apt_get update
  apt_get install -y --no-install-recommends "${missing[@]}"
}

install_packages
install_python_libraries "$@"
