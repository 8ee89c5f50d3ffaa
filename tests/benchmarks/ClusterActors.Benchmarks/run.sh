#!/usr/bin/env bash
# Measures whole servers and compares them with the goals; tests/benchmarks/README.md tells what and why.
# usage: run.sh [reports] [echo-loop] [echo-threads] [async] [websocket] [uwebsockets] [wss] [idle] [scrape] [groups] [links] [secure-links]
#               [commands] [threads] [authority] [failover] [rollout] [store-local] [store-one] [store-slow] [store-memory] [store-restore] [store-move]
#               [fleet-store] [rooms] [postgresql] [hubs] [width] [application] [weight] [growth] [ready] [baseline]      (none named: all)
# Exit status: 0 every goal was met, 1 one was missed, 2 something could not be measured.

set -u -o pipefail
export LC_ALL=C

STORE_PAIRS=${STORE_PAIRS:-${PAIRS:-10}} # pairs in store-local and store-one: a disk is less even than a processor
PAIRS=${PAIRS:-3}                # pairs A B per figure, or rounds of threads; the median of their ratios counts
SECONDS_EACH=${SECONDS_EACH:-4}  # seconds measured for each side of a pair, and per number of threads
WARM_SLICES=${WARM_SLICES:-40}   # turns of each side before the first pair of messages that do not count
IDLE_CLIENTS=${IDLE_CLIENTS:-10000}
STORE_ENTRIES=${STORE_ENTRIES:-1000000}
LINKS=${LINKS:-9900}
LINKS_SECONDS=${LINKS_SECONDS:-20}
COMMANDS=${COMMANDS:-50}         # commands of each kind that count
AUTHORITY_ROUNDS=${AUTHORITY_ROUNDS:-3}
AUTHORITY_PAUSE=${AUTHORITY_PAUSE:-8}
AUTHORITY_LOAD=${AUTHORITY_LOAD:-20}
AUTHORITY_EVENTS=${AUTHORITY_EVENTS:-} # some of them, separated by spaces; empty: all
NODE_COMMAND=${NODE_COMMAND:-}   # the node to measure, without "run"; empty: the one of this source, built in Release
BASELINE=${BASELINE:-}           # an earlier version, likewise, that baseline and store-slow compare with; empty: both are skipped
UWEBSOCKETS=${UWEBSOCKETS:-}     # an echo server of uWebSockets, which takes its port as argument; empty: scenario uwebsockets is skipped
PROCESSORS=${PROCESSORS:-none}   # awake in store-local and store-one: none; both, all the time; node, while it works (worker.processors), and not for Redis
NO_BUILD=${NO_BUILD:-}           # any value: use the .NET projects as they were last built in Release
FIRST_PORT=${FIRST_PORT:-$((20000 + RANDOM % 8000))} # of those that servers are started on
NODE_SETTINGS=${NODE_SETTINGS:-} # more "key=value" for the node, separated by spaces

readonly CONNECTIONS=64
readonly SLICE=0.2 # seconds that one side of a pair runs at a time: the speed of a shared machine changes from one second to the next
readonly READY_TRIES=5
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../../.." && pwd)
benchmarks="$here/bin/Release/net11.0/ClusterActors.Benchmarks.dll"
work=$(mktemp -d "${TMPDIR:-/tmp}/clusteractors-bench.XXXXXX")

# A fleet on several machines needs a secret, which encrypts the links between its nodes.
readonly secret=$work/fleet.secret
readonly with_secret="security.secretFile=\"$secret\""
(umask 077; head -c 32 /dev/urandom | base64 >"$secret")

declare -a running=() table=()
declare -a node=()
missed=0 broken=0 last_port=$((FIRST_PORT - 1))
server_pid=0 compared_us=0 line='' secure_ports=''

say() { printf '%s\n' "$*" >&2; }

source "$here/processes.sh"
source "$here/authority.sh"
source "$here/failover.sh"
source "$here/rollout.sh"
source "$here/store.sh"
source "$here/fleet-store/parts.sh"
source "$here/rooms.sh"
source "$here/hubs.sh"
source "$here/width.sh"
source "$here/application/parts.sh"
source "$here/weight.sh"
source "$here/growth.sh"
source "$here/baseline.sh"

