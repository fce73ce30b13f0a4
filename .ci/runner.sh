# shellcheck shell=bash
# Runs stages under time limits, and reports on them. A stage is given as NAME:MINUTES.

# find_stage NAME STAGE…: prints the stage with that name.
find_stage() {
  local name="$1" stage
  shift

  for stage in "$@"; do
    if [ "${stage%:*}" = "$name" ]; then
      echo "$stage"
      return 0
    fi
  done

  echo "unknown stage $name; .ci/run --list names them" >&2
  return 1
}

# run_stage FILE STAGE: runs the function stage_NAME of that file in a shell of its own, which stops at the first error.
# The output goes through a file, because a pipe would stay open if the stage left a process behind.
run_stage() {
  local file="$1" name="${2%:*}" minutes="${2#*:}" begin=$SECONDS status outcome=ok reason=''
  local log="$SCRATCH/$name.log"

  printf '\n=== %s\n' "$name"
  : > "$log"
  # shellcheck disable=SC2016
  timeout --verbose --kill-after=30 "${minutes}m" bash -euo pipefail -c 'source "$0"; "$1"' \
    "$file" "stage_${name//-/_}" < /dev/null >> "$log" 2>&1 &
  running=$!
  tail --lines=+1 --follow --sleep-interval=0.1 --pid=$running "$log"
  wait $running
  status=$?
  running=''

  if [ $status -ne 0 ]; then
    outcome=FAILED
    reason=", exit status $status"
    if grep -aq '^timeout: sending signal' "$log"; then reason=", stopped at its limit of $minutes minutes"; fi
    failed_stages+=("$name")
  fi
  printf '%-6s %s (%s s%s)\n' "$outcome" "$name" $((SECONDS - begin)) "$reason" >> "$SCRATCH/report"
  return $status
}

# count_tests LOG…: prints the numbers of passed, failed and skipped tests. It adds up the closing lines of Node's test
# runner, of GoogleTest, and those of the form `3 passed, 0 failed`.
count_tests() {
  cat "$@" | tr -d '\r' | sed $'s/\e\\[[0-9;]*m//g' | awk '
    NF == 3 && ($1 == "ℹ" || $1 == "#") && $3 ~ /^[0-9]+$/ { count[$2] += $3 }
    /^[0-9]+ passed, [0-9]+ failed/ { count["pass"] += $1; count["fail"] += $3; count["skipped"] += $5 }
    /^\[  PASSED  \] [0-9]+ test/ { count["pass"] += $4 }
    /^\[  FAILED  \] [0-9]+ test/ { count["fail"] += $4 }
    /^\[  SKIPPED \] [0-9]+ test/ { count["skipped"] += $4 }
    END { print count["pass"] + 0, count["fail"] + count["cancelled"], count["skipped"] + 0 }'
}

# print_skips NAME: prints what a stage has skipped. Node's test runner gives the reason on the same line, as mete's
# scripts do; the runner of real clients gives it on the next.
print_skips() {
  awk -v stage="$1" '
    /^skipped / { subject = $0; getline; sub(/^ +/, ""); print stage ": " subject ": " $0; next }
    /^ *﹣ |SKIPPED/ { sub(/^ +/, ""); print stage ": " $0 }' "$SCRATCH/$1.log"
}

# print_report NAME…: repeats the end of each failed stage, then prints the skips, the stages and the totals.
print_report() {
  local name passed failed skipped

  for name in "${failed_stages[@]}"; do
    printf '\n=== the end of %s, which failed\n' "$name"
    tail --lines=60 "$SCRATCH/$name.log"
  done

  printf '\n=== skipped\n'
  for name in "$@"; do print_skips "$name"; done | grep . || echo nothing

  printf '\n=== stages\n'
  cat "$SCRATCH/report"

  read -r passed failed skipped < <(count_tests "$SCRATCH"/*.log)
  # A stage can fail outside of a test, as by a hang.
  if [ "$failed" -lt ${#failed_stages[@]} ]; then failed=${#failed_stages[@]}; fi
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" -eq 0 ]
}

# run_stages FILE SETUP STAGE…: the stages run only if SETUP has succeeded. Returns 0 if nothing has failed.
run_stages() {
  local file="$1" setup="$2" stage names=("${2%:*}")
  shift 2

  # Other users must be able to run the versions of Node that stages install here.
  SCRATCH="$(mktemp -d)"
  chmod 755 "$SCRATCH"
  export SCRATCH
  failed_stages=()
  running=''
  trap 'if [ -n "$running" ]; then kill "$running"; fi; rm -rf "$SCRATCH"' EXIT

  if run_stage "$file" "$setup"; then
    for stage in "$@"; do
      run_stage "$file" "$stage"
      names+=("${stage%:*}")
    done
  fi
  print_report "${names[@]}"
}
