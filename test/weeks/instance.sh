# The program of all tasks of a play. It appends what it sees to the file $WITNESS, one line an event.
#
#   instance.sh service           reports at its start and on SIGUSR1
#   instance.sh batch STATUS…     exits with the status of its index; the first $GATED indices wait for SIGUSR2

report() {
  echo "$1 $METE_JOB $METE_INDEX $$ $METE_HOST $2" >> "$WITNESS"
}

# Reports the sent files, and the rows in the volume after adding one.
inspect() {
  rows=''
  if [ -n "$VOLUME" ]; then
    writes=$((writes + 1))
    printf '%s,' "$$.$writes" >> "$VOLUME/rows" || rows=unwritable
    [ -n "$rows" ] || read -r rows < "$VOLUME/rows"
  fi

  read -r owner < assets/owner
  [ "$owner" = $$ ] || folder=changed
  [ ! -e .env ] || folder=ignored-file

  sum=$(md5sum < assets/blob)
  report "$1" "$RELEASE ${sum%% *} $folder $rows"
}

# The shell runs traps during `wait`, but not during a command.
idle() {
  sleep 3600 > /dev/null 2>&1 &
  while [ -z "$released" ] && kill -0 $!; do wait $!; done
  kill $!
}

trap 'report end; exit 143' TERM

if [ "$1" = service ]; then
  [ -z "$CRASH" ] || exit 1

  folder=own
  read -r owner < assets/owner
  [ "$owner" = nobody ] || folder=used
  echo $$ > assets/owner

  echo "output of $METE_JOB"
  trap 'inspect look' USR1
  inspect start
  : > ready
  idle
else
  shift $((METE_INDEX + 1))
  trap 'released=yes' USR2
  report start "$METE_SCHEDULED"
  [ "$METE_INDEX" -ge "$GATED" ] || idle

  echo "output of $METE_JOB.$METE_INDEX"
  report done
  exit "$1"
fi
