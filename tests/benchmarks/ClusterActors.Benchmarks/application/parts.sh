# Part of run.sh: scenario application, which compares the auction site in tests/benchmarks/ClusterActors.Benchmarks.Application with its peer, Orleans on
# PostgreSQL with SignalR's Redis backplane. wire/auctionload.c has the pages. The sides run one after another.
# shellcheck shell=bash disable=SC2034,SC2086,SC2154

APPLICATION_PARTS=${APPLICATION_PARTS:-rate cpu latency crash start weight}   # and profile
APPLICATION_WORKLOADS=${APPLICATION_WORKLOADS:-price personal-list list}      # and shared-list

# There is also floor. SIDE,NAME=VALUE gives a side a variable, and SIDE,SITE=PATH another build of the site.
APPLICATION_SIDES=${APPLICATION_SIDES:-peer embedded postgresql own-embedded own-postgresql}
APPLICATION_BASELINE=${APPLICATION_BASELINE:-}        # the site as version 0.11 publishes it, for the goal of the part start
APPLICATION_ENV=${APPLICATION_ENV:-}                  # NAME=VALUE for the instances of all sides, separated by spaces
APPLICATION_BUILD=${APPLICATION_BUILD:-publish}       # or build, which is quicker and precompiles nothing
APPLICATION_PAGES=${APPLICATION_PAGES:-1000}
APPLICATION_AUCTIONS=${APPLICATION_AUCTIONS:-100}
APPLICATION_SECONDS=${APPLICATION_SECONDS:-3}         # the length of a run
APPLICATION_WARM=${APPLICATION_WARM:-90}              # the most seconds of load, per side and workload, to wait for the JIT compiler
APPLICATION_FLEETS=${APPLICATION_FLEETS:-1}           # how often each side is measured under load, each time with a new fleet
APPLICATION_FIRST_RATE=${APPLICATION_FIRST_RATE:-1000} # where the part rate begins
APPLICATION_PROBES=${APPLICATION_PROBES:-3}           # for how many runs in a row a rate must hold
APPLICATION_RATE=${APPLICATION_RATE:-}                # bids a second in the parts cpu and profile; empty: half of the peer's highest rate, or 875
APPLICATION_PROFILER=${APPLICATION_PROFILER:-sleep 60} # the command of the part profile, in which $PIDS has the instances, separated by commas
APPLICATION_SETTLE=${APPLICATION_SETTLE:-20}          # seconds from the load to the first idle time in the part weight
APPLICATION_REST=${APPLICATION_REST:-240}             # and to the second; 0: there is none
APPLICATION_IDLE=${APPLICATION_IDLE:-15}              # the length of each

readonly APPLICATION_KINDS='peer embedded postgresql own-embedded own-postgresql floor'
readonly APPLICATION_LIGHT_RATE=200 APPLICATION_FIXED_RATE=875 APPLICATION_P99_MS=100

source "$here/application/fleets.sh"
source "$here/application/results.sh"

site_has_part() { [[ " $APPLICATION_PARTS " =~ \ ($1)\  ]]; } # PART|PART...

site_each() { # FUNCTION ARGUMENT... : calls it with each side in turn. A side that fails takes no further turn.
  local side
  local -a kept=()
  for side in "${sides[@]}"; do
    if [[ $side == floor* && ($workload != price || $1 == site_crash) ]] || "$1" "$side" "${@:2}"; then
      kept+=("$side")
    else
      record application "$side, $workload: $1" - - failed
    fi
  done
  sides=("${kept[@]}")
}

site_rounds() { # FUNCTION
  local round
  for ((round = 0; round < PAIRS; round++)); do site_each "$1"; done
}

site_until_done() { # FUNCTION : gives turns to the sides until the function has set is_done for each
  local -A is_done=()
  local is_busy=yes
  while [[ -n $is_busy ]]; do
    is_busy=''
    site_each site_unless_done "$1"
  done
}

site_unless_done() { [[ -n ${is_done[$1]:-} ]] || { is_busy=yes && "$2" "$1"; }; } # SIDE FUNCTION

