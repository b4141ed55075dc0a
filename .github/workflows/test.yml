# Runs CI for each pull request. See docs/internals/testing.md.
name: Test

on: pull_request

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {debian: 12, command: .ci/run}
          - {debian: 13, command: tools/test.sh} # all stages have only been tried on Debian 12
    runs-on: ubuntu-24.04
    container:
      image: debian:${{ matrix.debian }}
      # The tests need io_uring, namespaces and mounts, which Docker forbids by default, and a first process that reaps orphans.
      options: --privileged --init
    timeout-minutes: 90
    steps:
      # Some tests ask git for the list of files, and without git the checkout is not a repository.
      - name: Install git
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-debian-${{ matrix.debian }}
          path: build/test-logs
