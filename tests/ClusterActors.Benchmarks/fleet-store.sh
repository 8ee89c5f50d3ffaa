# Part of run.sh: the fleet store (handler store) with three workers, one replica and default settings.
# shellcheck shell=bash disable=SC2034,SC2154

FLEET_PARTS=${FLEET_PARTS:-writes failover move idle scale} # parts of fleet-store
FLEET_ENTRIES=${FLEET_ENTRIES:-1000 $STORE_ENTRIES}         # sizes of the store in the part failover
FLEET_SETTLE=${FLEET_SETTLE:-$STORE_SETTLE}                 # seconds of load before the first pair that do not count
FLEET_PAUSE=${FLEET_PAUSE:-20}                              # seconds that pauses are watched
FLEET_WORKERS=${FLEET_WORKERS:-20}                          # workers in the part scale

declare -a fleet_pids=() fleet_ports=()
fleet_managers='' fleet_folder=''

fleet_node() { # ROLE CLUSTER_PORT : starts the next worker; adds to fleet_pids and fleet_ports
  data_handler=store data_node business "node=w${#fleet_pids[@]}" "clustersRole=$1" "clustersPort=$2" "clustersServer=[$fleet_managers]" \
    "dataDirectory=\"$fleet_folder\"" http.port=0 || return 1
  fleet_pids+=("$server_pid") fleet_ports+=("$business_port")
}

fleet_start() { # WORKERS : the first three are managers too; returns when all partitions have a replica and have had time to spread
  local i tries
  local -a voters=()
  fleet_pids=() fleet_ports=() fleet_folder="$work/fleet-$last_port"
  for i in 0 1 2; do next_port; voters+=("$last_port"); done
  fleet_managers=$(printf '"127.0.0.1:%s",' "${voters[@]}") fleet_managers=${fleet_managers%,}
  for ((i = 0; i < $1; i++)); do fleet_node $((i < 3 ? 3 : 1)) "${voters[i]:-0}" || return 1; done
  for ((tries = 0; tries < 60; tries++)); do
    timeout 30 "$work/storeload" -p "${fleet_ports[0]}" -c 16 --count 256 --copies 1 >/dev/null 2>&1 && { sleep "$SECONDS_EACH"; return 0; }
    sleep 1
  done
  say 'the fleet store does not accept replicated writes'
  return 1
}

fleet_fill() { # ENTRIES
  storeload fleet "${fleet_ports[@]/#/--port=}" -c 15 -d 64 --count "$1" || return 1
  [[ $(value errors "$line") == 0 ]] || { say "$(value errors "$line") writes failed"; return 1; }
}

fleet_pauses() { # PORT COMMAND... : writes 256 keys, each on its own connection, and runs the command after 2 s; sets line
  local load
  "$work/storeload" -p "$1" -c 256 -w 0 -t "$FLEET_PAUSE" --pauses >"$work/pauses" 2>/dev/null &
  load=$!
  running+=("$load")
  sleep 2
  "${@:2}" || return 1
  wait "$load"
  line=$(<"$work/pauses")
  [[ -n $line ]]
}

fleet_writes() {
  local redis_port manager_port node_port clients goal pair redis errors ratio
  local -a node_pids ratios local_ratios shown common
  keep_awake && start_redis || return 1
  redis_port=$last_port
  start_redis --replicaof 127.0.0.1 "$redis_port" && until_served "$redis_port" --redis --copies 1 && start_pair && fleet_start 3 || return 1
  storeload fleet "${fleet_ports[@]/#/--port=}" -c 128 -w 0 -t "$FLEET_SETTLE" --copies 1 || return 1
  storeload local -p "$node_port" -c 128 -w 0 -t "$FLEET_SETTLE" --copies 1 || return 1
  for clients in 16 128; do
    goal=1.2 ratios=() local_ratios=() shown=() errors=0 common=(-c "$clients" -w 0.5 -t "$SECONDS_EACH" --copies 1)
    ((clients == 128)) && goal=1.0
    for ((pair = 1; pair <= STORE_PAIRS; pair++)); do
      storeload redis -p "$redis_port" --redis "${common[@]}" || return 1
      redis=$(value per_s "$line")
      storeload fleet "${fleet_ports[@]/#/--port=}" "${common[@]}" "${fleet_pids[@]/#/--pid=}" || return 1
      ratios+=("$(quotient "$(value per_s "$line")" "$redis")") shown+=("$(value per_s "$line")/$redis") errors=$((errors + $(value errors "$line")))
      say "  $clients clients, pair $pair: writes a second ${shown[-1]}, CPU us $(value srv_cpu_us_each "$line"), p99 us $(value p99_us "$line")"
      storeload local -p "$node_port" "${common[@]}" || return 1
      local_ratios+=("$(quotient "$(value per_s "$line")" "$redis")")
    done
    ratio=$(median "${ratios[@]}")
    record fleet-store "$clients clients, fleet/redis, writes a second: ${shown[*]}" \
      "$(printf '%.2fx (local store %.2fx)' "$ratio" "$(median "${local_ratios[@]}")")" ">= ${goal}x" "$(verdict "$goal" "$ratio" "$errors")"
  done
}