site_fixed_rate() { # from the peer's newest fleet
  local peer
  peer=$(site_samples rate peer) peer=${peer##* }
  printf '%.0f' "${APPLICATION_RATE:-$(quotient "${peer:-$((2 * APPLICATION_FIXED_RATE))}" 2)}"
}

# ------------------------------------------------------------ parts under load

# The load is light, because the compiler hardly runs on a saturated machine.
site_warm() { # SIDE : is done when the JIT compiler has used less than 5 % of a core in a run
  local before used
  before=$(site_cpu_totals "$1")
  site_command "$1" run "$APPLICATION_LIGHT_RATE" "$APPLICATION_SECONDS" || return 1
  used=$(site_growth compiler_ms "$before" "$(site_cpu_totals "$1")" "${APPLICATION_SECONDS}e1")
  warmed[$1]=$((${warmed[$1]:-0} + APPLICATION_SECONDS))
  say "    $1 warms up, ${warmed[$1]} s: ${used%.*} % in the JIT compiler, 99 % within $(value p99_ms "$line") ms"
  if at_most "$used" 5 || at_most "$APPLICATION_WARM" "${warmed[$1]}"; then is_done[$1]=yes; fi
}

# The rate climbs until it misses the limit twice in a row, so one unlucky run does not end the climb. Then it falls after each miss, until
# one rate holds for APPLICATION_PROBES runs in a row. Only that rate counts.
site_probe() { # SIDE
  local rate misses medians median
  read -r rate misses medians <<<"${searches[$1]:-$APPLICATION_FIRST_RATE 0}"
  site_lead_in "$1" "$rate" && site_load "$1" run "$rate" "$APPLICATION_SECONDS" || return 1
  if [[ $(value unsent "$line") != 0 || $(value failures "$line") != 0 ]] || ! at_most "$(value p99_ms "$line")" "$APPLICATION_P99_MS"; then
    misses=$((misses + 1)) medians=''

    # A side that could not even take all clicks is far above its rate.
    ((misses < 2)) || rate=$((rate * 100 / ($(value unsent "$line") > 0 ? 115 : 106)))
  elif ((misses < 2)); then
    rate=$((rate * 125 / 100)) misses=0
  else
    medians+=" $(value p50_ms "$line")"
  fi
  searches[$1]="$rate $misses $medians"
  if (($(wc -w <<<"$medians") >= APPLICATION_PROBES)); then
    site_sample rate "$1" "$rate"
    for median in $medians; do site_sample rate-p50 "$1" "$median"; done
    is_done[$1]=yes
  elif ((rate < 50)); then
    say "$1 holds no rate with a 99th percentile under $APPLICATION_P99_MS ms"
    is_done[$1]=yes broken=1
  fi
}

site_costs() { # SIDE : the queries stay outside the time whose CPU counts
  local before after bids
  site_lead_in "$1" "$fixed_rate" || return 1
  before="$(site_totals "$1") $(site_cpu_totals "$1")"
  site_load "$1" run "$fixed_rate" "$APPLICATION_SECONDS" || return 1
  after="$(site_cpu_totals "$1") $(site_totals "$1")" bids=$(value bids "$line")
  site_sample cpu "$1" "$(awk "BEGIN { print $(site_growth cpu "$before" "$after" "${bids}e-6") + $(site_growth database_cpu "$before" "$after" "${bids}e-6") }")"
  site_sample database-cpu "$1" "$(site_growth database_cpu "$before" "$after" "${bids}e-6")"
  site_sample compiler "$1" "$(site_growth compiler_ms "$before" "$after" "${bids}e-3")"
  site_sample work-items "$1" "$(site_growth work_items "$before" "$after" "$bids")"
  site_sample allocated "$1" "$(site_growth allocated "$before" "$after" "${bids}e3")"
  site_sample collections "$1" "$(site_growth collections "$before" "$after" "${bids}e-3")"
  site_sample pause "$1" "$(value longest_pause_ms "$after")"
  site_sample sends "$1" "$(site_growth sends "$before" "$after" "$bids")"
  site_sample sent "$1" "$(site_growth sent_bytes "$before" "$after" "$bids")"
  site_sample messages "$1" "$(value messages_each "$line")"
  site_sample p50 "$1" "$(value p50_ms "$line")"
  site_sample p99 "$1" "$(value p99_ms "$line")"
  site_sample load "$1" "$fixed_rate"
  site_sample bids "$1" "$bids"
  [[ -n ${site_database[$1]} ]] || return 0
  site_sample commits "$1" "$(site_growth commits "$before" "$after" "$bids")"
  site_sample log "$1" "$(site_growth log_bytes "$before" "$after" "$bids")"
}

site_syncs() { # SIDE : of the embedded store. Tracepoints make all system calls slower, so this has a run of its own.
  local pids tries
  [[ $(site_kind "$1") == *embedded ]] && perf stat -e syscalls:sys_enter_fdatasync true >/dev/null 2>&1 || return 0
  pids=$(echo ${site_pids[$1]} | tr ' ' ,) line=''

  # perf gives up if a thread ends while it attaches. The flags 6 are RWF_DSYNC | RWF_SYNC.
  for ((tries = 0; tries < 5 && ${#line} == 0; tries++)); do
    line=$(perf stat -x, -o "$work/counts" -p "$pids" -e syscalls:sys_enter_pwritev2 --filter 'flags & 6' -e syscalls:sys_enter_fdatasync,syscalls:sys_enter_fsync \
      -- bash -c "echo run $fixed_rate $APPLICATION_SECONDS >&${site_commands[$1]}; head -n 1 <&${site_replies[$1]}" 2>"$work/perf.log")
  done
  [[ -n $line ]] || { say "no bid succeeded under perf: $(<"$work/perf.log")"; return 1; }
  site_sample syncs "$1" "$(awk -F , -v bids="$(value bids "$line")" '/sys_enter/ { sum += $1 } END { print sum / bids }' "$work/counts")"
}

site_latency() { # SIDE
  site_lead_in "$1" "$APPLICATION_LIGHT_RATE" && site_load "$1" run "$APPLICATION_LIGHT_RATE" "$APPLICATION_SECONDS" || return 1
  site_sample light-p50 "$1" "$(value p50_ms "$line")"
  site_sample light-p99 "$1" "$(value p99_ms "$line")"
}

site_profile() { # SIDE : keeps the load up while the command runs
  local pids profiler
  pids=$(echo ${site_pids[$1]} | tr ' ' ,)
  say "    $1: instances $pids, HTTP ports${site_ports[$1]}, logs in $work"
  PIDS=$pids bash -c "$APPLICATION_PROFILER" >&2 &
  profiler=$! running+=("$!")
  while kill -0 "$profiler" 2>/dev/null; do site_load "$1" run "$fixed_rate" "$APPLICATION_SECONDS" || return 1; done
  wait "$profiler"
}

site_crash() { # SIDE
  local victim
  victim=$(site_victim "$1") || { say "no instance of $1 has logged that it is the leader"; return 1; }
  disown "$victim"
  site_load "$1" crash "$APPLICATION_LIGHT_RATE" "$victim" || return 1
  site_sample crash "$1" "$(value live_s "$line")"
  site_sample crash-bid "$1" "$(value max_ms "$line")"
}

site_load_together() { # SIDE... : the workloads share the fleets, so the crash comes last, with the pages of the last one
  local workload=price fixed_rate
  local -a sides=("$@")

  # The runtime optimizes a method after 500 calls, and counts from the start. The hot code is the same, and is ready sooner.
  local site_variables='DOTNET_TC_CallCountThreshold=0x1f4 DOTNET_TC_CallCountingDelayMs=0'
  site_each site_start
  for workload in $APPLICATION_WORKLOADS; do
    local -A warmed=() searches=()
    say "  ${sides[*]}: $workload, after $SECONDS s"
    site_close_pages
    site_each site_open_pages
    site_until_done site_warm
    ! site_has_part rate || site_until_done site_probe
    fixed_rate=$(site_fixed_rate)
    ! site_has_part cpu || { site_rounds site_costs; site_each site_syncs; }
    ! site_has_part latency || site_rounds site_latency
    ! site_has_part profile || site_each site_profile
  done
  ! site_has_part crash || site_each site_crash
  site_close_pages
  site_stop_all
}

# An idle fleet takes CPU from the one under load, and ours take more than the peer's. Only sides of one kind therefore run at the same time.
# The peer is first, because its rate sets the load of the part cpu.
site_under_load() {
  local fleet kind side workload
  local -a together
  for ((fleet = 0; fleet < APPLICATION_FLEETS; fleet++)); do
    for kind in $APPLICATION_KINDS; do
      together=()
      for side in $APPLICATION_SIDES; do [[ $(site_kind "$side") != "$kind" ]] || together+=("$side"); done
      ((${#together[@]} == 0)) || site_load_together "${together[@]}"
    done
  done
  for workload in $APPLICATION_WORKLOADS; do site_record_load; done
  site_record_crash
}

# ------------------------------------------------------------ parts without load

site_start_alone() { # SIDE : from the launch of its instances until all three are healthy
  site_start "$1" && site_sample start "$1" "$(difference "$EPOCHREALTIME" "${site_launched[$1]}")"
  local status=$?
  site_stop_all
  return "$status"
}

site_starts() {
  local -a sides=($APPLICATION_SIDES ${APPLICATION_BASELINE:+"embedded,SITE=$APPLICATION_BASELINE"})
  site_rounds site_start_alone
}

site_idle() { # FIGURE BEGINS : from that value of SECONDS, in percent of a core per instance
  local side after
  local -A before=()
  sleep $(($2 > SECONDS ? $2 - SECONDS : 0))
  for side in "${sides[@]}"; do before[$side]=$(site_cpu_totals "$side"); done
  sleep "$APPLICATION_IDLE"
  for side in "${sides[@]}"; do
    after=$(site_cpu_totals "$side")
    site_sample "$1" "$side" "$(site_growth cpu "${before[$side]}" "$after" $((3 * APPLICATION_IDLE))e-2)"
    site_sample "$1-database" "$side" "$(site_growth database_cpu "${before[$side]}" "$after" $((3 * APPLICATION_IDLE))e-2)"
    site_sample "$1-private" "$side" "$(site_megabytes RssAnon "$side")"
    site_sample "$1-resident" "$side" "$(site_megabytes VmRSS "$side")"
  done
}

site_weight() { # all sides take their load at the same time, and the pages close after it
  local round side loaded
  site_each site_start
  site_each site_open_pages
  for round in {1..5}; do
    for side in "${sides[@]}"; do echo "run $APPLICATION_LIGHT_RATE 2" >&"${site_commands[$side]}"; done
    site_each site_await_reply
  done
  site_close_pages
  loaded=$SECONDS
  site_idle idle $((loaded + APPLICATION_SETTLE))
  ((APPLICATION_REST == 0)) || site_idle rested $((loaded + APPLICATION_REST))
  site_stop_all
}

site_await_reply() { read -r -u "${site_replies[$1]}" line; } # SIDE

site_without_load() {
  local workload=price site_variables=''
  local -a sides=($APPLICATION_SIDES)
  say "  start and weight, after $SECONDS s"
  ! site_has_part start || site_starts
  ! site_has_part weight || site_weight
  site_record_weight
}

# ------------------------------------------------------------ run

site_build() { # sets site_program
  site_program=$site_project/bin/Release/net10.0/ClusterActors.Benchmarks.Application.dll
  if [[ $APPLICATION_BUILD == build ]]; then
    build_project "$site_project" || return 1
  else
    site_program=${site_program%/*}/precompiled/${site_program##*/}
    [[ -n $NO_BUILD ]] || dotnet publish -v quiet -nologo -o "${site_program%/*}" "$site_project" >&2 || return 1
  fi
  gcc -O2 -o "$work/auctionload" "$here/wire/auctionload.c" -lm
}

application() {
  local site_project=$root/tests/benchmarks/ClusterActors.Benchmarks.Application site_program kinds side
  kinds=$(sed 's/,[^ ]*//g' <<<"$APPLICATION_SIDES")
  APPLICATION_SIDES=$kinds each_is_one_of APPLICATION_SIDES "$APPLICATION_KINDS" \
    && each_is_one_of APPLICATION_PARTS 'rate cpu latency profile crash start weight' \
    && each_is_one_of APPLICATION_WORKLOADS 'price list shared-list personal-list' && each_is_one_of APPLICATION_BUILD 'publish build' && on_a_disk || return 1
  [[ $APPLICATION_PROBES$APPLICATION_FLEETS$APPLICATION_FIRST_RATE != *[^0-9]* ]] && ((APPLICATION_PROBES * APPLICATION_FLEETS * APPLICATION_FIRST_RATE > 0)) \
    || { say 'APPLICATION_PROBES, APPLICATION_FLEETS and APPLICATION_FIRST_RATE must be whole numbers above 0'; return 1; }
  for side in $APPLICATION_SIDES ${APPLICATION_BASELINE:+",SITE=$APPLICATION_BASELINE"}; do
    [[ ! $side =~ ,SITE=([^,]+) || (${BASH_REMATCH[1]} == /* && -f ${BASH_REMATCH[1]}) ]] \
      || { say "${BASH_REMATCH[1]} is not the absolute path of a ClusterActors.Benchmarks.Application.dll"; return 1; }
  done
  { command -v curl && command -v pgrep && command -v ss; } >/dev/null \
    || { say 'application needs curl, pgrep and ss (Debian: apt install curl procps iproute2)'; return 1; }
  site_build || return 1
  (umask 077; head -c 32 /dev/urandom | base64 >"$work/site.secret")

  ! site_has_part 'rate|cpu|latency|profile|crash' || site_under_load
  ! site_has_part 'start|weight' || site_without_load
  say "  done after $SECONDS s"
}
