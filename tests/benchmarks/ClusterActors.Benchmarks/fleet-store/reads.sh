# Part of scenario fleet-store: the CPU of a cached read at its primary, against an echo of the same value.
# shellcheck shell=bash disable=SC2034,SC2154

readonly READ_KEYS=10000

fleet_reads() {
  local primary echo_port echo_pid depth pair echo_us read_us ratio errors
  local -a ratios shown reads common

  # With one partition, one worker is the primary of every key.
  fleet_start 3 fleetStore.partitions=1 && fleet_fill "$READ_KEYS" && primary=$(fleet_view '.partitions[0].primary[1:]') || return 1
  reads=(--get -p "${fleet_ports[primary]}" --pid "${fleet_pids[primary]}")
  start_node business worker.handler=echo http.port=0 || return 1
  echo_port=$business_port echo_pid=$server_pid
  for depth in 1 32; do
    ratios=() shown=() errors=0 common=(-c "$CONNECTIONS" -d "$depth" --keys "$READ_KEYS")
    storeload echo --echo -p "$echo_port" "${common[@]}" -w 0 -t "$(quotient "$FLEET_SETTLE" 2)" \
      && storeload fleet "${reads[@]}" "${common[@]}" -w 0 -t "$(quotient "$FLEET_SETTLE" 2)" || return 1
    for ((pair = 1; pair <= PAIRS; pair++)); do
      storeload echo --echo -p "$echo_port" --pid "$echo_pid" "${common[@]}" -w 0.1 -t "$SECONDS_EACH" || return 1
      echo_us=$(value srv_cpu_us_each "$line") errors=$((errors + $(value errors "$line")))
      at_most "$echo_us" 0 && { say 'the echo used no CPU that could be measured'; return 1; }
      storeload fleet "${reads[@]}" "${common[@]}" -w 0.1 -t "$SECONDS_EACH" || return 1
      read_us=$(value srv_cpu_us_each "$line") errors=$((errors + $(value errors "$line")))
      ratios+=("$(quotient "$read_us" "$echo_us")") shown+=("$(printf '%.2f/%.2f' "$read_us" "$echo_us")")
    done
    ratio=$(median "${ratios[@]}")
    record fleet-store "depth $depth, cached read at its primary/echo, CPU us: ${shown[*]}" "$(printf '%.2fx' "$ratio")" '<= 2x' "$(verdict "$ratio" 2 "$errors")"
  done
}
