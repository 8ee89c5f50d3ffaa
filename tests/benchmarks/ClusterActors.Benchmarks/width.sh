# Part of run.sh: what each feature of one room costs as its state and its audience grow. The program is in tests/benchmarks/ClusterActors.Benchmarks.Width.
# shellcheck shell=bash disable=SC2154

WIDTH_ROWS=${WIDTH_ROWS:-}                         # some of the rows, separated by spaces; empty: all
WIDTH_STORES=${WIDTH_STORES:-embedded postgresql}
WIDTH_TURNS=${WIDTH_TURNS:-5}                      # turns of each side that count
WIDTH_PROGRAM=${WIDTH_PROGRAM:-}                   # ClusterActors.Benchmarks.Width.dll of another version, to measure instead

width_instance() { # STORE OPTION...
  local store=$1 measured result goal outcome status=0
  local -a options=("${@:2}" --rows "$WIDTH_ROWS" --turns "$WIDTH_TURNS")
  case $store in
    embedded)
      next_port
      options+=(--ClusterActors:{"dataDirectory=$work/width-$last_port","clustersPort=$last_port","clustersServer=127.0.0.1:$last_port",akkaPort=0})
      ;;
    postgresql) start_postgres && options+=(--postgresql "$ROOMS_POSTGRES" --database-process "$server_pid") ;;
    *) say "width: unknown store $store; allowed are embedded, postgresql"; false ;;
  esac || return 1
  dotnet "${WIDTH_PROGRAM:-$project/bin/Release/net11.0/ClusterActors.Benchmarks.Width.dll}" "${options[@]}" >"$work/width" || status=1
  while IFS='|' read -r measured result goal outcome; do record width "$store, $measured" "$result" "$goal" "$outcome"; done <"$work/width"
  stop_all
  return "$status"
}

width() {
  local project=$root/tests/benchmarks/ClusterActors.Benchmarks.Width store status=0
  is_baseline WIDTH_PROGRAM && { [[ -n $WIDTH_PROGRAM ]] || build_project "$project"; } || return 1
  for store in $WIDTH_STORES; do
    [[ $WIDTH_ROWS == table-start ]] || width_instance "$store" || status=1
    [[ " ${WIDTH_ROWS:-table-start} " != *' table-start '* ]] || width_instance "$store" --idle true || status=1
  done
  return "$status"
}
