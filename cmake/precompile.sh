#!/bin/sh
# Deletes the precompiled header that a command will write, and runs the command. ccache would take the old file for the input,
# in place of the headers, and so miss their changes.
set -eu
for argument in "$@"; do
  case "$argument" in
    *.gch) rm -f "$argument" ;;
  esac
done
# The preprocessor prints no definitions of macros, but a precompiled header contains them. In this mode, ccache reads the files.
export CCACHE_DEPEND=1
exec "$@"