# ------------------------------------------------------------ figures

value() { # KEY LINE : the value of key=value
  local pair
  for pair in $2; do
    [[ ${pair%%=*} == "$1" ]] && { printf '%s' "${pair#*=}"; return; }
  done
}

median() { printf '%s\n' "$@" | sort -g | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'; }

mean() { printf '%s\n' "$@" | awk '{ sum += $1 } END { print sum / NR }'; }

quotient() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.3f", a / b }'; }

at_most() { awk -v a="$1" -v b="$2" 'BEGIN { exit !(a <= b) }'; }

verdict() { # FIGURE LIMIT ERRORS : prints met, missed or errors; a figure that is no number is an error
  if [[ $3 != 0 || $1 != ?(-)[0-9]* || $2 != ?(-)[0-9]* ]]; then printf 'errors'; elif at_most "$1" "$2"; then printf 'met'; else printf 'missed'; fi
}

record() { # SCENARIO DETAIL RESULT GOAL VERDICT
  table+=("$1|$2|$3|$4|$5")
  case $5 in
    met | skipped) ;;
    missed) missed=1 ;;
    *) broken=1 ;;
  esac
  say "  $1: $2: $3, goal $4: $5"
}

record_without_goal() { # SCENARIO DETAIL RESULT ERRORS
  record "$1" "$2" "$3" none "$(verdict 0 0 "$4")"
}

load() { # NAME OPTION... : sets line to what wireload printed
  local name=$1 port
  shift
  for port in $secure_ports; do
    [[ " $* " == *" -p $port "* ]] && set -- "$@" --tls
  done
  line=$("$work/wireload" --label "$name" "$@")
  [[ -n $line ]] || { say "wireload printed nothing for $name"; return 1; }
}

compare() { # SCENARIO LIMIT A_NAME A_PORT A_PID B_NAME B_PORT B_PID DEPTH OPTION... : A B A B, ratio B/A; LIMIT - sets no goal; sets compared_us to the median of B
  local scenario=$1 limit=$2 a=$3 a_port=$4 a_pid=$5 b=$6 b_port=$7 b_pid=$8 depth=$9 pair slice a_us b_us errors=0
  local -a ratios=() costs=() shown=() a_slices b_slices
  shift 9
  local -a common=(-c "$CONNECTIONS" -d "$depth" -m 1 "$@")

  # First runs that do not count: the just-in-time compiler settles, also for connections that come and go, which takes 2,000 of them.
  # The second depth needs less, because the servers are the same.
  for ((slice = 0; slice < (depth == 1 ? WARM_SLICES : WARM_SLICES / 4); slice++)); do
    load "$a" -p "$a_port" -w 0 -t "$SLICE" "${common[@]}" && load "$b" -p "$b_port" -w 0 -t "$SLICE" "${common[@]}" || return 1
  done
  for ((pair = 1; pair <= PAIRS; pair++)); do
    a_slices=() b_slices=()
    for slice in $(seq "$SLICE" "$SLICE" "$SECONDS_EACH"); do
      load "$a" -p "$a_port" -w 0.04 -t "$SLICE" --pid "$a_pid" "${common[@]}" || return 1
      a_slices+=("$(value srv_cpu_us_each "$line")") errors=$((errors + $(value errors "$line")))
      load "$b" -p "$b_port" -w 0.04 -t "$SLICE" --pid "$b_pid" "${common[@]}" || return 1
      b_slices+=("$(value srv_cpu_us_each "$line")") errors=$((errors + $(value errors "$line")))
    done
    a_us=$(mean "${a_slices[@]}") b_us=$(mean "${b_slices[@]}")
    at_most "$a_us" 0 && { say "$a used no CPU that could be measured"; return 1; }
    ratios+=("$(quotient "$b_us" "$a_us")") costs+=("$b_us")
    shown+=("$(printf '%.2f/%.2f' "$b_us" "$a_us")")
    say "  $scenario depth $depth, pair $pair: $a $a_us us, $b $b_us us, ratio ${ratios[-1]}"
  done
  local ratio
  ratio=$(median "${ratios[@]}") compared_us=$(median "${costs[@]}")
  local goal="<= ${limit}x"
  [[ $limit != - ]] || goal=none limit=$ratio
  record "$scenario" "depth $depth, $b/$a us: ${shown[*]}" "$(printf '%.2fx' "$ratio")" "$goal" "$(verdict "$ratio" "$limit" "$errors")"
}

