# Part of scenario fleet-store: how long keys accept no write during a planned move and during a failover.
# shellcheck shell=bash disable=SC2034,SC2154

readonly MOVE_PAUSE_GOAL=0.05 # seconds
readonly FAILOVER_TIMEOUT=60  # seconds

watch_pauses() { # PORT OPTIONS COMMAND... : keeps writing from 2 s before the command until it returns; sets line
  local load
  # shellcheck disable=SC2086
  "$work/storeload" -p "$1" $2 -w 1 -t 3600 >"$work/pauses" 2>"$work/pauses.log" &
  load=$!
  running+=("$load")
  sleep 2
  "${@:3}" || return 1
  kill -USR1 "$load"
  wait "$load"
  line=$(<"$work/pauses")
  [[ -n $line ]] || { cat "$work/pauses.log" >&2; return 1; }
}

kill_worker() { # VICTIM SURVIVOR : returns 2 s after every key has accepted a write again
  local deadline=$((SECONDS + FAILOVER_TIMEOUT))
  { kill -KILL "${fleet_pids[$1]}" && wait "${fleet_pids[$1]}"; } 2>/dev/null
  until timeout "$FAILOVER_TIMEOUT" "$work/storeload" -p "${fleet_ports[$2]}" -c 16 --count 256 >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { say "some keys accept no write $FAILOVER_TIMEOUT s after the kill"; return 1; }
    sleep 0.5
  done
  sleep 2
}

fleet_failover() {
  local entries offset leader victim survivor goal kind errors pauses
  for entries in $FLEET_ENTRIES; do
    for offset in 1 0; do
      fleet_start 3 && fleet_fill "$entries" && leader=$(fleet_view '.leader[1:]') || return 1
      victim=$(((leader + offset) % 3)) survivor=$(((leader + offset + 1) % 3)) goal=8 kind='a worker'
      ((offset)) || goal=12 kind='the leader'
      watch_pauses "${fleet_ports[survivor]}" '-c 256 --pauses 20' kill_worker "$victim" "$survivor" || return 1
      pauses=$line
      storeload fleet -p "${fleet_ports[survivor]}" -c 16 -d 64 --get --count "$entries" || return 1
      errors=$(value errors "$line")
      record fleet-store "kill -9 of $kind with $entries entries, $errors of them unreadable afterwards: pause of its keys" \
        "$(value pause_max_s "$pauses") s" "<= $goal s" "$(verdict "$(value pause_max_s "$pauses")" "$goal" "$errors")"
      record fleet-store '  pause of the median key, which has lost a replica' \
        "$(value pause_median_s "$pauses") s" '<= 3 s' "$(verdict "$(value pause_median_s "$pauses")" 3 0)"
      fleet_end
    done
  done
}

add_worker() { fleet_worker 1 0 0 && until_balanced 4; }

stop_worker() { kill -TERM "${fleet_pids[$1]}" && wait "${fleet_pids[$1]}" && sleep 1; }

# One key per partition and a short interval keep the load low and the resolution well below the goal.
fleet_move() {
  local entries partitions options quiet
  for entries in $FLEET_ENTRIES; do
    fleet_start 3 && fleet_fill "$entries" && until_balanced 3 && partitions=$(fleet_view '.partitions | length') || return 1
    options="-c $partitions --partitions $partitions --pauses 5"
    watch_pauses "${fleet_ports[0]}" "$options" sleep "$SECONDS_EACH" || return 1
    quiet=$(value pause_max_s "$line")
    watch_pauses "${fleet_ports[0]}" "$options" add_worker || return 1
    record_move "$entries entries, a worker joins and takes its share" "$quiet"
    watch_pauses "${fleet_ports[0]}" "$options" stop_worker 3 || return 1
    record_move "$entries entries, that worker gets SIGTERM" "$quiet"
    fleet_end
  done
}

record_move() { # DETAIL PAUSE_WITHOUT_MOVE
  local pause
  pause=$(value pause_max_s "$line")
  record fleet-store "$1: longest pause of a key in $(value seconds "$line") s; $2 s without a move" \
    "$pause s" "<= $MOVE_PAUSE_GOAL s" "$(verdict "$pause" "$MOVE_PAUSE_GOAL" "$(value errors "$line")")"
}
