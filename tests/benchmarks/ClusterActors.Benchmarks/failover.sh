# Part of run.sh: the pauses of rooms and keys when one of three instances is lost. The program starts the instances itself.
# shellcheck shell=bash disable=SC2154

failover() {
  local store lease line
  local -a database
  for store in ${FAILOVER_STORES:-embedded postgresql}; do
    database=()
    if [[ $store == postgresql ]]; then
      start_postgres || return 1
      database=(--postgresql "$ROOMS_POSTGRES")
    fi
    for lease in ${FAILOVER_LEASES:-5 1}; do
      # shellcheck disable=SC2086
      TMPDIR="$work" dotnet "$benchmarks" failover ${FAILOVER_EVENTS:-faults move} --lease "$lease" --seconds "${FAILOVER_SECONDS:-600}" "${database[@]}" \
        >"$work/failover.txt" || { cat "$work/failover.txt" >&2; return 1; }
      while read -r line; do failover_rows "$(value event "$line"), $store, lease $lease s" "$lease"; done <"$work/failover.txt"
    done
  done
}

failover_rows() { # DETAIL LEASE
  local count
  case $1 in
    busy*)
      count=$(($(value leader_changed "$line") + $(value partitions_moved "$line") + $(value rooms_restarted "$line")))
      record failover "$1: changes of leader, primary or room in $(value seconds "$line") s" "$count" 0 "$(verdict "$count" 0 0)"
      ;;
    large*)
      record_without_goal failover "$1: longest put of 1 MB before a kill, after it, after the restart" \
        "$(value before "$line") s, $(value away "$line") s, $(value restarted "$line") s" 0
      ;;
    move*) failover_pauses "$1" its 0.05 ;;
    *)
      failover_pauses "$1" its $(($2 + 1))
      failover_pauses "$1" other 0.3
      record_without_goal failover "$1: rooms that pause; $(value ran_there "$line") ran on that instance" \
        "$(value paused "$line") of $(value rooms "$line")" 0
      ;;
  esac
}

failover_pauses() { # DETAIL its|other LIMIT : on PostgreSQL no record or key belongs to an instance
  local part pause kinds='' pauses='' longest
  for part in rooms records keys; do
    pause=$(value "$2_$part" "$line")
    [[ $pause == [0-9]* ]] && kinds+="$part, " pauses+="$pause s, "
  done
  longest=$(tr -d ' s' <<<"$pauses" | tr , '\n' | sort -g | tail -n 1)
  record failover "$1: $2 ${kinds%, }" "${pauses%, }" "<= $3 s" "$(verdict "$longest" "$3" 0)"
}