# ------------------------------------------------------------ scenarios

against_refserver() { # SCENARIO LIMIT PORT=business|cluster PAYLOAD SETTING...
  local scenario=$1 limit=$2 where=$3 payload=$4 ref_port ref_pid node_port depth
  shift 4
  start_refserver || return 1
  ref_port=$last_port ref_pid=$server_pid
  start_node "$where" "$@" || return 1
  node_port=$business_port
  [[ $where == cluster ]] && node_port=$cluster_port
  for depth in 1 32; do
    compare "$scenario" "$limit" refserver "$ref_port" "$ref_pid" node "$node_port" "$server_pid" "$depth" -P "$payload" || return 1
  done
}

reports() { against_refserver reports 2.5 cluster report worker.handler=echo; }

echo_loop() { against_refserver echo-loop 2.5 business 100 worker.handler=echo; }

echo_threads() { against_refserver echo-threads 1.6 business 100 worker.handler=echo worker.execution=threads; }

beside_node() { # sets node to a copy of the program with the handlers of the benchmarks beside it, so that the one of this source stays as it was built
  local program=${node[-1]}
  [[ -f $program ]] || { say "$program is no file; the handler has to lie beside the program"; return 1; }
  if [[ ! -d $work/beside ]]; then
    cp -r "$(dirname "$program")" "$work/beside" && cp "$benchmarks" "$work/beside/" || return 1
  fi
  node[-1]="$work/beside/$(basename "$program")"
}

async() { # against the built-in echo, which never blocks, and against the same on worker threads
  local -a usual=("${node[@]}")
  local -a node=("${usual[@]}")
  local echo_port echo_pid threads_port threads_pid at_once_port at_once_pid depth
  start_node business worker.handler=echo || return 1
  echo_port=$business_port echo_pid=$server_pid
  start_node business worker.handler=echo worker.execution=threads || return 1
  threads_port=$business_port threads_pid=$server_pid
  beside_node || return 1
  start_node business 'worker.handler="ClusterActors.Benchmarks.Threads.AsyncEcho, ClusterActors.Benchmarks"' || return 1
  at_once_port=$business_port at_once_pid=$server_pid
  start_node business 'worker.handler="ClusterActors.Benchmarks.Threads.YieldingEcho, ClusterActors.Benchmarks"' || return 1
  for depth in 1 32; do
    compare async 1.1 echo "$echo_port" "$echo_pid" at-once "$at_once_port" "$at_once_pid" "$depth" -P 100 || return 1
    compare async - threads "$threads_port" "$threads_pid" yielding "$business_port" "$server_pid" "$depth" -P 100 || return 1
  done
  record async 'depth 32, CPU of a call that awaits' "$(printf '%.1f us' "$compared_us")" '<= 5 us' "$(verdict "$compared_us" 5 0)"
}

websocket() {
  local kestrel_port kestrel_pid depth
  start_kestrel || return 1
  kestrel_port=$last_port kestrel_pid=$server_pid
  start_node business worker.handler=echo || return 1
  for depth in 1 32; do
    compare websocket 0.5 kestrel "$kestrel_port" "$kestrel_pid" node "$business_port" "$server_pid" "$depth" -P 100 --ws || return 1
  done
}

uwebsockets() { # against the fastest WebSocket server there is, which has to be built by hand
  local other_port other_pid depth
  if [[ -z $UWEBSOCKETS ]]; then
    say '  skipped: set UWEBSOCKETS to a program that echoes on the port it is given (tests/benchmarks/README.md)'
    return 0
  fi
  next_port; other_port=$last_port
  start uwebsockets "$other_port" "$UWEBSOCKETS" "$other_port" || return 1
  other_pid=$server_pid
  start_node business worker.handler=echo || return 1
  for depth in 1 32; do
    compare uwebsockets 1.0 uwebsockets "$other_port" "$other_pid" node "$business_port" "$server_pid" "$depth" -P 100 --ws || return 1
  done
}

