# Part of run.sh: the auction site in tests/ClusterActors.Benchmarks.Application, in both storage modes and on its peer, which is Orleans on
# PostgreSQL with SignalR's Redis backplane. wire/auctionload.c has the pages.
# shellcheck shell=bash disable=SC2034,SC2154

APPLICATION_PARTS=${APPLICATION_PARTS:-rate cpu crash weight}
APPLICATION_SIDES=${APPLICATION_SIDES:-peer embedded postgresql} # and floor; a goal needs the peer's figure
APPLICATION_PAGES=${APPLICATION_PAGES:-1000}
APPLICATION_AUCTIONS=${APPLICATION_AUCTIONS:-100}
APPLICATION_WARM=${APPLICATION_WARM:-120}     # the most seconds to wait for the JIT compiler
APPLICATION_RATE=${APPLICATION_RATE:-}        # bids a second in the part cpu; empty: half of the peer's highest rate
APPLICATION_SETTLE=${APPLICATION_SETTLE:-20}  # seconds from the load to the first idle time in the part weight
APPLICATION_REST=${APPLICATION_REST:-240}     # and to the second; 0: there is none
APPLICATION_IDLE=${APPLICATION_IDLE:-15}      # the length of each

readonly APPLICATION_FIRST_RATE=1000 APPLICATION_WARM_RATE=500 APPLICATION_LIGHT_RATE=200 APPLICATION_P99_MS=100

# By side: the ids and HTTP ports of its instances, and the ids of its other servers. By "figure side": a result and its details.
declare -A site_pids=() site_ports=() site_redis=() site_database=() site_results=() site_details=()

# ------------------------------------------------------------ servers

site_instance() { # SIDE ARGUMENT...
  next_port
  (cd "$work" && exec dotnet "$site_program" "--contentRoot=${site_program%/*}" "--urls=http://127.0.0.1:$last_port" "${@:2}") >"$work/site-$last_port.log" 2>&1 &
  running+=("$!")
  site_pids[$1]+=" $!" site_ports[$1]+=" $last_port"
}

site_await() { # WHAT COMMAND... : repeats the command until it succeeds
  local deadline=$((SECONDS + 120))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { say "$1 was not ready within two minutes"; return 1; }
    sleep 0.5
  done
}

site_is_healthy() { [[ $(curl -s -m 5 "http://127.0.0.1:$1/health") == Healthy ]]; } # PORT

site_start_database() { # SIDE : sets the array sql to a command that connects to it
  start_postgres || return 1
  site_database[$1]=$server_pid sql=(psql -h 127.0.0.1 -p "$last_port" -U postgres -q -v ON_ERROR_STOP=1)
  site_await PostgreSQL "${sql[@]}" -c 'SELECT 1'
}

site_start() { # SIDE : three instances with default settings, and the servers that they need
  local side=$1 index port redis managers
  local -a sql cluster_ports=() in_fleet=(--ClusterActors:{host=127.0.0.1,"security:secretFile=$work/site.secret"})
  site_pids[$side]='' site_ports[$side]='' site_redis[$side]='' site_database[$side]=''
  case $side in
    peer)
      site_start_database peer && "${sql[@]}" -f "$site_project/orleans.sql" || return 1
      start_redis --appendonly no || return 1
      site_redis[peer]=$server_pid redis=127.0.0.1:$last_port
      for index in 0 1 2; do next_port && site_instance peer "--orleans=$ROOMS_POSTGRES" "--redis=$redis" "--siloPort=$last_port"; done
      ;;
    embedded)
      for index in 0 1 2; do next_port && cluster_ports+=("$last_port"); done
      managers=$(printf '127.0.0.1:%s,' "${cluster_ports[@]}")
      for index in 0 1 2; do
        site_instance embedded "${in_fleet[@]}" \
          --ClusterActors:{"node=n$index","clustersServer=${managers%,}","clustersPort=${cluster_ports[index]}",akkaPort=0,"dataDirectory=$work/site-${cluster_ports[0]}"}
      done
      ;;
    postgresql)
      site_start_database postgresql || return 1
      for index in 0 1 2; do site_instance postgresql "${in_fleet[@]}" "--fleet=$ROOMS_POSTGRES"; done
      ;;
    floor)
      for index in 0 1 2; do site_instance floor --plain=true; done
      ;;
  esac
  for port in ${site_ports[$side]}; do
    site_await "the instance on port $port" site_is_healthy "$port" || { tail -n 20 "$work/site-$port.log" >&2; return 1; }
  done
}

