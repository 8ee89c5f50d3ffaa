# Part of scenario fleet-store: starts a fleet, and reads its state from the HTTP API. It relies on none of the nodes' files or logs.
# shellcheck shell=bash disable=SC2034,SC2154

readonly FLEET_TIMEOUT=300 # seconds until a fleet must be balanced

# The process ids and client ports of the workers. Node wN has index N.
declare -a fleet_pids=() fleet_ports=()
declare -a fleet_settings=()
fleet_folder='' fleet_http=0

fleet_worker() { # ROLE CLUSTER_PORT HTTP_PORT : starts the next worker
  data_handler=${fleet_handler:-store} data_node business "node=w${#fleet_pids[@]}" "clustersRole=$1" "clustersPort=$2" "http.port=$3" \
    "${fleet_settings[@]}" || return 1
  fleet_pids+=("$server_pid") fleet_ports+=("$business_port")
}

fleet_launch() { # WORKERS MANAGING SETTING... : there are three managers, and the first MANAGING workers are among them
  local i list
  local -a managers=()
  for i in 0 1 2; do next_port; managers+=("$last_port"); done
  next_port; fleet_http=$last_port
  list=$(printf '"127.0.0.1:%s",' "${managers[@]}")
  fleet_pids=() fleet_ports=() fleet_folder="$work/fleet-$last_port"
  fleet_settings=("$with_secret" "clustersServer=[${list%,}]" "dataDirectory=\"$fleet_folder\"" "${@:3}")
  for ((i = $2; i < 3; i++)); do
    start_manager "${managers[i]}" "node=m$i" http.port=0 "${fleet_settings[@]}" || return 1
  done
  for ((i = 0; i < $1; i++)); do
    fleet_worker $((i < $2 ? 3 : 1)) $((i < $2 ? managers[i] : 0)) $((i == 0 ? fleet_http : 0)) || return 1
  done
}

fleet_start() { # WORKERS SETTING... : the first three are managers too; returns when the store exists and is balanced
  fleet_launch "$1" 3 "${@:2}" && until_served "${fleet_ports[0]}" && until_balanced "$1"
}

fleet_end() {
  kill_all
  [[ -z $fleet_folder ]] || rm -rf "$fleet_folder"
}

fleet_view() { # FILTER : prints what jq selects from the data view; fails if that is false or null
  nice curl -sf --noproxy '*' -m 20 -H "Authorization: Bearer $(<"$secret")" "http://127.0.0.1:$fleet_http/api/v1/data" | nice jq -er "$1"
}

until_balanced() { # WORKERS : all replicas are in sync, nothing moves, and so many workers have equal shares of the primaries
  local deadline=$((SECONDS + FLEET_TIMEOUT))
  until fleet_view '(.partitions | length) as $count | (.partitions | group_by(.primary) | map(length)) as $shares
      | .settled and $count > 0
        and all(.partitions[]; .state == "serving" and .move == null and .wanted == (.replicas | length) and all(.replicas[]; .counts and .there))
        and ($shares | length == ([$count, '"$1"'] | min) and max - min <= 1)' >/dev/null; do
    if ((SECONDS > deadline)); then
      say "the fleet store is not balanced after $FLEET_TIMEOUT s: $(fleet_view '.partitions | tojson')"
      return 1
    fi
    sleep 1
  done
}

fleet_fill() { # ENTRIES
  storeload fleet "${fleet_ports[@]/#/--port=}" -c 15 -d 64 --count "$1" || return 1
  [[ $(value errors "$line") == 0 ]] || { say "$(value errors "$line") writes failed"; return 1; }
}
