# Part of run.sh: the start of tests/benchmarks/ClusterActors.Benchmarks.Weight beside the same application with plain SignalR, and how its idle CPU
# grows with the fleet. The scenario application compares memory and idle CPU with the peer.
# shellcheck shell=bash disable=SC2034,SC2154

WEIGHT_PARTS=${WEIGHT_PARTS:-start many}       # parts of weight
WEIGHT_WITH=${WEIGHT_WITH:-rooms}              # what the application uses: hubs, or rooms too
WEIGHT_TUNED=${WEIGHT_TUNED:-}                 # any value: publish the application precompiled, with the runtime options in its project
WEIGHT_INSTANCES=${WEIGHT_INSTANCES:-20}       # instances in the part many
WEIGHT_SETTLE=${WEIGHT_SETTLE:-120}            # seconds between the load and the idle time that counts, for the JIT compiler to finish
WEIGHT_IDLE=${WEIGHT_IDLE:-30}                 # seconds of idle time that count

launch() { # ARGUMENT... : starts an instance, and sets server_pid, http_port and begun
  next_port
  http_port=$last_port begun=$EPOCHREALTIME
  mkfifo "$work/output-$http_port"

  # A host watches its content root, and would wake for each write of the database in $work.
  (cd "$work" && exec dotnet "$application" "--contentRoot=${application%/*}" "--urls=http://127.0.0.1:$http_port" "$@") >"$work/output-$http_port" 2>&1 &
  server_pid=$!
  running+=("$server_pid")
  tee "$work/instance-$http_port.log" <"$work/output-$http_port" | while IFS= read -r line; do
    [[ $line != healthy ]] || printf '%s\n' "$EPOCHREALTIME" >"$work/healthy-$http_port"
  done &
}

await_healthy() { # PORT : sets seconds to the time since the last launch
  local tries
  for ((tries = 0; tries < 600; tries++)); do
    [[ -s $work/healthy-$1 ]] && seconds=$(difference "$(<"$work/healthy-$1")" "$begun") && return 0
    sleep 0.1
  done
  say "the instance on port $1 was not healthy within a minute; its last lines:"
  tail -n 20 "$work/instance-$1.log" >&2
  return 1
}

instance() { launch "$@" && await_healthy "$http_port"; }

postgres_instance() { instance "${in_fleet[@]}" "--fleet=$ROOMS_POSTGRES" "--ClusterActors:postgreSql:schema=$1"; } # SCHEMA

difference() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.2f", a - b }'; }

cpu_seconds() { # PID... : their CPU time so far, together
  local pid
  for pid in "$@"; do cat "/proc/$pid/stat"; done | awk -v ticks="$(getconf CLK_TCK)" '{ sum += $14 + $15 } END { print sum / ticks }'
}

core_percent() { # CPU_SECONDS_BEFORE PID... : the mean share of a core that each has used in the idle time
  awk -v used="$(difference "$(cpu_seconds "${@:2}")" "$1")" -v seconds="$WEIGHT_IDLE" -v count=$(($# - 1)) 'BEGIN { printf "%.2f", 100 * used / seconds / count }'
}

use_instance() { # PORT : 200 hub messages, and as many calls to rooms
  curl -fsS "http://127.0.0.1:$1/say/[1-200]" >/dev/null && { [[ $WEIGHT_WITH != rooms ]] || curl -fsS "http://127.0.0.1:$1/add/[1-200]" >/dev/null; }
}

record_start() { # WHAT GOAL PLAIN_SECONDS SECONDS...
  local later
  later=$(difference "$(median "${@:4}")" "$3")
  record weight "until $1 is healthy, s: ${*:4}; plain $3" "$later s later" "<= $2 s" "$(verdict "$later" "$2" 0)"
}

weight_start() {
  local round
  local -a plain=() single=() first=() joining=()
  for ((round = 0; round < PAIRS; round++)); do
    instance --with=plain && plain+=("$seconds") && kill_all || return 1
    instance "--with=$WEIGHT_WITH" "--ClusterActors:dataDirectory=$work/single-$round" && single+=("$seconds") && kill_all || return 1
    postgres_instance "start$round" && first+=("$seconds") && sleep 1 || return 1
    postgres_instance "start$round" && joining+=("$seconds") && kill_all || return 1
  done
  record_start 'a single instance' 0.5 "$(median "${plain[@]}")" "${single[@]}"
  record_start 'the first instance on PostgreSQL' 0.5 "$(median "${plain[@]}")" "${first[@]}"
  record_start 'an instance that joins it' 1.5 "$(median "${plain[@]}")" "${joining[@]}"
}

idle_fleet() { # INSTANCES : grows the fleet to that size, and sets percent to the idle CPU of an instance and statements to the fleet's per second
  local before
  local -a sql=(psql -h 127.0.0.1 -p "$postgres_port" -U postgres -qAt -c)
  while ((${#running[@]} < $1)); do postgres_instance many || return 1; done
  use_instance "$http_port" || return 1
  sleep "$WEIGHT_SETTLE"
  "${sql[@]}" 'CREATE EXTENSION IF NOT EXISTS pg_stat_statements; SELECT pg_stat_statements_reset()' >/dev/null 2>&1 || return 1
  before=$(cpu_seconds "${running[@]}")
  sleep "$WEIGHT_IDLE"
  percent=$(core_percent "$before" "${running[@]}")
  statements=$("${sql[@]}" "SELECT round(sum(calls) / $WEIGHT_IDLE) FROM pg_stat_statements")
}

count_unreachable() { cat "$work"/instance-*.log 2>/dev/null | grep -c ' cannot be reached (was '; } # how often the instances have logged a lost member

weight_many() {
  local few percent statements ratio unreachable
  unreachable=$(count_unreachable)
  idle_fleet 3 && few=$percent && idle_fleet "$WEIGHT_INSTANCES" || return 1
  ratio=$(quotient "$percent" "$few")
  record weight "idle CPU of one of $WEIGHT_INSTANCES instances on PostgreSQL, $percent %, against one of 3, $few %" \
    "$(printf '%.2fx' "$ratio")" '<= 1.2x' "$(verdict "$ratio" 1.2 0)"
  unreachable=$(($(count_unreachable) - unreachable))
  record weight "members that they have found unreachable" "$unreachable" 0 "$(verdict "$unreachable" 0 0)"
  record weight "their statements" "$statements a second" '<= 50' "$(verdict "$statements" 50 0)"
}

weight() {
  local project=$root/tests/benchmarks/ClusterActors.Benchmarks.Weight application postgres postgres_port part http_port begun seconds status=0
  local -a in_fleet=("--with=$WEIGHT_WITH" --ClusterActors:{host=127.0.0.1,"security:secretFile=$secret"})
  application=$project/bin/Release/net11.0/${WEIGHT_TUNED:+precompiled/}ClusterActors.Benchmarks.Weight.dll
  if [[ -z $WEIGHT_TUNED ]]; then
    build_project "$project" || return 1
  elif [[ -z $NO_BUILD ]]; then
    dotnet publish -v quiet -nologo -p:PublishReadyToRun=true -o "${application%/*}" "$project" >&2 || return 1
  fi
  start_postgres -c shared_preload_libraries=pg_stat_statements || return 1

  # The database outlives the instances of each part.
  postgres=$server_pid postgres_port=$last_port running=()
  for part in $WEIGHT_PARTS; do
    "weight_$part" || status=1
    kill_all
  done
  running=("$postgres")
  return "$status"
}
