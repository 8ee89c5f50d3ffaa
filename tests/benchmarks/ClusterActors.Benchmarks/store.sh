# Part of run.sh: business data (handler data) on one disk and on two, against redis-server that syncs every write; its memory; a restore.
# shellcheck shell=bash disable=SC2034,SC2154

STORE_SETTLE=${STORE_SETTLE:-20} # seconds of load before the first width that do not count: the just-in-time compiler settles
STORE_WARM=${STORE_WARM:-4}      # and before each width
readonly STORE_WIDTHS='1 16 128' # clients, one request in flight each
readonly STORE_MEMORY=300        # MB
readonly STORE_RESTORE=$(((STORE_ENTRIES + 49999) / 50000)) # seconds: 20 for a million
readonly SLOW_SYNC=5000          # us that each sync takes longer in store-slow

on_a_disk() { # what is kept in memory is synced for nothing
  local kind
  kind=$(stat -f -c %T "$work")
  [[ $kind != tmpfs && $kind != ramfs ]] && return 0
  say "$work is on $kind: set TMPDIR to a folder on a disk"
  return 1
}

data_node() { # WAIT_FOR SETTING... : a node with handler data, or data_handler if that is set, its processors as asked for
  local processors=sleep
  [[ $PROCESSORS == node ]] && processors=awake
  start_node "$@" "worker.handler=${data_handler:-data}" "worker.processors=$processors"
}

keep_awake() { # until this script ends: what tuned and others do as well
  [[ $PROCESSORS == both && -z ${awake:-} ]] || return 0
  exec {awake}>/dev/cpu_dma_latency && printf '\0\0\0\0' >&"$awake"
}

start_redis() { # OPTION... : durable as the store is, every write is synced before it is answered
  command -v redis-server >/dev/null || { say 'redis-server is not installed, and there is nothing to compare with (Debian: apt install redis-server)'; return 1; }
  next_port
  mkdir -p "$work/redis-$last_port"
  start "redis-$last_port" "$last_port" redis-server --port "$last_port" --bind 127.0.0.1 --dir "$work/redis-$last_port" \
    --appendonly yes --appendfsync always --save '' --daemonize no "$@"
}

storeload() { # NAME OPTION... : sets line to what storeload printed
  local name=$1
  shift
  line=$("$work/storeload" --label "$name" "$@")
  [[ -n $line ]] || { say "storeload printed nothing for $name"; return 1; }
}

until_served() { # PORT OPTION... : until one request succeeds; the store may still be opening when the port is open
  local port=$1 tries
  shift
  for ((tries = 0; tries < 600 + STORE_RESTORE * 20; tries++)); do
    timeout 5 "$work/storeload" -p "$port" --count 1 "$@" >/dev/null 2>&1 && return 0
    kill -0 "$server_pid" 2>/dev/null || break
    sleep 0.05
  done
  say "port $port serves nothing"
  return 1
}

store_pair() { # SCENARIO CLIENTS PAIR COPIES : Redis, the node, the bare server; adds to ratios, costs, bare_ratios, bare_costs, shown_each, shown_cost, shown_median, shown_slow and errors
  local each cost p50 p99
  local -a common=(-c "$2" -w 0.2 -t "$SECONDS_EACH" --copies "$4")

  # The node lets the processors sleep a second after its last client.
  [[ $PROCESSORS == node ]] && sleep 1.5
  storeload redis -p "$redis_port" --redis "${common[@]}" "${redis_pids[@]/#/--pid=}" || return 1
  each=$(value per_s "$line") cost=$(value srv_cpu_us_each "$line") p50=$(value p50_us "$line") p99=$(value p99_us "$line")
  errors=$((errors + $(value errors "$line")))
  storeload node -p "$node_port" "${common[@]}" "${node_pids[@]/#/--pid=}" || return 1
  errors=$((errors + $(value errors "$line")))
  { at_most "$each" 0 || at_most "$cost" 0; } && { say 'redis-server did nothing that could be measured'; return 1; }
  ratios+=("$(quotient "$(value per_s "$line")" "$each")")
  costs+=("$(quotient "$(value srv_cpu_us_each "$line")" "$cost")")
  shown_each+=("$(value per_s "$line")/$each") shown_cost+=("$(value srv_cpu_us_each "$line")/$cost")
  shown_median+=("$(value p50_us "$line")/$p50") shown_slow+=("$(value p99_us "$line")/$p99")
  say "  $1, $2 clients, pair $3: writes a second ${shown_each[-1]}, CPU us ${shown_cost[-1]}, median us ${shown_median[-1]}, p99 us ${shown_slow[-1]}"
  storeload bare -p "$bare_port" "${common[@]}" "${bare_pids[@]/#/--pid=}" || return 1
  bare_ratios+=("$(quotient "$(value per_s "$line")" "$each")") bare_costs+=("$(quotient "$(value srv_cpu_us_each "$line")" "$cost")")
}

