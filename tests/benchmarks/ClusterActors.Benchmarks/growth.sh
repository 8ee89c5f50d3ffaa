# Part of run.sh: what a node costs while one fleet grows. The program starts the nodes itself.
# shellcheck shell=bash disable=SC2154

GROWTH_KINDS=${GROWTH_KINDS:-console embedded postgresql}
GROWTH_SIZES=${GROWTH_SIZES:-3 10 30} # ascending, from 3; the goal compares the last with the first
GROWTH_IDLE=${GROWTH_IDLE:-5}         # seconds of idle time that count; groups send a heartbeat every 5
GROWTH_LOGS=${GROWTH_LOGS:-$root/artifacts/benchmarks} # keeps the last log of each kind

growth() {
  local kind fleet status=0 program=$here/bin/Release/precompiled/ClusterActors.Benchmarks.dll
  local -a results

  # Without precompiled code, 30 new nodes need more CPU than a small machine has.
  [[ -n $NO_BUILD ]] || dotnet publish -v quiet -nologo -p:PublishReadyToRun=true -o "${program%/*}" "$here" >&2 || return 1
  mkdir -p "$GROWTH_LOGS" || return 1
  for kind in $GROWTH_KINDS; do
    case $kind in
      console | embedded) fleet=$kind ;;
      postgresql) start_postgres -c max_connections=1000 && fleet=$ROOMS_POSTGRES || return 1 ;;
      *) say "unknown kind $kind in GROWTH_KINDS; allowed are console, embedded, postgresql"; return 1 ;;
    esac
    # shellcheck disable=SC2086
    TMPDIR="$work" dotnet "$program" growth "$fleet" "$GROWTH_IDLE" $GROWTH_SIZES >"$work/growth.txt" 2>"$GROWTH_LOGS/growth-$kind.log" &
    running+=($!)
    if wait $!; then
      mapfile -t results <"$work/growth.txt"
      growth_rows
    else
      tail -n 40 "$GROWTH_LOGS/growth-$kind.log" >&2
      status=1
    fi
    say "  $kind: $(grep -o 'The longest pause: .*' "$GROWTH_LOGS/growth-$kind.log"). The log is $GROWTH_LOGS/growth-$kind.log"
    stop_all
  done
  return "$status"
}

growth_row() { # DETAIL KEY [KEY] : one figure or range for each size
  local result figure figures=''
  for result in "${results[@]}"; do
    figure=$(value "$2" "$result")${3:+-$(value "$3" "$result")}
    figures+=" / ${figure:--}"
  done
  record_without_goal growth "$kind: $1" "${figures# / }" 0
}

growth_rows() {
  local ratio
  growth_row nodes nodes
  growth_row 'idle packets a second per node' packets
  growth_row '  on cluster links' cluster_packets
  growth_row '  on Akka links' akka_packets
  [[ $kind != postgresql ]] || growth_row '  to the database' database_packets
  growth_row 'idle packets a second of the leader' leader_packets
  growth_row 'links per node, in and out' links
  growth_row '  of Akka' akka_links
  [[ $kind != postgresql ]] || growth_row 'database connections per node, soon after the load' database_connections
  growth_row 'private memory of a node, MB' memory
  growth_row '  of the leader' leader_memory
  growth_row 'idle CPU of a node, % of a core' cpu
  growth_row '  of the leader' leader_cpu
  growth_row 'rooms per node, of 1,000' rooms_min rooms_max
  growth_row 'members found unreachable so far; 0 unless the machine is overloaded' unreachable
  growth_row 'longest pause of a process so far, s' pause
  growth_row 'join of the last node, s' join
  growth_row 'kill of the leader until another replies, s' takeover
  growth_row '  until all rooms reply' rooms_back
  ratio=$(quotient "$(value packets "${results[-1]}")" "$(value packets "${results[0]}")")
  record growth "$kind: idle packets of a node of $(value nodes "${results[-1]}") against one of $(value nodes "${results[0]}")" \
    "$(printf '%.2fx' "$ratio")" '<= 3x' "$(verdict "$ratio" 3 0)"
}
