# Part of scenario application: the parts under load, in which two fleets stay up together and take short turns.
# shellcheck shell=bash disable=SC2034,SC2086,SC2154

# Until each side's JIT compiler uses less than 5 % of a core. Most of the load is light, because the compiler hardly runs on a saturated machine.
# The burst reaches the code of large batches.
site_warm() {
  local side used is_compiling=yes deadline=$((SECONDS + APPLICATION_WARM))
  local -A before=()
  while [[ -n $is_compiling ]] && ((SECONDS < deadline)); do
    is_compiling=''
    for side in "${sides[@]}"; do before[$side]=$(site_cpu_totals "$side"); done
    site_load_all keep "$APPLICATION_IN_FLIGHT" 1 && site_load_all run "$APPLICATION_LIGHT_RATE" 2 || return 1
    for side in "${sides[@]}"; do
      used=$(site_growth compiler_ms "${before[$side]}" "$(site_cpu_totals "$side")" 30)
      say "    $side warms up: ${used%.*} % in the JIT compiler"
      at_most "$used" 5 || is_compiling=yes
    done
  done
}

site_turn() { # SIDE run|keep NUMBER : sets line to the generator's figures, and to the microseconds of CPU. The JIT compiler does not count in cpu_us.
  local before after database compiler
  before=$(site_cpu_totals "$1")
  site_command "$@" "$APPLICATION_SECONDS" || return 1
  after=$(site_cpu_totals "$1")
  database=$(site_growth database_cpu "$before" "$after" 1e-6) compiler=$(site_growth compiler_ms "$before" "$after" 1e-3)
  line+=" cpu_us=$(awk "BEGIN { printf \"%.0f\", $(site_growth cpu "$before" "$after" 1e-6) + $database - $compiler }")"
  line+=" database_us=${database%.*} compiler_us=${compiler%.*}"
  say "    $*: $line"
  [[ $(value failures "$line") == 0 ]] || record application "$1, $workload: failed calls in a turn" "$(value failures "$line")" 0 errors
}

site_lead_in() { site_command "$@" 0.25; } # SIDE run|keep NUMBER : the side has just been idle

site_saturate() { # SIDE
  local bids
  site_lead_in "$1" keep "$APPLICATION_IN_FLIGHT" && site_turn "$1" keep "$APPLICATION_IN_FLIGHT" || return 1
  bids=$(value bids "$line")
  site_sample rate "$1" "$bids/$(value seconds "$line")"
  site_sample efficiency "$1" "${bids}e6/$(value cpu_us "$line")"
  site_sample compiling "$1" "$(value compiler_us "$line")e2/$(value cpu_us "$line")"
}

site_costs() { # SIDE : the queries stay outside the time whose CPU counts
  local before after bids key
  site_lead_in "$1" run "$APPLICATION_RATE" || return 1
  before=$(site_totals "$1")
  site_turn "$1" run "$APPLICATION_RATE" || return 1
  after=$(site_totals "$1") bids=$(value bids "$line")
  for key in cpu_us database_us compiler_us; do site_sample "$key" "$1" "$(value "$key" "$line")/$bids"; done
  for key in p50_ms p99_ms messages_each; do site_sample "$key" "$1" "$(value "$key" "$line")"; done
  for key in work_items allocated sends sent_bytes ${site_database[$1]:+commits log_bytes}; do
    site_sample "$key" "$1" "$(site_growth "$key" "$before" "$after" 1)/$bids"
  done
  site_sample collections "$1" "$(site_growth collections "$before" "$after" 1e-3)/$bids"
  at_most "$(value longest_pause_ms "$after")" 0 || site_sample pause "$1" "$(value longest_pause_ms "$after")"
  site_sample private "$1" "$(site_megabytes RssAnon "$1")"
}