fleet_failover() {
  local entries offset leader victim goal kind errors pauses
  for entries in $FLEET_ENTRIES; do
    for offset in 1 0; do
      fleet_start 3 && fleet_fill "$entries" || return 1
      leader=$(sed -n 's/.* w\([0-2]\) (.*) is the leader at epoch \([0-9]*\).*/\2 \1/p' "$work"/node-{"${fleet_ports[0]}","${fleet_ports[1]}","${fleet_ports[2]}"}.log | sort -n | tail -n 1)
      [[ -n $leader ]] || { say 'no log names the leader'; return 1; }
      victim=$(((${leader#* } + offset) % 3)) goal=8 kind='a worker'
      ((offset)) || goal=12 kind='the leader'
      fleet_pauses "${fleet_ports[(victim + 1) % 3]}" kill -KILL "${fleet_pids[victim]}" || return 1
      pauses=$line
      storeload fleet -p "${fleet_ports[(victim + 1) % 3]}" -c 16 -d 64 --get --count "$entries" || return 1
      errors=$(value errors "$line")
      record fleet-store "kill -9 of $kind with $entries entries, $errors of them unreadable afterwards: pause of its keys" \
        "$(value pause_max_s "$pauses") s" "<= $goal s" "$(verdict "$(value pause_max_s "$pauses")" "$goal" "$errors")"
      record fleet-store '  pause of the median key, which has lost its replica' \
        "$(value pause_median_s "$pauses") s" '<= 3 s' "$(verdict "$(value pause_median_s "$pauses")" 3 0)"
      stop_all
    done
  done
}

fleet_replace() { fleet_node 1 0 && kill -TERM "${fleet_pids[2]}"; }

fleet_move() {
  fleet_start 3 && fleet_fill 1000 && fleet_pauses "${fleet_ports[0]}" fleet_replace || return 1
  record fleet-store 'a worker joins and another gets SIGTERM: longest pause of a key' \
    "$(value pause_max_s "$line") s" '<= 0.5 s' "$(verdict "$(value pause_max_s "$line")" 0.5 "$(value errors "$line")")"
}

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

fleet_ticks() { awk '{ ticks += $14 + $15 } END { print ticks }' $(printf '/proc/%s/stat ' "${fleet_pids[@]}"); }

fleet_scale() {
  local workers pid i before spread
  local -a memory=() cpu=() sizes held
  for workers in 3 "$FLEET_WORKERS"; do
    fleet_start "$workers" && fleet_fill 1000 || return 1
    sleep "$FLEET_PAUSE"
    before=$(fleet_ticks) sizes=() held=()
    sleep "$SECONDS_EACH"
    cpu[workers]=$(quotient $((($(fleet_ticks) - before) * 100)) $((workers * SECONDS_EACH * $(getconf CLK_TCK))))
    for pid in "${fleet_pids[@]}"; do sizes+=("$(resident_mb "$pid")"); done
    memory[workers]=$(median "${sizes[@]}")
    for ((i = 0; i < workers; i++)); do held+=("$(find "$fleet_folder/w$i" -mindepth 2 -maxdepth 2 -type d -name 'primary-*' | wc -l)"); done
    spread=$(printf '%s\n' "${held[@]}" | sort -n | awk 'NR == 1 { least = $1 } { most = $1 } END { print most ? most - least : 999 }')
    record fleet-store "$workers workers, primaries on each disk: ${held[*]}" "$spread apart" '<= 1' "$(verdict "$spread" 1 0)"
    stop_all
  done
  record fleet-store "$FLEET_WORKERS workers, median memory" "${memory[FLEET_WORKERS]} MB" "<= ${memory[3]} MB" "$(verdict "${memory[FLEET_WORKERS]}" "${memory[3]}" 0)"
  record fleet-store "$FLEET_WORKERS workers, idle CPU per worker" "${cpu[FLEET_WORKERS]} %" "<= ${cpu[3]} %" "$(verdict "${cpu[FLEET_WORKERS]}" "${cpu[3]}" 0)"
}

fleet_store() {
  local part
  on_a_disk || return 1
  for part in $FLEET_PARTS; do
    [[ $part =~ ^(writes|failover|move|idle|scale)$ ]] || { say "unknown part $part in FLEET_PARTS; allowed are writes failover move idle scale"; return 1; }
    say "  $part"
    "fleet_$part" || record fleet-store "$part could not be measured" - - failed
    stop_all
  done
}
