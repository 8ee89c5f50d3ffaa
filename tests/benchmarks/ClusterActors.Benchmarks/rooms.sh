# Part of run.sh: rooms beside Orleans and the store beside StackExchange.Redis, whose servers are in tests/benchmarks/ClusterActors.Benchmarks.Rooms,
# and the fleet store on PostgreSQL.
# shellcheck shell=bash disable=SC2034,SC2154

ROOMS_PARTS=${ROOMS_PARTS:-calls saves pooled-saves store moves memory alarms} # parts of rooms
export ROOMS_SETTLE=${ROOMS_SETTLE:-30}                          # seconds of load before the first pair that do not count
export LIVE_ROOMS=${LIVE_ROOMS:-100000} STORED_ROOMS=${STORED_ROOMS:-1000000}
export ROOMS_BASELINE=${ROOMS_BASELINE:-} # ClusterActors.Benchmarks.Rooms.dll of an earlier version, whose workers replace Orleans in the part calls

start_postgres() { # OPTION... : sets ROOMS_POSTGRES to the connection string of a new server with default durability. With standby_of=PORT, it is a standby.
  local programs folder=$work/postgres-$last_port
  local -a as=() create=(initdb --auth=trust --locale=C -E UTF8)
  [[ -z ${standby_of:-} ]] || create=(pg_basebackup -h 127.0.0.1 -p "$standby_of" --write-recovery-conf --checkpoint=fast)
  programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
  [[ -x $programs/initdb ]] || { say 'this scenario needs the Debian package postgresql'; return 1; }
  mkdir -m 700 "$folder" || return 1
  if ((EUID == 0)); then
    # PostgreSQL refuses to run as root.
    as=(setpriv --reuid=postgres --regid=postgres --clear-groups)
    chmod o+x "$work" && chown postgres "$folder" || return 1
  fi
  (cd / && "${as[@]}" "$programs/${create[0]}" "${create[@]:1}" -D "$folder" -U postgres --no-sync >/dev/null) || return 1
  next_port
  start postgres "$last_port" "${as[@]}" "$programs/postgres" -D "$folder" -p "$last_port" -h 127.0.0.1 -k '' -c max_connections=300 "$@" || return 1
  export ROOMS_POSTGRES="Host=127.0.0.1;Port=$last_port;Username=postgres;GSS Encryption Mode=Disable${POSTGRES_OPTIONS:+;$POSTGRES_OPTIONS}"
}

start_pooler() { # in transaction mode, before the PostgreSQL that was just started; sets ROOMS_POOLER
  local database=$last_port
  local -a as=()
  [[ -x /usr/sbin/pgbouncer ]] || { say 'this part needs the Debian package pgbouncer'; return 1; }
  ((EUID != 0)) || as=(--user postgres)
  next_port
  printf '%s\n' '[databases]' "postgres = host=127.0.0.1 port=$database user=postgres" '[pgbouncer]' 'listen_addr = 127.0.0.1' "listen_port = $last_port" \
    'unix_socket_dir =' 'auth_type = any' 'pool_mode = transaction' >"$work/pgbouncer.ini"
  start pgbouncer "$last_port" /usr/sbin/pgbouncer "${as[@]}" "$work/pgbouncer.ini" || return 1
  export ROOMS_POOLER=${ROOMS_POSTGRES/Port=$database/Port=$last_port}
}

rooms() {
  local project=$root/tests/benchmarks/ClusterActors.Benchmarks.Rooms part detail result goal outcome
  is_baseline ROOMS_BASELINE && build_project "$project" || return 1
  for part in $ROOMS_PARTS; do
    case $part in
      saves) start_postgres ;;
      pooled-saves) start_postgres && start_pooler ;;
      store) export ROOMS_REDIS_PORT && start_peer redis && ROOMS_REDIS_PORT=$(value --port "${peer_options[redis]}") ;;
    esac || return 1
    PAIRS=$PAIRS SECONDS_EACH=$SECONDS_EACH dotnet "$project/bin/Release/net11.0/ClusterActors.Benchmarks.Rooms.dll" "$part" >"$work/rooms" || return 1
    while IFS='|' read -r detail result goal outcome; do record rooms "$detail" "$result" "$goal" "$outcome"; done <"$work/rooms"
    stop_all
  done
}

record_ratio() { # DETAIL KEY OTHER_KEY '>='|'<=' GOAL : the median over the lines in $work/lines
  local ratio
  local -a ratios=() shown=()
  while read -r line; do
    ratios+=("$(quotient "$(value "$2" "$line")" "$(value "$3" "$line")")")
    shown+=("$(value "$2" "$line")/$(value "$3" "$line")")
  done <"$work/lines"
  ratio=$(median "${ratios[@]}")
  record postgresql "$1: ${shown[*]}" "${ratio}x" "$4 ${5}x" "$(if [[ $4 == '>=' ]]; then verdict "$5" "$ratio" 0; else verdict "$ratio" "$5" 0; fi)"
}

postgresql() {
  local other watched
  start_postgres || return 1
  dotnet "$benchmarks" postgresql "$ROOMS_POSTGRES" "$PAIRS" "$SECONDS_EACH" >"$work/lines" || return 1
  for other in plain prepared; do
    record_ratio "durable puts per second, 128 callers, ours/one $other upsert each" ours "$other" '>=' 2
  done
  line=$(dotnet "$benchmarks" postgresql-watch "$ROOMS_POSTGRES") || return 1
  record postgresql "from a put until another instance's watch has it, 99 % within $(value p99_ms "$line") ms" "$(value p50_ms "$line") ms" '<= 20 ms' \
    "$(verdict "$(value p50_ms "$line")" 20 0)"
  stop_all

  start_postgres -c commit_delay=2000 -c commit_siblings=0 || return 1
  for watched in unwatched watched; do
    dotnet "$benchmarks" postgresql-writers "$ROOMS_POSTGRES" "$PAIRS" "$SECONDS_EACH" "$watched" >"$work/lines" || return 1
    record_ratio "puts per second with 2 ms per commit, $watched, 128 callers on 8 instances/1" many one '>=' 0.8
    record_ratio 'their mean latency in ms' many_ms one_ms '<=' 2
  done
}