store_compare() { # SCENARIO COPIES CPU_GOAL GOAL_OF_EACH_WIDTH... : redis_port and redis_pids against those of node and bare
  local scenario=$1 copies=$2 cpu_goal=$3 goal clients pair errors ratio
  local -a ratios costs bare_ratios bare_costs shown_each shown_cost shown_median shown_slow
  shift 3
  storeload node -p "$node_port" -c 128 -w 0 -t "$STORE_SETTLE" --copies "$copies" || return 1
  for clients in $STORE_WIDTHS; do
    goal=$1 && shift
    ratios=() costs=() bare_ratios=() bare_costs=() shown_each=() shown_cost=() shown_median=() shown_slow=() errors=0
    storeload redis -p "$redis_port" --redis -c "$clients" -w 0 -t "$STORE_WARM" --copies "$copies" || return 1
    storeload node -p "$node_port" -c "$clients" -w 0 -t "$STORE_WARM" --copies "$copies" || return 1
    for ((pair = 1; pair <= STORE_PAIRS; pair++)); do
      store_pair "$scenario" "$clients" "$pair" "$copies" || return 1
    done
    ratio=$(median "${ratios[@]}")
    record "$scenario" "$clients clients, node/redis, writes a second: ${shown_each[*]}; median us: ${shown_median[*]}; p99 us: ${shown_slow[*]}" \
      "$(printf '%.2fx (bare server %.2fx)' "$ratio" "$(median "${bare_ratios[@]}")")" ">= ${goal}x" "$(verdict "$goal" "$ratio" "$errors")"
    ratio=$(median "${costs[@]}")
    ((clients == 128)) && record "$scenario" "$clients clients, node/redis, CPU us a write: ${shown_cost[*]}" \
      "$(printf '%.2fx (bare server %.2fx)' "$ratio" "$(median "${bare_costs[@]}")")" "<= ${cpu_goal}x" "$(verdict "$ratio" "$cpu_goal" "$errors")"
    say "  $scenario, $clients clients: CPU a write $(printf '%.2fx' "$ratio") of Redis"
  done
}

store_local() {
  local redis_port bare_port node_port
  local -a redis_pids bare_pids node_pids
  on_a_disk && keep_awake && start_redis || return 1
  redis_port=$last_port redis_pids=("$server_pid")
  start_bare store bare-local.data || return 1
  bare_port=$last_port bare_pids=("$server_pid")
  data_node business || return 1
  node_port=$business_port node_pids=("$server_pid")
  until_served "$node_port" && store_compare store-local 0 0.8 1.2 1.7 1.6
}

start_pair() { # a manager and two workers, each with a copy of the other's data; sets manager_port, node_port and node_pids: the worker that is written to comes first
  start_node cluster clustersRole=2 node=manager "$with_secret" || return 1
  manager_port=$cluster_port node_pids=("$server_pid")
  data_node business clustersRole=1 node=keeper "$with_secret" "clustersServer=[\"127.0.0.1:$manager_port\"]" || return 1
  node_pids=("$server_pid" "${node_pids[@]}")
  start_writer business || return 1
  node_port=$business_port node_pids=("$server_pid" "${node_pids[@]}")
  until_served "$node_port" --copies 1
}

start_writer() { # WAIT_FOR=business|cluster : with its data in one folder for each fleet, under any ports
  data_node "$1" clustersRole=1 node=writer "$with_secret" "clustersServer=[\"127.0.0.1:$manager_port\"]" "dataDirectory=\"$work/writer-$manager_port\""
}

store_one() {
  local redis_port bare_port manager_port node_port
  local -a redis_pids bare_pids node_pids
  on_a_disk && keep_awake && start_redis || return 1
  redis_port=$last_port redis_pids=("$server_pid")
  start_redis --replicaof 127.0.0.1 "$redis_port" || return 1
  redis_pids+=("$server_pid")
  until_served "$redis_port" --redis --copies 1 && start_bare copy bare-copy.data || return 1
  bare_pids=("$server_pid")
  start_bare store bare-one.data "$last_port" || return 1
  bare_port=$last_port bare_pids+=("$server_pid")
  start_pair && store_compare store-one 1 0.7 1.3 2.0 1.8
}

slow_node() { # COMMAND... : a node with handler data, each of whose syncs returns late
  local syncs=fsync,fdatasync,pwritev2
  local -a node=(strace -D -f --seccomp-bpf -o /dev/null -e "trace=$syncs" -e "inject=$syncs:delay_exit=$SLOW_SYNC" "$@")
  data_node business && until_served "$business_port" && storeload node -p "$business_port" -c 128 -w 0 -t "$STORE_SETTLE"
}

