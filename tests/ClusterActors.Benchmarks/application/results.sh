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

# In WHAT, {FIGURE} stands for the median of another figure. A goal with an x is a ratio to the peer, and any other is in the unit.
site_record() { # FIGURE WHAT UNIT ['>='|'<=' GOAL [KINDS]] : the goal applies to the sides of those kinds
  local side result what shown compared limit goal=${5:-} peer
  peer=$(site_median "$1" peer) limit=${goal%x}
  for side in $APPLICATION_SIDES; do
    result=$(site_median "$1" "$side") what=$2
    [[ -n $result ]] || continue
    while [[ $what =~ \{([a-z0-9-]+)\} ]]; do what=${what/"${BASH_REMATCH[0]}"/$(site_rounded "$(site_median "${BASH_REMATCH[1]}" "$side")")}; done
    compared=$result shown="$(site_rounded "$result")${3:+ $3}$(site_range "$1" "$side")"
    [[ $goal != *x ]] || compared=''
    if [[ $side != peer ]] && ! at_most "${peer:-0}" 0; then
      shown+=$(printf ', %.2fx' "$(quotient "$result" "$peer")")
      [[ $goal != *x ]] || compared=$(quotient "$result" "$peer")
    fi
    if [[ -z $goal || -z $compared || " ${6:-embedded postgresql} " != *" $(site_kind "$side") "* ]]; then
      record_without_goal application "$side, $what" "$shown" 0
    elif [[ $4 == '>=' ]]; then
      record application "$side, $what" "$shown" "$4 $goal" "$(verdict "$limit" "$compared" 0)"
    else
      record application "$side, $what" "$shown" "$4 $goal" "$(verdict "$compared" "$limit" 0)"
    fi
  done
}

site_record_load() {
  local with_count_goal=none
  [[ $workload != price ]] || with_count_goal=postgresql
  site_record rate "$workload: highest rate with 99 % within $APPLICATION_P99_MS ms, median {rate-p50} ms" bids/s '>=' 1.5x
  site_record light-p50 "$workload: median at $APPLICATION_LIGHT_RATE a second, 99 % within {light-p99} ms" ms '<=' 1x
  site_record p50 "$workload: median at $fixed_rate a second, 99 % within {p99} ms, {bids} bids a run" ms
  site_record cpu "$workload: CPU per bid, {database-cpu} in PostgreSQL, {compiler} in the JIT compiler" us '<=' 0.7x
  site_record work-items "$workload: work items per bid, {messages} messages to pages" '' '<=' 15 "$with_count_goal"
  site_record allocated "$workload: allocated per bid" KB '<=' 15 "$with_count_goal"
  site_record sends "$workload: sends between instances per bid, {sent} bytes" ''
  site_record commits "$workload: commits per bid, {log} bytes of WAL" ''
  site_record syncs "$workload: syncs per bid on all replicas" ''
  site_record pause "$workload: longest GC pause of a run, {collections} GCs per 1,000 bids" ms
}

site_record_crash() { site_record crash "$workload: from kill -9 until all pages are live, slowest bid {crash-bid} ms" s '<=' 0.5x; }

site_record_weight() {
  site_record start 'until three new instances are healthy' s '<=' 1x
  site_record idle-private "private memory per instance $APPLICATION_SETTLE s after load, {idle-resident} resident" MB '<=' 1x
  site_record idle "idle CPU per instance then, and {idle-database} in PostgreSQL" %
  site_record rested-private "private memory per instance $APPLICATION_REST s after load, {rested-resident} resident" MB '<=' 1x
  site_record rested "idle CPU per instance then, and {rested-database} in PostgreSQL" % '<=' 1x
}
