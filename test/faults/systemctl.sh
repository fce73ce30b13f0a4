#!/bin/bash
# Imitates `systemctl start|stop|restart|enable --now UNIT` on a machine without systemd. It follows the real unit file:
# its user, variables, state directory, command, and restarts after a failure. The log is /var/lib/units/NAME.log.
set -eu

action=$1
unit=${*: -1}
name=$(basename "$unit" .service)
state=/var/lib/units/$name
mkdir -p /var/lib/units

values() {
  sed -n "s/^$1=//p" "$state.service" | sed "s/%p/$name/g; s|/usr/bin/node|/opt/node|"
}

stop() {
  [ -e "$state.pid" ] || return 0

  local pid
  pid=$(cat "$state.pid")
  rm "$state.pid"
  kill "$pid" 2> /dev/null || return 0
  while [ -e "/proc/$pid" ]; do sleep 0.1; done
}

supervise() {
  local user file
  user=$(values User)
  user=${user:-root}

  set -a
  eval "$(values Environment)"
  for file in $(values EnvironmentFile); do . "${file#-}"; done
  set +a
  for file in $(values StateDirectory); do install -d -o "$user" "/var/lib/$file"; done

  cd /
  while true; do
    eval "setpriv --reuid $user --regid $user --init-groups $(values ExecStart) &"
    echo $! > "$state.pid"
    if wait $! || [ ! -e "$state.pid" ]; then return; fi
    sleep 2
  done
}

cp "/etc/systemd/system/$name.service" "$state.service" 2> /dev/null || cp "/lib/systemd/system/$name.service" "$state.service"

if [ "$action" = stop ] || [ "$action" = restart ]; then stop; fi
if [ "$action" != stop ]; then supervise >> "$state.log" 2>&1 < /dev/null & fi