site_stop() { # SIDE... : a database ends its backends only if it stops in order
  local side
  for side in "$@"; do
    # shellcheck disable=SC2086
    { kill -KILL ${site_pids[$side]:-}; wait ${site_pids[$side]:-$$}; } 2>/dev/null
  done
  stop_all
}

site_victim() { # SIDE : prints the id of the leader, whose loss costs the most. Silos have no leader.
  local index
  local -a pids ports
  read -r -a pids <<<"${site_pids[$1]}"
  read -r -a ports <<<"${site_ports[$1]}"
  [[ $1 != peer ]] || { echo "${pids[0]}"; return; }
  for index in "${!pids[@]}"; do
    sed -n "s/.* it holds management authority at epoch \([0-9]*\).*/\1 ${pids[index]}/p" "$work/site-${ports[index]}.log"
  done | sort -n | tail -n 1 | cut -d ' ' -f 2 | grep .
}

site_cpu() { # PID... : prints the CPU seconds of the processes and their children, also of those that have exited
  local pid child
  for pid in "$@"; do
    for child in "$pid" $(pgrep -P "$pid"); do cat "/proc/$child/stat" 2>/dev/null; done
  done | awk -v ticks="$(getconf CLK_TCK)" '{ sum += $14 + $15 + $16 + $17 } END { print sum / ticks }'
}

site_cpu_each() { # SECONDS_BEFORE DIVISOR PID... : prints their CPU since then, divided
  awk -v before="$1" -v divisor="$2" -v now="$(site_cpu "${@:3}")" 'BEGIN { printf "%.2f", (now - before) / divisor }'
}

