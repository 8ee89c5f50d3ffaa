# Part of scenario application: the fleet of each side, what it has used so far, and its pages.
# shellcheck shell=bash disable=SC2034,SC2086,SC2154

# By side: the ids of its instances, their HTTP ports and the ports of their hubs, and the ids of its other servers.
declare -A site_pids=() site_ports=() site_hub_ports=() site_redis=() site_database=() site_database_port=() site_launched=()

# By side: the id of its load generator, and the descriptors of that generator's commands and replies.
declare -A site_generator=() site_commands=() site_replies=()

# ------------------------------------------------------------ servers

site_kind() { printf '%s' "${1%%,*}"; } # SIDE : prints it without its variables

site_instance() { # SIDE ARGUMENT...
  local side=$1 program=$site_program
  local -a words
  IFS=, read -r -a words <<<"$side"
  [[ ! $side =~ ,SITE=([^,]+) ]] || program=${BASH_REMATCH[1]}
  shift
  next_port
  if [[ ${words[0]} == own-* ]]; then
    set -- "$@" --ownTransport=true "--ClusterActors:port=$last_port"
    site_hub_ports[$side]+=" $last_port"
    next_port
  else
    site_hub_ports[$side]+=" $last_port"
  fi
  : "${site_launched[$side]:=$EPOCHREALTIME}"
  (cd "$work" && exec env $site_variables $APPLICATION_ENV "${words[@]:1}" \
    dotnet "$program" "--contentRoot=${program%/*}" "--urls=http://127.0.0.1:$last_port" "$@") >"$work/site-$last_port.log" 2>&1 &
  running+=("$!")
  site_pids[$side]+=" $!" site_ports[$side]+=" $last_port"
}

site_await() { # WHAT COMMAND... : repeats the command until it succeeds
  local deadline=$((SECONDS + 120))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { say "$1 was not ready within two minutes"; return 1; }
    sleep 0.1
  done
}

site_get() { curl -s -m 5 --noproxy '*' "http://127.0.0.1:$1/$2"; } # PORT PATH

site_is_healthy() { is_open "$1" && [[ $(site_get "$1" health) == Healthy ]]; } # PORT

site_sql() { psql -h 127.0.0.1 -p "${site_database_port[$1]}" -U postgres -qAt -v ON_ERROR_STOP=1 "${@:2}"; } # SIDE OPTION...

site_start_database() { # SIDE
  start_postgres || return 1
  site_database[$1]=$server_pid site_database_port[$1]=$last_port
  site_await PostgreSQL site_sql "$1" -c 'SELECT 1'
}

site_awaits_a_standby() { [[ $(site_sql "$1" -c "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'") == 2 ]]; } # SIDE

site_add_standbys() { # SIDE : its database then keeps three copies and waits for two, as the embedded store does
  for _ in 1 2; do
    standby_of=${site_database_port[$1]} start_postgres || return 1
    site_database[$1]+=" $server_pid"
  done
  sync -f "$work" # or the copies would be written during the turns
  site_sql "$1" -c "ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'" -c 'SELECT pg_reload_conf()' >/dev/null \
    && site_await 'the standbys' site_awaits_a_standby "$1"
}

