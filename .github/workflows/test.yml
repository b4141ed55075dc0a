# Runs the quick form of the tests for each pull request. See docs/internals/testing.md.
name: Test

on: pull_request

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  quick:
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    runs-on: ubuntu-24.04
    container:
      image: debian:${{ matrix.debian }}
      # The tests need io_uring, which Docker's default profile forbids, and a first process that reaps orphans.
      options: --security-opt seccomp=unconfined --init
    timeout-minutes: 60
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
      - run: tools/test.sh
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-debian-${{ matrix.debian }}
          path: build/test-logs