wss() { # against the same node without TLS, and against Kestrel with it
  local plain_port secure_port kestrel_port depth plain_bytes bytes errors
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost \
    -keyout "$work/key.pem" -out "$work/cert.pem" 2>"$work/openssl.log" || { tail -n 3 "$work/openssl.log" >&2; return 1; }
  cat "$work/key.pem" >>"$work/cert.pem"
  next_port; secure_port=$last_port
  start_node business worker.handler=echo "worker.maxClientCount=$((IDLE_CLIENTS + 100))" "port+=$secure_port" "tls.ports.$secure_port.certificate=$work/cert.pem" || return 1
  local node_pid=$server_pid
  plain_port=$business_port secure_ports=$secure_port
  compare wss 1.5 plain "$plain_port" "$node_pid" wss "$secure_port" "$node_pid" 1 -P 100 --ws || return 1

  start_kestrel "$work/cert.pem" || return 1
  kestrel_port=$last_port secure_ports="$secure_port $kestrel_port"
  for depth in 1 32; do
    compare wss 0.5 kestrel "$kestrel_port" "$server_pid" node "$secure_port" "$node_pid" "$depth" -P 100 --ws || return 1
  done

  # Last, since the node gives memory back for some minutes after a burst.
  load plain -p "$plain_port" -c "$IDLE_CLIENTS" -P 100 -t "$SECONDS_EACH" --ws --idle --pid "$node_pid" || return 1
  plain_bytes=$(value rss_per_conn_b "$line") errors=$(value errors "$line")
  load wss -p "$secure_port" -c "$IDLE_CLIENTS" -P 100 -t "$SECONDS_EACH" --ws --idle --pid "$node_pid" || return 1
  bytes=$(value rss_per_conn_b "$line") errors=$((errors + $(value errors "$line")))
  record wss "$(value alive "$line") clients held, $bytes B each, $plain_bytes B without TLS" "$((bytes - plain_bytes)) B more" "<= 24576 B" "$(verdict $((bytes - plain_bytes)) 24576 "$errors")"

  # A first run does not count: the idle clients are being closed, and the code of that is compiled.
  load wss -p "$secure_port" -c 16 -P 100 -t 8 --ws --churn || return 1
  load wss -p "$secure_port" -c 16 -P 100 -t "$SECONDS_EACH" --ws --churn --pid "$node_pid" || return 1
  record wss "$(value per_s "$line") new connections a second" "$(value srv_cpu_us_each "$line") us each" "<= 1000 us" "$(verdict "$(value srv_cpu_us_each "$line")" 1000 "$(value errors "$line")")"
}

idle() {
  local limit=12288 opened alive bytes errors
  if (($(ulimit -Hn) < IDLE_CLIENTS + 500)); then
    say "idle: $IDLE_CLIENTS clients need as many file descriptors, the hard limit is $(ulimit -Hn)"
    return 1
  fi
  start_node business worker.handler=echo "worker.maxClientCount=$((IDLE_CLIENTS + 100))" || return 1

  # Code is compiled and pools are filled first: the figure is what one more client takes.
  load node -p "$business_port" -c "$CONNECTIONS" -d 32 -P 100 -w 0 -t 3 || return 1
  load node -p "$business_port" -c "$IDLE_CLIENTS" -P 100 -t "$SECONDS_EACH" --idle --pid "$server_pid" || return 1
  opened=$(value opened "$line") alive=$(value alive "$line") bytes=$(value rss_per_conn_b "$line") errors=$(value errors "$line")
  [[ $opened == "$IDLE_CLIENTS" && $alive == "$IDLE_CLIENTS" ]] || errors=$((errors + 1))
  record idle "$opened clients held, $alive still answer, CPU $(value idle_cpu_pct "$line") %" "$bytes B each" "<= $limit B" "$(verdict "$bytes" "$limit" "$errors")"
}

