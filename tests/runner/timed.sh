#!/usr/bin/env bash
# Runs a command, and then prints the CPU time of it and its children, which tools/test.sh adds up.
TIMEFORMAT=$'\nCPU time: %3U s user, %3S s system'
time "$@"
code=$?
if ((code > 128 && code < 160)); then # CTest names the signal that has ended a test
  ulimit -c 0
  kill -n $((code - 128)) $$
fi
exit $code
