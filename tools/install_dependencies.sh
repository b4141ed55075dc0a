#!/usr/bin/env bash
# Installs the packages that Hayward needs on Debian 12. The argument `build` (default) installs what is needed to build
# and run Hayward. The argument `test` also installs what the tests need. If all packages are installed, the script does
# nothing and needs neither root nor a network.
set -euo pipefail

build=(g++ ccache cmake ninja-build pkg-config git ca-certificates dpkg-dev file python3
       liburing-dev libmimalloc-dev libsimdjson-dev libcli11-dev libspdlog-dev libfmt-dev libssl-dev
       libpcre2-dev libunistring-dev libcurl4-openssl-dev libkrb5-dev libmicrohttpd-dev)
test=(clang-19 clang-format-19 libclang-rt-19-dev lld-19 libgtest-dev libbenchmark-dev python3-pytest python3-pytest-xdist python3-autopep8
      openjdk-17-jdk-headless maven openssl kcat procps strace krb5-kdc krb5-admin-server python3-cryptography podman runc
      iproute2 iptables prometheus chromium python3-fusepy systemd patch llvm-19 clang-tidy-19 flake8 mypy shellcheck
      python3-yaml zsh groff-base)
[ -n "${HAYWARD_OTHER_SYSTEMS:-}" ] && test+=(debootstrap qemu-user)

packages=("${build[@]}")
[ "${1:-build}" = test ] && packages+=("${test[@]}")

if ! command -v apt-get >/dev/null; then
  echo "note: this is not a Debian system. If the build fails, install the equivalents of these packages: ${packages[*]}" >&2
  exit 0
fi

is_installed() { [ "$(dpkg-query -W -f '${Status}' "$1" 2>/dev/null)" = "install ok installed" ]; }
missing=()
for package in "${packages[@]}"; do is_installed "$package" || missing+=("$package"); done
[ ${#missing[@]} -eq 0 ] && exit 0

as_root=()
if [ "$(id -u)" != 0 ]; then
  if ! command -v sudo >/dev/null; then
    echo "error: these packages are missing, and there is no sudo to install them. Run as root:" >&2
    echo "  apt-get install --no-install-recommends ${missing[*]}" >&2
    exit 1
  fi
  as_root=(sudo)
fi
echo "Installing packages: ${missing[*]}"
"${as_root[@]}" apt-get update -q
"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}"