store_slow() { # against an earlier version
  local earlier_port clients pair each ratio errors
  local -a earlier ratios shown
  [[ -n $BASELINE ]] || { say '  skipped: set BASELINE to the command of an earlier version (tests/benchmarks/README.md)'; return 0; }
  command -v strace >/dev/null || { say 'strace is not installed, which makes the syncs slow (Debian: apt install strace)'; return 1; }
  read -r -a earlier <<<"$BASELINE"
  on_a_disk && slow_node "${earlier[@]}" || return 1
  earlier_port=$business_port
  slow_node "${node[@]}" || return 1
  for clients in $STORE_WIDTHS; do
    ratios=() shown=() errors=0
    for ((pair = 1; pair <= STORE_PAIRS; pair++)); do
      storeload baseline -p "$earlier_port" -c "$clients" -w 0.2 -t "$SECONDS_EACH" || return 1
      each=$(value per_s "$line") errors=$((errors + $(value errors "$line")))
      storeload node -p "$business_port" -c "$clients" -w 0.2 -t "$SECONDS_EACH" || return 1
      ratios+=("$(quotient "$(value per_s "$line")" "$each")") shown+=("$(value per_s "$line")/$each") errors=$((errors + $(value errors "$line")))
    done
    ratio=$(median "${ratios[@]}")
    record store-slow "$clients clients, node/baseline, writes a second: ${shown[*]}" "$(printf '%.2fx' "$ratio")" '>= 1.0x' "$(verdict 1.0 "$ratio" "$errors")"
  done
}

store_restore() {
  local manager_port node_port begun seconds seen
  local -a node_pids
  on_a_disk && start_pair || return 1
  storeload node -p "$node_port" -c 16 -d 64 --count "$STORE_ENTRIES" --copies 1 || return 1
  [[ $(value errors "$line") == 0 ]] || { say "$(value errors "$line") writes were not acknowledged by the copy"; return 1; }
  say "  store-restore: written with a copy in $(value seconds "$line") s, the slowest write took $(value max_us "$line") us"
  kill -KILL "${node_pids[0]}" && wait "${node_pids[0]}" 2>/dev/null
  rm -rf "$work/writer-$manager_port"

  "${node[@]}" backup status writer --watch --json --secret-file "$secret" -m "127.0.0.1:$manager_port" >"$work/watched" 2>/dev/null &
  running+=("$!")
  begun=$EPOCHREALTIME
  start_writer cluster && until_served "$business_port" --get || return 1
  seconds=$(awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.2f", b - a }')
  seen=$(grep -o '"state":"restoring"[^}]*"done":[0-9]*' "$work/watched" | grep -o '[0-9]*$' | sort -nu | tr '\n' ' ')
  storeload node -p "$business_port" -c 16 -t "$SECONDS_EACH" --get --keys "$STORE_ENTRIES" || return 1
  record store-restore "$STORE_ENTRIES entries of 100 bytes, from the start of the process until one is read; entries shown meanwhile: ${seen:-none}; $(value done "$line") reads after it" \
    "$seconds s" "< $STORE_RESTORE s" "$(verdict "$seconds" "$STORE_RESTORE" "$(value errors "$line")")"
}

store_move() { # backup adopt and backup restore, between two workers that run
  local manager_port node_port lines
  local -a node_pids
  on_a_disk && start_pair && storeload node -p "$node_port" -c 16 -d 64 --count "$STORE_ENTRIES" --copies 1 || return 1
  lines=$(dotnet "$benchmarks" store-move "$manager_port" "$secret" writer keeper) || return 1
  while read -r line; do
    record_without_goal store-move "backup $(value kind "$line") with $STORE_ENTRIES entries, pause of a client that writes" "$(value pause_s "$line") s" 0
  done <<<"$lines"
}

resident_mb() { awk '/^VmRSS/ { printf "%.0f", $2 * 1024 / 1000000 }' "/proc/$1/status"; }

store_memory() {
  local empty full again begun seconds
  local -a settings=(worker.handler=data "dataDirectory=\"$work/store\"")
  on_a_disk || return 1
  start_node business "${settings[@]}" && until_served "$business_port" || return 1
  sleep "$SECONDS_EACH"
  empty=$(resident_mb "$server_pid")
  storeload node -p "$business_port" -c 16 -d 64 --count "$STORE_ENTRIES" --pid "$server_pid" || return 1
  full=$(resident_mb "$server_pid")
  say "  store-memory: written in $(value seconds "$line") s, $(value srv_cpu_us_each "$line") us of CPU each"
  stop "$server_pid"

  begun=$EPOCHREALTIME
  start_node business "${settings[@]}" && until_served "$business_port" --get || return 1
  seconds=$(awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.2f", b - a }')
  storeload node -p "$business_port" -c 16 -t "$SECONDS_EACH" --get --keys "$STORE_ENTRIES" || return 1
  again=$(resident_mb "$server_pid")
  say "  store-memory: empty $empty MB, filled $full MB, started again $again MB after $seconds s"
  record store-memory "$STORE_ENTRIES entries of 100 bytes written: $full MB, empty $empty MB" \
    "$((full - empty)) MB more" "< $STORE_MEMORY MB" "$(verdict $((full - empty)) $((STORE_MEMORY - 1)) "$(value errors "$line")")"
  record store-memory "started with them, $seconds s until one is read; after $(value done "$line") reads: $again MB" \
    "$((again - empty)) MB more" "< $STORE_MEMORY MB" "$(verdict $((again - empty)) $((STORE_MEMORY - 1)) "$(value errors "$line")")"
}
