# Part of run.sh: rooms beside Orleans, whose servers are in tests/ClusterActors.Benchmarks.Rooms, and the fleet store on PostgreSQL.
# shellcheck shell=bash disable=SC2034,SC2154

ROOMS_PARTS=${ROOMS_PARTS:-calls saves kill moves memory alarms disposable} # parts of rooms
export ROOMS_SETTLE=${ROOMS_SETTLE:-30}                          # seconds of load before the first pair that do not count
export LIVE_ROOMS=${LIVE_ROOMS:-100000} STORED_ROOMS=${STORED_ROOMS:-1000000}

start_postgres() { # OPTION... : sets ROOMS_POSTGRES to the connection string of a new server with default durability
  local programs folder=$work/postgres-$last_port
  local -a as=()
  programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
  [[ -x $programs/initdb ]] || { say 'this scenario needs the Debian package postgresql'; return 1; }
  mkdir "$folder" || return 1
  if ((EUID == 0)); then
    # PostgreSQL refuses to run as root.
    as=(setpriv --reuid=postgres --regid=postgres --clear-groups)
    chmod o+x "$work" && chown postgres "$folder" || return 1
  fi
  (cd / && "${as[@]}" "$programs/initdb" -D "$folder" -U postgres --auth=trust --no-sync --locale=C -E UTF8 >/dev/null) || return 1
  next_port
  start postgres "$last_port" "${as[@]}" "$programs/postgres" -D "$folder" -p "$last_port" -h 127.0.0.1 -k '' -c max_connections=300 "$@" || return 1
  export ROOMS_POSTGRES="Host=127.0.0.1;Port=$last_port;Username=postgres;GSS Encryption Mode=Disable${POSTGRES_OPTIONS:+;$POSTGRES_OPTIONS}"
}

rooms() {
  local project=$root/tests/ClusterActors.Benchmarks.Rooms part detail result goal outcome
  build_project "$project" || return 1
  for part in $ROOMS_PARTS; do
    [[ $part != saves ]] || start_postgres || return 1
    [[ $part != disposable ]] || start_postgres -c shared_preload_libraries=pg_stat_statements || return 1
    PAIRS=$PAIRS SECONDS_EACH=$SECONDS_EACH dotnet "$project/bin/Release/net10.0/ClusterActors.Benchmarks.Rooms.dll" "$part" >"$work/rooms" || return 1
    while IFS='|' read -r detail result goal outcome; do record rooms "$detail" "$result" "$goal" "$outcome"; done <"$work/rooms"
    stop_all
  done
}

postgresql() {
  local other ratio
  local -a ratios rates
  start_postgres || return 1
  dotnet "$benchmarks" postgresql "$ROOMS_POSTGRES" "$PAIRS" "$SECONDS_EACH" >"$work/puts" || return 1
  for other in plain prepared; do
    ratios=() rates=()
    while read -r line; do
      ratios+=("$(quotient "$(value ours "$line")" "$(value "$other" "$line")")")
      rates+=("$(value ours "$line")/$(value "$other" "$line")")
    done <"$work/puts"
    ratio=$(median "${ratios[@]}")
    record postgresql "durable puts per second, 128 callers, ours/one $other upsert each: ${rates[*]}" "${ratio}x" '>= 2x' "$(verdict 2 "$ratio" 0)"
  done
}
