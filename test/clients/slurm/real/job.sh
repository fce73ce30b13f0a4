#!/bin/sh
# The job of every client. Its argument says how it ends; the test creates the file `go` after it has killed the master.
cd "$(dirname "$0")" || exit
echo "$SLURM_JOB_ID" > "$1.tmp" && mv "$1.tmp" "$1.id"
case "$1" in timeout | cancel) exec sleep 600 ;; esac
until [ -e go ]; do sleep 0.2; done
[ "$1" = succeed ] || exit 3