site_start() { # SIDE : three instances with default settings, and the servers that they need
  local side=$1 index port redis managers
  local -a cluster_ports=() in_fleet=(--ClusterActors:{host=127.0.0.1,"security:secretFile=$secret"})
  site_pids[$side]='' site_ports[$side]='' site_hub_ports[$side]='' site_redis[$side]='' site_database[$side]='' site_database_port[$side]=''
  site_launched[$side]=''
  case $(site_kind "$side") in
    peer)
      site_start_database "$side" && site_sql "$side" -f "$site_project/orleans.sql" -f "$site_project/tracker.sql" \
        && start_redis --appendonly no || return 1
      site_redis[$side]=$server_pid redis=127.0.0.1:$last_port
      for index in 0 1 2; do next_port && site_instance "$side" "--orleans=$ROOMS_POSTGRES" "--redis=$redis" "--siloPort=$last_port"; done
      ;;
    embedded | own-embedded)
      for index in 0 1 2; do next_port && cluster_ports+=("$last_port"); done
      managers=$(printf '127.0.0.1:%s,' "${cluster_ports[@]}")
      for index in 0 1 2; do
        site_instance "$side" "${in_fleet[@]}" \
          --ClusterActors:{"node=n$index","clustersServer=${managers%,}","clustersPort=${cluster_ports[index]}",akkaPort=0,"dataDirectory=$work/site-${cluster_ports[0]}"}
      done
      ;;
    postgresql | own-postgresql)
      site_start_database "$side" || return 1
      for index in 0 1 2; do site_instance "$side" "${in_fleet[@]}" "--fleet=Max Auto Prepare=20;$ROOMS_POSTGRES"; done
      ;;
    floor)
      for index in 0 1 2; do site_instance "$side" --plain=true; done
      ;;
  esac
  for port in ${site_ports[$side]}; do
    site_await "the instance on port $port" site_is_healthy "$port" || { tail -n 20 "$work/site-$port.log" >&2; return 1; }
  done
}

site_stop_all() { # a database ends its backends only if it stops in order
  local side
  for side in "${!site_pids[@]}"; do
    [[ -z ${site_pids[$side]} ]] || { kill -KILL ${site_pids[$side]}; wait ${site_pids[$side]}; } 2>/dev/null
  done
  site_pids=()
  stop_all
}

site_victim() { # SIDE : prints the id of the leader, whose loss costs the most. Silos have no leader.
  local index
  local -a pids ports
  read -r -a pids <<<"${site_pids[$1]}"
  read -r -a ports <<<"${site_ports[$1]}"
  [[ $1 != peer* ]] || { echo "${pids[0]}"; return; }
  for index in "${!pids[@]}"; do
    sed -n "s/.* it holds management authority at epoch \([0-9]*\).*/\1 ${pids[index]}/p" "$work/site-${ports[index]}.log"
  done | sort -n | tail -n 1 | cut -d ' ' -f 2 | grep .
}

# ------------------------------------------------------------ what a fleet has used

site_process_files() { # NAME PID... : prints that file in /proc of the processes and their children
  local pid child
  local -a files=(/dev/null)
  for pid in "${@:2}"; do
    for child in "$pid" $(pgrep -P "$pid"); do files+=("/proc/$child/$1"); done
  done
  cat "${files[@]}" 2>/dev/null || true
}

site_cpu() { # PID... : prints the CPU seconds of the processes and their children, also of those that have exited
  site_process_files stat "$@" | awk -v ticks="$(getconf CLK_TCK)" '{ sum += $14 + $15 + $16 + $17 } END { print sum / ticks }'
}

