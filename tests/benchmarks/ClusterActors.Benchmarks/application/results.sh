# Part of scenario application: the samples of each figure, and their medians beside the goals.
# shellcheck shell=bash disable=SC2034,SC2046,SC2086,SC2154

declare -A site_sampled=() # by "workload figure side"

site_sample() { site_sampled["$workload $1 $2"]+=" $3"; } # FIGURE SIDE VALUE

site_samples() { printf '%s' "${site_sampled["$workload $1 $2"]:-}"; } # FIGURE SIDE

site_median() { [[ -z $(site_samples "$@") ]] || median $(site_samples "$@"); } # FIGURE SIDE : prints nothing without samples

site_rounded() { awk -v number="$1" 'BEGIN { printf (number >= 100 ? "%.0f" : "%.3g"), number }'; }

site_range() { # FIGURE SIDE
  local -a sorted=($(printf '%s\n' $(site_samples "$@") | sort -g))
  ((${#sorted[@]} < 2)) || printf ' (%s to %s)' "$(site_rounded "${sorted[0]}")" "$(site_rounded "${sorted[-1]}")"
}

site_shown() { printf '%s' "$(site_rounded "$(site_median "$1" "$2")")${3:+ $3}$(site_range "$1" "$2")"; } # FIGURE SIDE UNIT

# In WHAT, {FIGURE} stands for the median of another figure. A goal is a ratio to the peer, and a kind without one has no goal.
site_record() { # FIGURE WHAT UNIT ['>='|'<=' KIND=GOAL...]
  local side result what shown ratio goal peer
  peer=$(site_median "$1" "${site_reference-peer}")
  for side in $APPLICATION_SIDES; do
    result=$(site_median "$1" "$side") what=$2 ratio=''
    [[ -n $result ]] || continue
    while [[ $what =~ \{([a-z0-9-]+)\} ]]; do what=${what/"${BASH_REMATCH[0]}"/$(site_rounded "$(site_median "${BASH_REMATCH[1]}" "$side")")}; done
    shown=$(site_shown "$1" "$side" "$3") goal=$(value "$(site_kind "$side")" "${*:5}")
    if [[ $side != peer ]] && ! at_most "${peer:-0}" 0; then
      ratio=$(quotient "$result" "$peer")
      shown+=$(printf ', %.2fx' "$ratio")
    fi
    if [[ -z $goal || -z $ratio ]]; then
      record_without_goal application "$side, $what" "$shown" 0
    elif [[ $4 == '>=' ]]; then
      record application "$side, $what" "$shown" "$4 ${goal}x" "$(verdict "$goal" "$ratio" 0)"
    else
      record application "$side, $what" "$shown" "$4 ${goal}x" "$(verdict "$ratio" "$goal" 0)"
    fi
  done
}

site_record_load() {
  local rate_goals='' median_goals=''
  [[ $workload != price && $workload != list ]] || rate_goals='embedded=0.9 postgresql=0.9 own-embedded=1.5 own-postgresql=1.5'
  [[ $workload != list || -n $APPLICATION_RATE || -z $(site_samples rate peer) ]] || median_goals='embedded=1.5 postgresql=1.3'
  site_record rate "$workload: highest rate that has held 99 % within $APPLICATION_P99_MS ms, median {rate-p50} ms" bids/s '>=' $rate_goals
  site_record light-p50 "$workload: median at $APPLICATION_LIGHT_RATE a second, 99 % within {light-p99} ms" ms
  site_record p50 "$workload: median at {load} a second, 99 % within {p99} ms, {bids} bids a run" ms '<=' $median_goals
  site_record cpu "$workload: CPU per bid, {database-cpu} in PostgreSQL, {compiler} in the JIT compiler" us
  site_record work-items "$workload: work items per bid, {messages} messages to pages" ''
  site_record allocated "$workload: allocated per bid" KB
  site_record sends "$workload: sends between instances per bid, {sent} bytes" ''
  site_record commits "$workload: commits per bid, {log} bytes of WAL" ''
  site_record syncs "$workload: syncs per bid on all replicas" ''
  site_record pause "$workload: longest GC pause of a run, {collections} GCs per 1,000 bids" ms
}

site_record_crash() { # without a ratio, which would mostly show the peer's luck
  local site_reference=none
  site_record crash "$workload: from kill -9 until all pages are live, slowest bid {crash-bid} ms" s
}

site_record_baseline_start() {
  local site_reference=embedded,SITE=$APPLICATION_BASELINE
  [[ -n $(site_samples start "$site_reference") && " $APPLICATION_SIDES " == *' embedded '* ]] || return 0
  APPLICATION_SIDES=embedded site_record start "the same against the baseline's $(site_shown start "$site_reference" s)" s '<=' embedded=0.55
}

site_record_weight() {
  site_record start 'until three new instances are healthy' s
  site_record_baseline_start
  site_record idle-private "private memory per instance $APPLICATION_SETTLE s after load, {idle-resident} resident" MB
  site_record idle "idle CPU per instance then, and {idle-database} in PostgreSQL" %
  site_record rested-private "private memory per instance $APPLICATION_REST s after load, {rested-resident} resident" MB
  site_record rested "idle CPU per instance then, and {rested-database} in PostgreSQL" %
}
