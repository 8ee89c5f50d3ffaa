# Part of scenario application: the samples of each figure, and their ratios beside the goals.
# shellcheck shell=bash disable=SC2034,SC2046,SC2086,SC2154

declare -A site_sampled=() # by "workload figure side"

site_sample() { site_sampled["$workload $1 $2"]+=" $3"; } # FIGURE SIDE VALUE|AMOUNT/DIVISOR

site_samples() { printf '%s' "${site_sampled["$workload $1 $2"]:-}"; } # FIGURE SIDE

site_pooled() { # SAMPLE... : prints the median of values, or the sum of the amounts over that of their divisors
  [[ $1 == */* ]] || { median "$@"; return; }
  printf '%s\n' "$@" | awk -F / '{ amount += $1; divisor += $2 } END { print amount / divisor }'
}

site_median() { [[ -z $(site_samples "$@") ]] || median $(site_samples "$@"); } # FIGURE SIDE : prints nothing without samples

site_rounded() { awk -v number="$1" 'BEGIN { printf (number >= 100 ? "%.0f" : "%.3g"), number }'; }

site_range() { # FIGURE SIDE
  local -a sorted=($(printf '%s\n' $(site_samples "$@") | sort -g))
  ((${#sorted[@]} < 2)) || printf ' (%s to %s)' "$(site_rounded "${sorted[0]}")" "$(site_rounded "${sorted[-1]}")"
}

site_shown() { printf '%s' "$(site_rounded "$(site_median "$1" "$2")")${3:+ $3}$(site_range "$1" "$2")"; } # FIGURE SIDE UNIT

site_ratios() { # FIGURE SIDE : prints each of its samples over that of the first side, in ascending order
  awk -v own="$(site_samples "$1" "$2")" -v reference="$(site_samples "$1" "${sides[0]}")" 'BEGIN {
    split(reference, divisor)
    for (i = split(own, amount); i > 0; i--) if (divisor[i] > 0) print amount[i] / divisor[i] }' | sort -g
}

site_shown_ratio() { # RATIO... : in ascending order. It prints one ratio only if several agree within 10 %.
  if (($# == 1)); then
    printf '%.2fx in one pair' "$1"
  elif at_most "$(quotient "${!#}" "$1")" 1.1; then
    printf '%.2fx (%.2f to %.2f)' "$(median "$@")" "$1" "${!#}"
  else
    printf '%.2fx to %.2fx' "$1" "${!#}"
  fi
}

site_goal() { # FIGURE SIDE : prints the goal of its ratio to the first side, if it has one
  case "${sides[0]} $2 $workload $1" in
    'peer postgresql list efficiency') echo '>= 0.83' ;;
    'peer embedded list+standbys efficiency') echo '>= 1' ;;
    'peer embedded tracker+standbys efficiency') echo '>= 2' ;;
    'peer postgresql personal-list cpu_us') echo '<= 1.31' ;;
    'peer postgresql,DOTNET_GCDGen0GrowthPercent=f list private') echo '<= 1' ;;
    "embedded,SITE=$APPLICATION_BASELINE embedded price start") echo '<= 0.55' ;;
    "$2,SITE="*" $2 $workload crowd") echo '>= 1' ;;
  esac
}

# In WHAT, {FIGURE} stands for the median of another figure. Every pair must meet a goal.
site_record() { # FIGURE WHAT UNIT
  local side what shown relation goal
  local -a ratios
  for side in "${sides[@]}"; do
    [[ -n $(site_samples "$1" "$side") ]] || continue
    what=$2 shown=$(site_shown "$1" "$side" "$3") ratios=()
    while [[ $what =~ \{([a-z0-9_-]+)\} ]]; do what=${what/"${BASH_REMATCH[0]}"/$(site_rounded "$(site_median "${BASH_REMATCH[1]}" "$side")")}; done

    # A ratio of crashes would mostly show the peer's luck, and one of freezes would divide by almost 0.
    [[ $side == "${sides[0]}" || $1 == crash || $1 == freeze ]] || ratios=($(site_ratios "$1" "$side"))
    ((${#ratios[@]} == 0)) || shown+=", $(site_shown_ratio "${ratios[@]}")"
    read -r relation goal <<<"$(site_goal "$1" "$side")"
    if [[ -z $goal ]] || ((${#ratios[@]} == 0)); then
      record_without_goal application "$side, $what" "$shown" 0
    elif [[ $relation == '>=' ]]; then
      record application "$side, $what" "$shown" "$relation ${goal}x" "$(verdict "$goal" "${ratios[0]}" 0)"
    else
      record application "$side, $what" "$shown" "$relation ${goal}x" "$(verdict "${ratios[-1]}" "$goal" 0)"
    fi
  done
}

site_record_load() {
  site_record efficiency "$workload: bids per CPU-second, $APPLICATION_IN_FLIGHT in flight, without {compiling} % for the JIT compiler" ''
  site_record rate "$workload: bids per second, $APPLICATION_IN_FLIGHT in flight" ''
  site_record p50_ms "$workload: median at $APPLICATION_RATE a second, 99 % within {p99_ms} ms" ms
  site_record cpu_us "$workload: CPU per bid, {database_us} in PostgreSQL, without {compiler_us} for the JIT compiler" us
  site_record private "$workload: private memory per instance" MB
  site_record work_items "$workload: work items per bid, {messages_each} messages to pages" ''
  site_record allocated "$workload: allocated per bid" bytes
  site_record sent_bytes "$workload: sent between instances per bid, in {sends} sends" bytes
  site_record commits "$workload: commits per bid, {log_bytes} bytes of WAL" ''
  site_record syncs "$workload: syncs per bid on all replicas" ''
  site_record pause "$workload: longest GC pause of a turn that has one, {collections} GCs per 1,000 bids" ms
  site_record crash "$workload: from kill -9 until all pages are live, slowest bid {crash-bid} ms" s
  site_record crowd "$workload: bids per second, $APPLICATION_CROWD pages and bids in flight" ''
  site_record_crowd_of_builds "${sides[@]:1}"
  site_record crowd-efficiency "$workload: those bids per CPU-second, without {crowd-compiling} % for the JIT compiler" ''
}

site_record_crowd_of_builds() { # SIDE... : compares a side with its other build, if both are among them
  local other
  local -a sides
  for other in "$@"; do
    sides=("$other" "${other%%,SITE=*}")
    [[ $other != *,SITE=* || " $* " != *" ${sides[1]} "* ]] || site_record crowd "$workload: the same, between the builds" ''
  done
}

site_record_baseline_start() {
  local -a sides=("embedded,SITE=$APPLICATION_BASELINE" embedded)
  [[ -z $APPLICATION_BASELINE ]] || site_record start 'the same, against the baseline' s
}

site_record_weight() {
  site_record start 'until three new instances are healthy' s
  site_record_baseline_start
  site_record idle-private "private memory per instance $APPLICATION_SETTLE s after load, {idle-resident} resident" MB
  site_record idle "idle CPU per instance then, and {idle-database} in PostgreSQL" %
  site_record rested-private "private memory per instance $APPLICATION_REST s after load, {rested-resident} resident" MB
  site_record rested "idle CPU per instance then, and {rested-database} in PostgreSQL" %
}