site_compiler_ms() { # SIDE : prints the CPU of the threads that optimize code. Each exits when it has been idle for 4 s.
  local pid
  for pid in ${site_pids[$1]}; do cat "/proc/$pid"/task/*/stat 2>/dev/null; done \
    | awk -F ') ' -v ticks="$(getconf CLK_TCK)" '$1 ~ /NET Tiered/ { split($2, field, " "); sum += field[12] + field[13] } END { printf "%d", 1000 * sum / ticks }'
}

# ------------------------------------------------------------ pages

site_pages() { # SIDE : becomes the load generator
  local kind=rooms
  [[ $1 != peer ]] || kind=grains
  [[ $1 != floor ]] || kind=plain
  # shellcheck disable=SC2086
  exec "$work/auctionload" "$kind" "$APPLICATION_PAGES" "$APPLICATION_AUCTIONS" ${site_ports[$1]}
}

site_load() { # COMMAND... : sets line to the reply of the pages
  [[ -n ${PAGES[1]:-} ]] && echo "$*" >&"${PAGES[1]}" && read -r line <&"${PAGES[0]}" && say "    $*: $line"
}

site_run_compiled() { # SIDE RATE : repeats a run until the JIT compiler has used less than 5 % of a core in it
  local before used
  while :; do
    before=$(site_compiler_ms "$1")
    site_load run "$2" "$SECONDS_EACH" || return 1
    used=$(($(site_compiler_ms "$1") - before))
    at_most $((used / 50)) "$SECONDS_EACH" && return 0
    say "      $used ms in the JIT compiler"
    ((SECONDS < warm_until)) || return 0
  done
}

site_sustains() { # SIDE RATE : fails with 1 if two runs miss the limit, and with 2 after an error
  local try
  for try in 1 2; do
    site_run_compiled "$1" "$2" || return 2
    if [[ $(value unsent "$line") == 0 && $(value failures "$line") == 0 ]] && at_most "$(value p99_ms "$line")" "$APPLICATION_P99_MS"; then
      site_results[rate $1]=$2
      site_details[rate $1]="median $(value p50_ms "$line") ms, $(value messages_each "$line") messages a bid"
      return 0
    fi
  done
  return 1
}

# ------------------------------------------------------------ parts

site_rate() { # SIDE : doubles the rate until it fails, and then halves the gap until that is 7 % or less
  local rate=$APPLICATION_FIRST_RATE held=0 failed=0
  while ((failed == 0 || (failed - held) * 14 > held)); do
    site_sustains "$1" "$rate"
    case $? in
      0) held=$rate ;;
      1) failed=$rate ;;
      *) return 1 ;;
    esac
    rate=$((failed == 0 ? 2 * held : (held + failed) / 2))
    ((rate >= 50)) || { say "$1 holds no rate with a 99th percentile under $APPLICATION_P99_MS ms"; return 1; }
  done
}

# shellcheck disable=SC2086
site_cpu_per_bid() { # SIDE
  local rate=${APPLICATION_RATE:-$((${site_results[rate peer]:-0} / 2))} round all database millions
  local -a costs=() database_costs=() latencies=()
  local servers="${site_pids[$1]} ${site_redis[$1]} ${site_database[$1]}"
  ((rate > 0)) || { say 'the part cpu needs APPLICATION_RATE, or the part rate of the side peer before it'; return 1; }
  for ((round = 0; round < PAIRS; round++)); do
    all=$(site_cpu $servers) database=$(site_cpu ${site_database[$1]})
    site_load run "$rate" "$SECONDS_EACH" || return 1
    millions=$(value bids "$line")e-6
    costs+=("$(site_cpu_each "$all" "$millions" $servers)") database_costs+=("$(site_cpu_each "$database" "$millions" ${site_database[$1]})")
    latencies+=("$(value p99_ms "$line")")
  done
  site_results[cpu $1]=$(printf '%.0f' "$(median "${costs[@]}")")
  site_details[cpu $1]="at $rate a second, $(printf '%.0f' "$(median "${database_costs[@]}")") in PostgreSQL, 99 % within $(median "${latencies[@]}") ms"
}

site_crash() { # SIDE
  local victim
  victim=$(site_victim "$1") || { say "no instance of $1 has logged that it is the leader"; return 1; }
  disown "$victim"
  site_load crash "$APPLICATION_LIGHT_RATE" "$victim" || return 1
  site_results[crash $1]=$(value live_s "$line") site_details[crash $1]="slowest bid $(value max_ms "$line") ms"
}

site_has_part() { [[ " $APPLICATION_PARTS " == *" $1 "* ]]; }

site_measure() { # SIDE : the parts that run alone on the machine
  local warm_until status=0
  say "  $1"

  # The runtime optimizes a method after 500 calls instead of 30, and counts from the start. The hot code is the same, and is ready sooner.
  DOTNET_TC_CallCountThreshold=0x1f4 DOTNET_TC_CallCountingDelayMs=0 site_start "$1" || return 1
  coproc PAGES { site_pages "$1"; }
  local generator=$PAGES_PID
  running+=("$generator")
  read -r line <&"${PAGES[0]}" || return 1
  warm_until=$((SECONDS + APPLICATION_WARM))
  site_run_compiled "$1" "$APPLICATION_WARM_RATE" || return 1
  ! site_has_part rate || site_rate "$1" || status=1
  ! site_has_part cpu || site_cpu_per_bid "$1" || status=1
  ! site_has_part crash || [[ $1 == floor ]] || site_crash "$1" || status=1
  stop "$generator"
  return "$status"
}

# shellcheck disable=SC2086
site_idle() { # FIGURE BEGINS : from that value of SECONDS, in percent of a core per instance
  local side divisor
  local -A servers=() database=()
  divisor=$((3 * APPLICATION_IDLE))e-2
  sleep $(($2 > SECONDS ? $2 - SECONDS : 0))
  for side in $APPLICATION_SIDES; do servers[$side]=$(site_cpu ${site_pids[$side]} ${site_redis[$side]}) database[$side]=$(site_cpu ${site_database[$side]}); done
  sleep "$APPLICATION_IDLE"
  for side in $APPLICATION_SIDES; do
    site_results[$1 $side]=$(site_cpu_each "${servers[$side]}" "$divisor" ${site_pids[$side]} ${site_redis[$side]})
    site_details[$1 $side]="and $(site_cpu_each "${database[$side]}" "$divisor" ${site_database[$side]}) in PostgreSQL"
  done
}

site_megabytes() { # FIELD SIDE : prints a field of the status of its instances and Redis, per instance
  local pid
  for pid in ${site_pids[$2]} ${site_redis[$2]}; do cat "/proc/$pid/status"; done | awk -v field="$1:" '$1 == field { sum += $2 } END { printf "%.0f", sum / 3 / 1024 }'
}

site_weight() { # all sides run and take their load at the same time, and the pages close after it
  local side generator loaded
  local -a generators=()
  for side in $APPLICATION_SIDES; do site_start "$side" || return 1; done
  for side in $APPLICATION_SIDES; do
    (site_pages "$side") <<<"$(printf "run $APPLICATION_LIGHT_RATE 2\n%.0s" {1..5})" >/dev/null &
    generators+=("$!") running+=("$!")
  done
  for generator in "${generators[@]}"; do wait "$generator" || return 1; done
  loaded=$SECONDS
  site_idle idle $((loaded + APPLICATION_SETTLE))
  for side in $APPLICATION_SIDES; do
    site_results[memory $side]=$(site_megabytes RssAnon "$side") site_details[memory $side]="$(site_megabytes VmRSS "$side") resident"
  done
  ((APPLICATION_REST == 0)) || site_idle rested $((loaded + APPLICATION_REST))
}

# ------------------------------------------------------------ results

site_record() { # FIGURE WHAT UNIT '>='|'<=' GOAL : a goal with an x is a ratio to the peer, and any other is in the unit
  local side result shown compared limit=${5%x} peer=${site_results[$1 peer]:-}
  for side in $APPLICATION_SIDES; do
    result=${site_results[$1 $side]:-}
    [[ -n $result ]] || continue
    local measured="$side: $2 (${site_details[$1 $side]})"
    if [[ $side == peer || $side == floor || ($5 == *x && -z $peer) ]]; then
      record_without_goal application "$measured" "$result $3" 0
      continue
    fi
    compared=$result shown="$result $3"
    [[ $5 != *x ]] || { compared=$(quotient "$result" "$peer") && shown+=$(printf ', %.2fx' "$compared"); }
    record application "$measured" "$shown" "$4 $5" "$(if [[ $4 == '>=' ]]; then verdict "$limit" "$compared" 0; else verdict "$compared" "$limit" 0; fi)"
  done
}

application() {
  local site_project=$root/tests/ClusterActors.Benchmarks.Application side status=0
  local site_program=$site_project/bin/Release/net10.0/ClusterActors.Benchmarks.Application.dll
  each_is_one_of APPLICATION_PARTS 'rate cpu crash weight' && each_is_one_of APPLICATION_SIDES 'peer embedded postgresql floor' && on_a_disk || return 1
  { command -v curl && command -v pgrep; } >/dev/null || { say 'application needs curl and pgrep (Debian: apt install curl procps)'; return 1; }
  build_project "$site_project" && gcc -O2 -o "$work/auctionload" "$here/wire/auctionload.c" -lm || return 1
  (umask 077; head -c 32 /dev/urandom | base64 >"$work/site.secret")

  if site_has_part rate || site_has_part cpu || site_has_part crash; then
    for side in $APPLICATION_SIDES; do
      site_measure "$side" || status=1
      site_stop "$side"
    done
  fi
  if site_has_part weight; then
    site_weight || status=1
    # shellcheck disable=SC2086
    site_stop $APPLICATION_SIDES
  fi

  site_record rate "highest rate with 99 % within $APPLICATION_P99_MS ms" 'bids/s' '>=' 3x
  site_record cpu 'CPU per bid' us '<=' 0.5x
  site_record crash 'from kill -9 until all pages are live' s '<=' 0.5x
  site_record memory 'private memory per instance after load' MB '<=' 1x
  site_record idle "idle CPU per instance from $APPLICATION_SETTLE s after load" % '<=' 1x
  site_record rested "the same from $APPLICATION_REST s" % '<=' 1
  return "$status"
}
