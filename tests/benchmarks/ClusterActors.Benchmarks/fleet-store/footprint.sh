# Part of scenario fleet-store: what an idle worker holds and uses.
# shellcheck shell=bash disable=SC2034,SC2154

# The thread pool grows and shrinks by itself, so two fleets with the same design differ by a few threads.
readonly SAME_COUNT=1.1

fleet_idle() {
  local handler begun more
  local -A seconds memory disk
  for handler in data store; do
    begun=$EPOCHREALTIME
    start_node business "worker.handler=$handler" "dataDirectory=\"$work/idle-$handler\"" && until_served "$business_port" || return 1
    seconds[$handler]=$(awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.2f", b - a }')
    sleep "$SECONDS_EACH"
    memory[$handler]=$(resident_mb "$server_pid") disk[$handler]=$(du -sBMB "$work/idle-$handler" | grep -o '^[0-9]*')
    stop "$server_pid"
  done
  more=$((memory[store] - memory[data]))
  record fleet-store "idle node, store/data, memory: ${memory[store]}/${memory[data]} MB" "$more MB more" '<= 30 MB' "$(verdict "$more" 30 0)"
  more=$((disk[store] - disk[data]))
  record fleet-store "idle node, store/data, disk: ${disk[store]}/${disk[data]} MB" "$more MB more" '<= 150 MB' "$(verdict "$more" 150 0)"
  more=$(awk -v a="${seconds[data]}" -v b="${seconds[store]}" 'BEGIN { printf "%.2f", b - a }')
  record fleet-store "new node, store/data, until the first write: ${seconds[store]}/${seconds[data]} s" "$more s more" '<= 0.3 s' "$(verdict "$more" 0.3 0)"
}

entries_per_worker() { # task|fd : the median number of entries in that folder of /proc
  local pid
  local -a counts=() entries
  for pid in "${fleet_pids[@]}"; do
    entries=("/proc/$pid/$1"/*)
    counts+=("${#entries[@]}")
  done
  median "${counts[@]}"
}

fleet_partitions() {
  local partitions
  local -a threads=() descriptors=()
  for partitions in 16 "$FLEET_PARTITIONS"; do
    fleet_start 3 "fleetStore.partitions=$partitions" && fleet_fill 10000 || return 1
    sleep "$FLEET_PAUSE"
    threads+=("$(entries_per_worker task)") descriptors+=("$(entries_per_worker fd)")
    fleet_end
  done
  record_growth threads "${threads[@]}"
  record_growth descriptors "${descriptors[@]}"
}

record_growth() { # WHAT WITH_16 WITH_MANY
  local ratio
  ratio=$(quotient "$3" "$2")
  record fleet-store "$1 of a worker, $FLEET_PARTITIONS/16 partitions: $3/$2" "$(printf '%.2fx' "$ratio")" "<= ${SAME_COUNT}x" "$(verdict "$ratio" "$SAME_COUNT" 0)"
}

sleeps_per_thread() { grep -sH '^voluntary_ctxt_switches' "/proc/$1/task"/*/status; } # PID

# Each voluntary context switch is a sleep, and so a wake-up. The threads are compared one by one, because some end meanwhile.
wake_ups() { # PID : prints the wake-ups a second
  local before begun=$EPOCHREALTIME
  before=$(sleeps_per_thread "$1")
  sleep "$SECONDS_EACH"
  sleeps_per_thread "$1" | awk -v begun="$begun" -v now="$EPOCHREALTIME" '
    NR == FNR { before[$1] = $2; next } { sum += $2 - before[$1] } END { printf "%.0f", sum / (now - begun) }' <(printf '%s\n' "$before") -
}

measure_wake_ups() { # DETAIL GOAL PROTOCOL_OPTION... : only w0 is a manager too
  local rate
  fleet_launch 3 1 && until_served "${fleet_ports[0]}" "${@:3}" && until_balanced 3 || return 1
  storeload fleet "${fleet_ports[@]/#/--port=}" -c 3 --count 256 "${@:3}" || return 1
  sleep "$FLEET_PAUSE"
  rate=$(wake_ups "${fleet_pids[1]}")
  record fleet-store "wake-ups a second of an idle worker, $1" "$rate" "<= $2" "$(verdict "$rate" "$2" "$(value errors "$line")")"
  rate=$(wake_ups "${fleet_pids[0]}")
  record fleet-store "  of a worker that is a manager too; the leader is $(fleet_view .leader)" "$rate" "<= $2" "$(verdict "$rate" "$2" 0)"
  fleet_end
}

fleet_wake_ups() {
  build_project "$here" && measure_wake_ups 'without rooms' 50 || return 1
  fleet_handler="\"ClusterActors.Benchmarks.Rollout.CountingHandler, $benchmarks\"" measure_wake_ups 'with 256 rooms' 150 --rooms
}

fleet_ticks() { awk '{ ticks += $14 + $15 } END { print ticks }' $(printf '/proc/%s/stat ' "${fleet_pids[@]}"); }

fleet_scale() {
  local workers pid before spread
  local -a memory=() cpu=() sizes held
  for workers in 3 "$FLEET_WORKERS"; do
    fleet_start "$workers" && fleet_fill 1000 || return 1
    sleep "$FLEET_PAUSE"
    before=$(fleet_ticks) sizes=()
    sleep "$SECONDS_EACH"
    cpu[workers]=$(quotient $((($(fleet_ticks) - before) * 100)) $((workers * SECONDS_EACH * $(getconf CLK_TCK))))
    for pid in "${fleet_pids[@]}"; do sizes+=("$(resident_mb "$pid")"); done
    memory[workers]=$(median "${sizes[@]}")
    mapfile -t held < <(fleet_view '.partitions as $all | .workers[].node as $node | $all | map(select(.primary == $node)) | length')
    spread=$(printf '%s\n' "${held[@]}" | sort -n | awk 'NR == 1 { least = $1 } { most = $1 } END { print most ? most - least : 999 }')
    record fleet-store "$workers workers, primaries of each: ${held[*]}" "$spread apart" '<= 1' "$(verdict "$spread" 1 0)"
    fleet_end
  done
  record fleet-store "$FLEET_WORKERS workers, median memory" "${memory[FLEET_WORKERS]} MB" "<= ${memory[3]} MB" "$(verdict "${memory[FLEET_WORKERS]}" "${memory[3]}" 0)"
  record fleet-store "$FLEET_WORKERS workers, idle CPU per worker" "${cpu[FLEET_WORKERS]} %" "<= ${cpu[3]} %" "$(verdict "${cpu[FLEET_WORKERS]}" "${cpu[3]}" 0)"
}
