# Part of scenario fleet-store: durable writes a second beside the peers, and what a write costs the workers.
# shellcheck shell=bash disable=SC2034,SC2154

# The keys are REPLICAS:CLIENTS, after the peer if there is one.
declare -A write_goals=(
  [redis:1:16]=1.2 [redis:1:128]=1.0
  [redis:default:16]=1.0 [redis:default:128]=1.2
  [etcd:default:16]=3 [etcd:default:128]=3
)
declare -A sync_goals=([1:16]=0.8 [1:128]=0.2)

fleet_writes() {
  local peer replicas copies clients
  local -a peers=() settings
  for peer in $FLEET_PEERS; do
    if command -v "${peer_program[$peer]}" >/dev/null; then
      peers+=("$peer")
    else
      record fleet-store "${peer_title[$peer]}: ${peer_program[$peer]} is not on the PATH" - - skipped
    fi
  done
  keep_awake || return 1
  for replicas in $FLEET_REPLICAS; do
    settings=()
    [[ $replicas == default ]] || settings=("backup.copies=$replicas")
    fleet_start 3 "${settings[@]}" && copies=$(fleet_view '.partitions[0].wanted + 1') || return 1
    for peer in "${peers[@]}"; do
      start_peer "$peer" && write_to_peer "$peer" -c 128 -w 0 -t 1 || return 1
    done
    write_to_fleet -c 128 -w 0 -t "$FLEET_SETTLE" || return 1
    for clients in $FLEET_CLIENTS; do
      compare_writes "$replicas:$clients" "$copies copies, $clients clients" "$clients" "${peers[@]}" \
        && count_system_calls "$replicas:$clients" "$copies copies, $clients clients" "$clients" || return 1
    done
    fleet_end
  done
}

write_to_fleet() { # OPTION... : sets line
  storeload fleet "${fleet_ports[@]/#/--port=}" "${fleet_pids[@]/#/--pid=}" --copies 1 "$@"
}

compare_writes() { # KEY TITLE CLIENTS PEER...
  local key=$1 title=$2 peer pair rate ratio goal detail errors=0
  local -a common=(-c "$3" -w 0.3 -t "$SECONDS_EACH") rates=() costs=() slow=()
  local -A peer_rates=() peer_costs=() peer_errors=() ratios=()
  shift 3
  for ((pair = 1; pair <= STORE_PAIRS; pair++)); do
    write_to_fleet "${common[@]}" || return 1
    rate=$(value per_s "$line") errors=$((errors + $(value errors "$line")))
    rates+=("$rate") costs+=("$(value srv_cpu_us_each "$line")") slow+=("$(value p99_us "$line")")
    for peer in "$@"; do
      write_to_peer "$peer" "${common[@]}" || return 1
      ratios[$peer]+=" $(quotient "$rate" "$(value per_s "$line")")" peer_rates[$peer]+=" $(value per_s "$line")"
      peer_costs[$peer]+=" $(value srv_cpu_us_each "$line")" peer_errors[$peer]=$((${peer_errors[$peer]:-0} + $(value errors "$line")))
    done
  done
  record_without_goal fleet-store "$title, writes a second: ${rates[*]}; p99 $(median "${slow[@]}") us" "$(median "${rates[@]}")" "$errors"
  record_without_goal fleet-store "$title, CPU of the workers per write" "$(printf '%.1f us' "$(median "${costs[@]}")")" "$errors"
  # shellcheck disable=SC2086
  for peer in "$@"; do
    ratio=$(median ${ratios[$peer]}) goal=${write_goals[$peer:$key]:-} peer_errors[$peer]=$((${peer_errors[$peer]} + errors))
    detail="$title, against ${peer_title[$peer]}:${peer_rates[$peer]}; its CPU per write $(printf '%.1f' "$(median ${peer_costs[$peer]})") us"
    if [[ -n $goal ]]; then
      record fleet-store "$detail" "$(printf '%.2fx' "$ratio")" ">= ${goal}x" "$(verdict "$goal" "$ratio" "${peer_errors[$peer]}")"
    else
      record_without_goal fleet-store "$detail" "$(printf '%.2fx' "$ratio")" "${peer_errors[$peer]}"
    fi
  done
}

# The kernel counts at its tracepoints. That makes every system call on the machine a little slower, so the counts have a run of their own.
count_system_calls() { # KEY TITLE CLIENTS
  local goal=${sync_goals[$1]:-} title=$2 pids=${fleet_pids[*]} tries syncs errors
  if ! perf stat -e syscalls:sys_enter_fdatasync true >/dev/null 2>&1; then
    record fleet-store "$title, syncs and sends: needs perf and the right to use tracepoints, such as root has" - - skipped
    return 0
  fi

  # perf gives up if a thread ends while it attaches. The flags 6 are RWF_DSYNC | RWF_SYNC.
  line=''
  for ((tries = 0; tries < 5 && ${#line} == 0; tries++)); do
    line=$(perf stat -x, -o "$work/counts" -p "${pids// /,}" -e syscalls:sys_enter_pwritev2 --filter 'flags & 6' \
      -e syscalls:sys_enter_fdatasync,syscalls:sys_enter_fsync,syscalls:sys_enter_sendto,syscalls:sys_enter_sendmsg \
      -e raw_syscalls:sys_enter,context-switches \
      -- "$work/storeload" "${fleet_ports[@]/#/--port=}" --copies 1 -c "$3" -w 0 -t "$SECONDS_EACH" 2>"$work/perf.log")
  done
  [[ $(value done "$line") -gt 0 ]] || { say "no write succeeded under perf: $(<"$work/perf.log")"; return 1; }
  syncs=$(per_write 'pwritev2|fdatasync|fsync') errors=$(value errors "$line")
  if [[ -n $goal ]]; then
    record fleet-store "$title, syncs per write" "$syncs" "<= $goal" "$(verdict "$syncs" "$goal" "$errors")"
  else
    record_without_goal fleet-store "$title, syncs per write" "$syncs" "$errors"
  fi
  record_without_goal fleet-store "$title, sends per write; $(per_write raw_syscalls) system calls, $(per_write context-switches) context switches" \
    "$(per_write 'sendto|sendmsg')" "$errors"
}

per_write() { # PATTERN : the sum of the matching events, divided by the writes in line
  awk -F, -v events="$1" -v writes="$(value done "$line")" '$3 ~ events { sum += $1 } END { printf "%.2f", sum / writes }' "$work/counts"
}