site_compiler_ms() { # SIDE : prints the CPU of the threads that optimize code
  local pid
  for pid in ${site_pids[$1]}; do cat "/proc/$pid"/task/*/stat 2>/dev/null; done \
    | awk -F ') ' -v ticks="$(getconf CLK_TCK)" '$1 ~ /NET Tiered/ { split($2, field, " "); sum += field[12] + field[13] } END { printf "%d", 1000 * sum / ticks }'
}

site_cpu_totals() { # SIDE : prints key=value
  echo "cpu=$(site_cpu ${site_pids[$1]} ${site_redis[$1]}) database_cpu=$(site_cpu ${site_database[$1]}) compiler_ms=$(site_compiler_ms "$1")"
}

site_runtime_totals() { # SIDE : prints the key=value of RuntimeCounters.cs for all instances together
  local port
  for port in ${site_ports[$1]}; do site_get "$port" counters; done | tr ' ' '\n' | awk -F = '
    $1 ~ /^longest/ { total[$1] = $2 > total[$1] ? $2 : total[$1]; next }
    { total[$1] += $2 }
    END { for (key in total) printf "%s=%.1f ", key, total[key] }'
}

site_tcp_totals() { # SIDE : prints key=value of what its instances and Redis have sent to each other. On loopback, a segment is one send.
  local pids="${site_pids[$1]} ${site_redis[$1]}"
  local ports="${site_ports[$1]} ${site_hub_ports[$1]} ${site_database_port[$1]}"
  ss -HOtinp state established | awk -v pids="pid=($(echo $pids | tr ' ' '|'))," -v ports=":($(echo $ports | tr ' ' '|')) " '
    $0 ~ pids && ($3 " " $4 " ") !~ ports { for (i = 5; i <= NF; i++) if (split($i, pair, ":") == 2) total[pair[1]] += pair[2] }
    END { printf "sends=%.0f sent_bytes=%.0f", total["data_segs_out"], total["bytes_sent"] }'
}

site_database_totals() { # SIDE : prints key=value. Only a transaction that writes takes an id.
  [[ -z ${site_database[$1]} ]] \
    || site_sql "$1" -c "SELECT 'commits=' || pg_snapshot_xmax(pg_current_snapshot()) || ' log_bytes=' || (pg_current_wal_lsn() - '0/0')"
}

site_totals() { echo "$(site_runtime_totals "$1") $(site_tcp_totals "$1") $(site_database_totals "$1")"; } # SIDE

site_growth() { # KEY BEFORE AFTER DIVISOR
  awk -v before="$(value "$1" "$2")" -v after="$(value "$1" "$3")" -v divisor="$4" 'BEGIN { printf "%.3f", (after > before ? after - before : 0) / divisor }'
}

site_megabytes() { # FIELD SIDE : prints a field of the status of its instances and Redis, per instance
  local pid
  for pid in ${site_pids[$2]} ${site_redis[$2]}; do cat "/proc/$pid/status"; done | awk -v field="$1:" '$1 == field { sum += $2 } END { printf "%.0f", sum / 3 / 1024 }'
}

# ------------------------------------------------------------ pages

site_fill_workspaces() { # SIDE : five of the generator's auctions are the lists of one workspace
  local last=$(((APPLICATION_AUCTIONS - 1) / 5))
  curl -fsS --fail-early -m 120 --noproxy '*' -X PUT "http://127.0.0.1:${site_ports[$1]##* }/workspaces/workspace-[0-$last]" || return 1
  [[ $1 != peer* ]] || site_sql "$1" -c 'VACUUM ANALYZE' -c CHECKPOINT
}

site_open_pages() { # SIDE : of the current workload
  local hub=rooms fifo=$work/pages commands replies
  [[ $1 != peer* ]] || hub=grains
  [[ $1 != floor* ]] || hub=plain
  [[ $workload != tracker ]] || site_fill_workspaces "$1" || return 1
  mkfifo "$fifo.commands" "$fifo.replies" || return 1
  "$work/auctionload" "$hub" "$workload" "$APPLICATION_PAGES" "$APPLICATION_AUCTIONS" ${site_hub_ports[$1]} <"$fifo.commands" >"$fifo.replies" &
  site_generator[$1]=$! running+=("$!")

  # The commands are open for reading too, so that a generator that has exited causes no SIGPIPE.
  exec {commands}<>"$fifo.commands" {replies}<"$fifo.replies"
  site_commands[$1]=$commands site_replies[$1]=$replies
  read -r -u "$replies" line
  local status=$?
  rm "$fifo.commands" "$fifo.replies"
  return "$status"
}

site_close_pages() { # of all sides
  local side commands replies
  for side in "${!site_generator[@]}"; do
    commands=${site_commands[$side]} replies=${site_replies[$side]}
    stop "${site_generator[$side]}"
    exec {commands}>&- {replies}<&-
  done
  site_generator=()
}

site_command() { echo "${*:2}" >&"${site_commands[$1]}" && read -r -u "${site_replies[$1]}" line; } # SIDE COMMAND... : sets line to the reply

site_load() { site_command "$@" && say "    $*: $line"; } # SIDE COMMAND...

site_await_reply() { read -r -u "${site_replies[$1]}" line; } # SIDE

site_load_all() { # COMMAND... : on all sides at the same time
  local side
  for side in "${sides[@]}"; do echo "$*" >&"${site_commands[$side]}"; done
  site_each site_await_reply
}
