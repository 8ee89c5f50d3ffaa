# Part of run.sh: scenario application, which compares the auction site in tests/benchmarks/ClusterActors.Benchmarks.Application with its peer, Orleans on
# PostgreSQL with SignalR's Redis backplane. wire/auctionload.c has the pages.
# shellcheck shell=bash disable=SC2034,SC2086,SC2154

APPLICATION_PARTS=${APPLICATION_PARTS:-cpu rate standbys crash crowd freeze start weight} # and profile
APPLICATION_WORKLOADS=${APPLICATION_WORKLOADS:-price personal-list list}                  # and shared-list, table, tracker

# There are also own-embedded, own-postgresql and floor. SIDE,NAME=VALUE gives a side a variable, and SIDE,SITE=PATH another build of the site.
APPLICATION_SIDES=${APPLICATION_SIDES:-peer embedded postgresql} # the others are compared with the first
APPLICATION_BASELINE=${APPLICATION_BASELINE:-}        # the site as version 0.11 publishes it, for the goal of the part start
APPLICATION_ENV=${APPLICATION_ENV:-}                  # NAME=VALUE for the instances of all sides, separated by spaces
APPLICATION_BUILD=${APPLICATION_BUILD:-publish}       # or build, which is quicker and precompiles nothing
APPLICATION_PAGES=${APPLICATION_PAGES:-1000}
APPLICATION_AUCTIONS=${APPLICATION_AUCTIONS:-100}
APPLICATION_FLEETS=${APPLICATION_FLEETS:-2}           # pairs of new fleets for each comparison under load; new fleets of each side in the part freeze
APPLICATION_TOGETHER=${APPLICATION_TOGETHER:-}        # any value: all sides stay up and take turns, which is quicker than pairs
APPLICATION_WARM=${APPLICATION_WARM:-90}              # the most seconds of load, per workload, to wait for the JIT compiler
APPLICATION_SECONDS=${APPLICATION_SECONDS:-1.5}       # the length of a turn
APPLICATION_TURNS=${APPLICATION_TURNS:-12}            # turns of each side in the parts rate, standbys and crowd; the part cpu has half as many
APPLICATION_IN_FLIGHT=${APPLICATION_IN_FLIGHT:-64}    # bids that wait for their reply in the parts rate and standbys
APPLICATION_RATE=${APPLICATION_RATE:-450}             # bids a second in the parts cpu and profile
APPLICATION_CROWD=${APPLICATION_CROWD:-5000}          # pages in the part crowd, ten per auction, and bids that wait for their reply
APPLICATION_READS=${APPLICATION_READS:-100}           # reads a second in the part freeze
APPLICATION_DOCUMENT=${APPLICATION_DOCUMENT:-50000}   # the bytes of each
APPLICATION_PROFILER=${APPLICATION_PROFILER:-sleep 60} # the command of the part profile, in which $PIDS has the instances, separated by commas
APPLICATION_PROFILED=${APPLICATION_PROFILED:-cpu}     # or rate: the part whose load the part profile keeps up
APPLICATION_SETTLE=${APPLICATION_SETTLE:-20}          # seconds from the load to the first idle time in the part weight
APPLICATION_REST=${APPLICATION_REST:-240}             # and to the second; 0: there is none
APPLICATION_IDLE=${APPLICATION_IDLE:-15}              # the length of each

readonly APPLICATION_KINDS='peer embedded postgresql own-embedded own-postgresql floor'
readonly APPLICATION_LIGHT_RATE=200

source "$here/application/fleets.sh"
source "$here/application/load.sh"
source "$here/application/freeze.sh"
source "$here/application/results.sh"

site_has_part() { [[ " $APPLICATION_PARTS " =~ \ ($1)\  ]]; } # PART|PART...

site_each() { # FUNCTION : calls it with each side, until it fails
  local side
  for side in "${sides[@]}"; do
    "$1" "$side" || { record application "$side, $workload: $1" - - failed; return 1; }
  done
}