scrape() { # of /metrics, while the node holds idle clients
  local http url tries
  local -a times=()
  next_port; http=$last_port url="http://127.0.0.1:$last_port/metrics"
  start_node business worker.handler=echo "worker.maxClientCount=$((IDLE_CLIENTS + 100))" "http.port=$http" || return 1
  "$work/wireload" -p "$business_port" -c "$IDLE_CLIENTS" -P 100 -t 3600 --idle >/dev/null &
  running+=("$!")
  for ((tries = 0; $(find "/proc/$server_pid/fd" | wc -l) < IDLE_CLIENTS; tries++)); do
    ((tries < 60)) || { say "scrape: $IDLE_CLIENTS clients have not connected within a minute"; return 1; }
    sleep 1
  done
  for ((tries = 0; tries < 100; tries++)); do
    times+=("$(curl -sSf --noproxy '*' -o /dev/null -w '%{time_total}' "$url")") || return 1
  done
  record_without_goal scrape "median of $tries, with $IDLE_CLIENTS clients" "$(printf '%.1f ms' "$(quotient "$(median "${times[@]}")" 0.001)")" 0
}

groups() { # a message to a group whose members are at two workers, against one to all clients of these
  local -a usual=("${node[@]}")
  local -a node=("${usual[@]}")
  local handler='worker.handler="ClusterActors.Benchmarks.Threads.FanOutHandler, ClusterActors.Benchmarks"' first manager lines group all bare delivered
  start_bare fanout || return 1
  first=$last_port:$server_pid
  start_bare fanout "$last_port" && bare=$("$work/fanout" "$IDLE_CLIENTS" 1 30 "$last_port:$server_pid" "$first") || return 1
  stop_all
  beside_node || return 1
  start_node business node=first "$handler" "worker.maxClientCount=$IDLE_CLIENTS" || return 1
  first=$business_port:$server_pid manager=$cluster_port
  start_node business node=second clustersRole=1 "clustersServer=[\"127.0.0.1:$manager\"]" "$handler" "worker.maxClientCount=$IDLE_CLIENTS" || return 1
  lines=$("$work/fanout" "$IDLE_CLIENTS" "$PAIRS" 30 "$first" "$business_port:$server_pid") || return 1
  group=$(sed -n 1p <<<"$lines") all=$(sed -n 2p <<<"$lines")
  record groups "$IDLE_CLIENTS clients of two workers, slowest $(value max_ms "$group") ms, to all $(value p50_ms "$all") ms, bare server $(value p50_ms "$bare") ms" \
    "$(value p50_ms "$group") ms" "<= 50 ms" "$(verdict "$(value p50_ms "$group")" 50 0)"
  delivered=$(value p50_ms "$(sed -n 3p <<<"$lines")")
  record groups "the same until the last socket has it, while no client reads; bare server $(value p50_ms "$(sed -n 3p <<<"$bare")") ms" \
    "$delivered ms" "<= 50 ms" "$(verdict "$delivered" 50 0)"
  group=$(value srv_cpu_ms_each "$group") all=$(value srv_cpu_ms_each "$all")
  record groups "CPU of the workers, to the group/to all ms: $group/$all" "$(awk -v a="$all" -v b="$group" 'BEGIN { printf "%.2fx", b / a }')" "<= 1.05x" \
    "$(verdict "$(awk -v a="$all" -v b="$group" 'BEGIN { print b / a }')" 1.05 0)"
  lines=$(sed -n 4p <<<"$lines")
  record groups "100,000 memberships at one worker, made in $(value ms "$lines") ms" "$(value bytes_each "$lines") bytes each" "<= 200 bytes" "$(verdict "$(value bytes_each "$lines")" 200 0)"
}

links() {
  local cores view errors settled=20
  start_node cluster clustersRole=2 || return 1
  line=$(dotnet "$benchmarks" links \
    --port "$cluster_port" --pid "$server_pid" --links "$LINKS" --seconds "$LINKS_SECONDS" --warmup "$settled")
  [[ -n $line ]] || return 1
  cores=$(value cores "$line") view=$(value view_p50_ms "$line") errors=$(value errors "$line")
  record links "$LINKS links, $(value per_s "$line") reports/s, generator $(value gen_cores "$line") cores" "$cores cores" "<= 0.4 cores" "$(verdict "$cores" 0.4 "$errors")"
  record links "$(value views "$line") views of $(value view_bytes "$line") B, slowest $(value view_max_ms "$line") ms" "$view ms" "<= 100 ms" "$(verdict "$view" 100 "$errors")"
  say "  links: an allocation among them takes $(value allocate_us "$line") us, one by key $(value allocate_key_us "$line") us"
}