site_syncs() { # SIDE : of the embedded store. Tracepoints make all system calls slower, so this has a run of its own.
  local pids tries
  [[ $(site_kind "$1") == *embedded ]] && perf stat -e syscalls:sys_enter_fdatasync true >/dev/null 2>&1 || return 0
  pids=$(echo ${site_pids[$1]} | tr ' ' ,) line=''

  # perf gives up if a thread ends while it attaches. The flags 6 are RWF_DSYNC | RWF_SYNC.
  for ((tries = 0; tries < 5 && ${#line} == 0; tries++)); do
    line=$(perf stat -x, -o "$work/counts" -p "$pids" -e syscalls:sys_enter_pwritev2 --filter 'flags & 6' -e syscalls:sys_enter_fdatasync,syscalls:sys_enter_fsync \
      -- bash -c "echo run $APPLICATION_RATE $APPLICATION_SECONDS >&${site_commands[$1]}; head -n 1 <&${site_replies[$1]}" 2>"$work/perf.log")
  done
  [[ -n $line ]] || { say "no bid succeeded under perf: $(<"$work/perf.log")"; return 1; }
  site_sample syncs "$1" "$(awk -F , -v bids="$(value bids "$line")" '/sys_enter/ { sum += $1 } END { print sum / bids }' "$work/counts")"
}

site_profile() { # SIDE : keeps the load up while the command runs
  local pids profiler
  local -a load=(run "$APPLICATION_RATE")
  [[ $APPLICATION_PROFILED == cpu ]] || load=(keep "$APPLICATION_IN_FLIGHT")
  pids=$(echo ${site_pids[$1]} | tr ' ' ,)
  say "    $1: instances $pids, HTTP ports${site_ports[$1]}, logs in $work"
  PIDS=$pids bash -c "$APPLICATION_PROFILER" >&2 &
  profiler=$! running+=("$!")
  while kill -0 "$profiler" 2>/dev/null; do site_load "$1" "${load[@]}" "$APPLICATION_SECONDS" || return 1; done
  wait "$profiler"
}

site_crash() { # SIDE
  local victim
  [[ $1 != floor* ]] || return 0
  victim=$(site_victim "$1") || { say "no instance of $1 has logged that it is the leader"; return 1; }
  disown "$victim"
  site_load "$1" crash "$APPLICATION_LIGHT_RATE" "$victim" || return 1
  site_sample crash "$1" "$(value live_s "$line")"
  site_sample crash-bid "$1" "$(value max_ms "$line")"
}

site_measure_pair() { # the workloads share the fleets, and the parts after the loop use the pages of the last one
  local workload=price
  site_each site_start || return 1
  for workload in $APPLICATION_WORKLOADS; do
    say "  ${sides[*]}: $workload, after $SECONDS s"
    site_close_pages
    site_each site_open_pages && site_warm || return 1
    ! site_has_part cpu || { site_turns $(((APPLICATION_TURNS + 1) / 2)) site_costs && site_each site_syncs; } || return 1
    ! site_has_part profile || site_each site_profile || return 1
  done
  ! site_has_part rate || site_turns "$APPLICATION_TURNS" site_saturate || return 1
  if site_has_part standbys && [[ ${sides[0]} == peer* && $(site_kind "${sides[-1]}") == *embedded ]]; then
    site_add_standbys "${sides[0]}" && workload=$workload+standbys site_turns "$APPLICATION_TURNS" site_saturate || return 1
  fi
  ! site_has_part crash || site_each site_crash
}

site_crowd_lead_in() { site_lead_in "$1" keep "$APPLICATION_CROWD"; } # SIDE

site_crowd_turn() { # SIDE
  site_turn "$1" keep "$APPLICATION_CROWD" || return 1
  site_sample crowd "$1" "$(value bids "$line")/$(value seconds "$line")"
  site_sample crowd-efficiency "$1" "$(value bids "$line")e6/$(value cpu_us "$line")"
  site_sample crowd-compiling "$1" "$(value compiler_us "$line")e2/$(value cpu_us "$line")"
}

site_measure_crowd() { # a lead-in takes almost as long as a turn here, so each side has only one
  local workload=${APPLICATION_WORKLOADS##* } APPLICATION_PAGES=$APPLICATION_CROWD APPLICATION_AUCTIONS=$(((APPLICATION_CROWD + 9) / 10))
  say "  ${sides[*]}: crowd, after $SECONDS s"
  site_each site_start && site_each site_open_pages && site_warm && site_each site_crowd_lead_in && site_turns "$APPLICATION_TURNS" site_crowd_turn
}

site_compare() { # FUNCTION REFERENCE [SIDE...] : the function starts and measures the fleets
  local pair key workload
  local -a sides=("${@:2}")
  local -A site_sampled=() of_pairs=()

  # The runtime optimizes a method after 500 calls, and counts from the start. The hot code is the same, and is ready sooner.
  # The compiler's thread does not exit when it is idle, so that its CPU can be read.
  local site_variables='DOTNET_TC_CallCountThreshold=0x1f4 DOTNET_TC_CallCountingDelayMs=0 DOTNET_TC_BackgroundWorkerTimeoutMs=0xfffffff'
  for ((pair = 0; pair < APPLICATION_FLEETS; pair++)); do
    if "$1"; then
      for key in "${!site_sampled[@]}"; do of_pairs[$key]+=" $(site_pooled ${site_sampled[$key]})"; done
    else
      broken=1
    fi
    site_sampled=()
    site_close_pages
    site_stop_all
  done
  for key in "${!of_pairs[@]}"; do site_sampled[$key]=${of_pairs[$key]}; done
  for workload in $APPLICATION_WORKLOADS; do site_record_load; done
  workload=$workload+standbys site_record_load
}

site_under_load() { # FUNCTION : in pairs by default, because each further fleet takes CPU from the two, even while it is idle
  local side measure=$1
  set -- $APPLICATION_SIDES
  if (($# == 1)) || [[ -n $APPLICATION_TOGETHER ]]; then
    site_compare "$measure" "$@"
  else
    for side in "${@:2}"; do site_compare "$measure" "$1" "$side"; done
  fi
}