site_turns() { # COUNT FUNCTION : in the order A B B A, so that a drift of the machine's speed favors no side
  local turn
  local -a sides=("${sides[@]}")
  for ((turn = 0; turn < $1; turn++)); do
    site_each "$2" || return 1
    mapfile -t sides < <(printf '%s\n' "${sides[@]}" | tac)
  done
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
  site_turns "$PAIRS" site_start_alone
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
  local loaded
  site_each site_start && site_each site_open_pages || return 1
  for _ in {1..5}; do site_load_all run "$APPLICATION_LIGHT_RATE" 2 || return 1; done
  site_close_pages
  loaded=$SECONDS
  site_idle idle $((loaded + APPLICATION_SETTLE))
  ((APPLICATION_REST == 0)) || site_idle rested $((loaded + APPLICATION_REST))
  site_stop_all
}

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
  site_program=$site_project/bin/Release/net11.0/ClusterActors.Benchmarks.Application.dll
  if [[ $APPLICATION_BUILD == build ]]; then
    build_project "$site_project" || return 1
  else
    site_program=${site_program%/*}/precompiled/${site_program##*/}
    [[ -n $NO_BUILD ]] || dotnet publish -v quiet -nologo -o "${site_program%/*}" "$site_project" >&2 || return 1
  fi
  gcc -O2 -o "$work/auctionload" "$here/wire/auctionload.c" -lm && gcc -O2 -o "$work/visitload" "$here/wire/visitload.c" -lm
}

application() {
  local site_project=$root/tests/benchmarks/ClusterActors.Benchmarks.Application site_program kinds side name
  kinds=$(sed 's/,[^ ]*//g' <<<"$APPLICATION_SIDES")
  APPLICATION_SIDES=$kinds each_is_one_of APPLICATION_SIDES "$APPLICATION_KINDS" \
    && each_is_one_of APPLICATION_PARTS 'cpu rate standbys profile crash crowd freeze start weight' \
    && each_is_one_of APPLICATION_WORKLOADS 'price list shared-list personal-list table tracker' && each_is_one_of APPLICATION_BUILD 'publish build' \
    && each_is_one_of APPLICATION_PROFILED 'cpu rate' && on_a_disk || return 1
  for name in APPLICATION_{FLEETS,WARM,TURNS,IN_FLIGHT,RATE,CROWD,READS,DOCUMENT}; do
    [[ ${!name} =~ ^[1-9][0-9]*$ ]] || { say "$name is ${!name}, but must be a whole number above 0"; return 1; }
  done
  [[ $kinds != *floor* || $APPLICATION_WORKLOADS == price ]] || { say 'the side floor needs APPLICATION_WORKLOADS=price'; return 1; }
  [[ $kinds != *own-* || $APPLICATION_WORKLOADS != *tracker* ]] || { say 'the workload tracker does not run on the built-in transport'; return 1; }
  [[ -z $(printf '%s\n' $APPLICATION_SIDES | sort | uniq -d) ]] || { say 'APPLICATION_SIDES has a side twice; tell them apart, as in peer,COPY=2'; return 1; }
  for side in $APPLICATION_SIDES ${APPLICATION_BASELINE:+",SITE=$APPLICATION_BASELINE"}; do
    [[ ! $side =~ ,SITE=([^,]+) || (${BASH_REMATCH[1]} == /* && -f ${BASH_REMATCH[1]}) ]] \
      || { say "${BASH_REMATCH[1]} is not the absolute path of a ClusterActors.Benchmarks.Application.dll"; return 1; }
  done
  { command -v curl && command -v pgrep && command -v ss; } >/dev/null \
    || { say 'application needs curl, pgrep and ss (Debian: apt install curl procps iproute2)'; return 1; }
  site_build || return 1

  ! site_has_part 'cpu|rate|standbys|profile|crash' || site_under_load site_measure_pair
  ! site_has_part crowd || site_under_load site_measure_crowd
  ! site_has_part freeze || site_freezes
  ! site_has_part 'start|weight' || site_without_load
  say "  done after $SECONDS s"
}