secure_links() {
  local lines step=first
  start_node cluster clustersRole=2 "$with_secret" || return 1
  lines=$(dotnet "$benchmarks" secure-links "$cluster_port" "$server_pid" "$secret" 500) || return 1
  while read -r line; do
    record_without_goal secure-links "the $step $(value links "$line") idle links, CPU to open one $(value cpu_ms_each "$line") ms" "$(value kib_each "$line") KiB each" 0
    step=next
  done <<<"$lines"
}

commands() {
  local manager kind median lines
  start_node cluster clustersRole=2 node=manager || return 1
  manager=$cluster_port
  start_node business clustersRole=1 "clustersServer=[\"127.0.0.1:$manager\"]" worker.handler=echo worker.execution=threads || return 1
  next_port
  lines=$(dotnet "$benchmarks" commands --port "$manager" --spare "$last_port" --rounds "$COMMANDS") || return 1
  while read -r line; do
    kind=$(value kind "$line") median=$(value p50_ms "$line")
    record commands "$kind: $(value count "$line") of them, slowest $(value max_ms "$line") ms, a first one before them $(value first_ms "$line") ms" \
      "$median ms" "<= 100 ms" "$(verdict "$median" 100 0)"
  done <<<"$lines"
}

threads() {
  local lines one ratio factor goal shown
  local -a ratios usual=("${node[@]}")
  local -a node=("${usual[@]}")
  beside_node || return 1
  start_node business worker.threads=1 worker.readerWriters=1 \
    'worker.handler="ClusterActors.Benchmarks.Threads.BlockingHandler, ClusterActors.Benchmarks"' || return 1
  lines=$(dotnet "$benchmarks" threads --port "$cluster_port" --clients "$CONNECTIONS" --rounds "$PAIRS" --seconds "$SECONDS_EACH") || return 1
  for factor in 2 4; do
    goal=1.8 ratios=() shown=''
    ((factor == 4)) && goal=3.4
    while read -r line; do
      one=$(value per_s_1 "$line")
      at_most "$one" 0 && { say 'threads: one thread answered nothing'; return 1; }
      ratios+=("$(awk -v a="$one" -v b="$(value per_s_$factor "$line")" 'BEGIN { printf "%.3f", b / a }')")
      shown+=" $(value per_s_$factor "$line")/$one"
    done <<<"$lines"
    ratio=$(median "${ratios[@]}")
    record threads "$factor threads/1, messages a second:$shown" "$(printf '%.2fx' "$ratio")" ">= ${goal}x" "$(verdict "$goal" "$ratio" 0)"
  done
}

# The line may begin with a time, a level and a source; "ready" must be the first word after them.
readonly READY_LINE='^(\[[^]]*\][: ]*|[0-9][0-9TZ:.,+-]*[: ]+|[A-Za-z]+(\[[0-9]+\])?: *)*ready([ :,.]|$)'

ready() {
  local try begun now seconds text found output
  local -a arguments=() all=()
  for ((try = 1; try <= READY_TRIES; try++)); do
    next_port; business_port=$last_port
    next_port; cluster_port=$last_port
    mapfile -t arguments < <(node_arguments "$business_port" "$cluster_port" worker.handler=echo)
    mkfifo "$work/ready.$try"
    begun=$EPOCHREALTIME
    (cd "$work" && exec "${node[@]}" "${arguments[@]}") >"$work/ready.$try" 2>&1 &
    server_pid=$!
    running+=("$server_pid")
    exec {output}<"$work/ready.$try"
    found=''
    while IFS= read -r -t 15 -u "$output" text; do
      now=$EPOCHREALTIME
      text=$(sed 's/\x1b\[[0-9;]*m//g' <<<"$text")
      if [[ $text =~ $READY_LINE ]]; then
        seconds=$(awk -v a="$begun" -v b="$now" 'BEGIN { printf "%.2f", b - a }')
        found=yes
        break
      fi
    done
    # What the node says while it leaves has to go somewhere.
    cat <&"$output" >/dev/null &
    local drain=$!
    exec {output}<&-
    stop_all
    wait "$drain" 2>/dev/null
    [[ -n $found ]] || { say "ready: no line starting with \"ready\" within 15 s"; return 1; }
    all+=("$seconds")
  done
  seconds=$(median "${all[@]}")
  record ready "from process start to the line, s: ${all[*]}" "$seconds s" "<= 2 s" "$(verdict "$seconds" 2 0)"
}

# ------------------------------------------------------------ run

declare -A built=()

build_project() { # FOLDER : at most once per run
  [[ -z $NO_BUILD && -z ${built[$1]:-} ]] || return 0
  dotnet build -c Release -v quiet -nologo "$1" >&2 && built[$1]=yes
}

is_baseline() { # VARIABLE : it must be empty, or name another build of a program
  [[ -z ${!1} || (${!1} == /* && -f ${!1}) ]] || { say "$1 is ${!1}, but must be the absolute path of a dll"; return 1; }
}

build() { # SCENARIO...
  local scenario
  [[ $* != application && $* != width ]] || return 0 # they build all that they need
  # Without libssl-dev only scenario wss cannot be measured.
  gcc -O2 -DTLS -o "$work/wireload" "$here/wire/wireload.c" -lssl -lcrypto 2>"$work/gcc.log" || gcc -O2 -o "$work/wireload" "$here/wire/wireload.c" || return 1
  gcc -O2 -pthread -o "$work/refserver" "$here/wire/refserver.c" \
    && gcc -O2 -o "$work/bareserver" "$here/wire/bareserver.c" \
    && gcc -O2 -o "$work/storeload" "$here/wire/storeload.c" \
    && gcc -O2 -o "$work/fanout" "$here/wire/fanout.c" || return 1
  if [[ -n $NODE_COMMAND ]]; then
    read -r -a node <<<"$NODE_COMMAND"
  else
    build_project "$root/src/ClusterActors.Node" || return 1
    node=(dotnet "$root/src/ClusterActors.Node/bin/Release/net11.0/ClusterActors.Node.dll")
  fi
  for scenario in "$@"; do
    [[ $scenario =~ ^(async|websocket|wss|groups|links|secure-links|commands|threads|authority|failover|rollout|store-move|postgresql)$ ]] || continue
    build_project "$here" || return 1
  done
}

print_table() {
  local row
  printf '\n%s, %s cores, %s\n\n' "$(uname -sr)" "$(nproc)" "$(date -u +%Y-%m-%dT%H:%MZ)"
  {
    printf 'scenario|measured|result|goal|verdict\n'
    for row in ${table[@]+"${table[@]}"}; do printf '%s\n' "$row"; done
  } | column -t -s '|' -o '   '
}

main() {
  local scenario
  local -a all=(reports echo-loop echo-threads async websocket uwebsockets wss idle scrape groups links secure-links commands threads authority failover rollout store-local store-one store-slow store-memory store-restore store-move
    fleet-store rooms postgresql hubs width application weight growth ready baseline) chosen=("$@")
  ((${#chosen[@]})) || chosen=("${all[@]}")
  for scenario in "${chosen[@]}"; do
    [[ " ${all[*]} " == *" $scenario "* ]] && continue
    say "unknown scenario $scenario; allowed are ${all[*]}"
    exit 2
  done
  [[ $PROCESSORS =~ ^(none|both|node)$ ]] || { say "unknown PROCESSORS=$PROCESSORS; allowed are none, both, node"; exit 2; }
  build "${chosen[@]}" || { say 'the build failed'; exit 2; }
  for scenario in "${chosen[@]}"; do
    say "$scenario"
    "${scenario//-/_}" || { record "$scenario" 'could not be measured' - - failed; }
    stop_all
  done
  print_table
  ((broken)) && exit 2
  exit "$missed"
}

main "$@"
