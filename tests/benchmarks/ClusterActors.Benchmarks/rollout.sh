# Part of run.sh: a rollout under load. The program starts the fleet itself, because it restarts the nodes.
# shellcheck shell=bash disable=SC2154

rollout() {
  local line detail

  # In the background, so that this script reacts to a signal immediately. Its idle threads must not spin, since it shares the cores.
  DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 TMPDIR="$work" dotnet "$benchmarks" rollout "${ROLLOUT_CLIENTS:-10000}" -- "${node[@]}" >"$work/rollout.txt" &
  running+=("$!")
  wait "$!" || return 1
  running=()
  line=$(cat "$work/rollout.txt")
  detail="$(value clients "$line") clients, $(value seconds "$line") s, $(value answered "$line") replies"
  rollout_goal "$detail: acknowledged writes lost" lost 0 ''
  rollout_goal "failed requests and connections; $(value crossed "$line") more requests crossed a close frame" failed 0 ''
  rollout_goal "99 % of requests; $(value before_ms "$line") ms before the rollout, longest $(value max_ms "$line") ms" p99_ms 100 ' ms'
  rollout_goal "clients that reconnect within 300 ms; $(value moves "$line") moves per client" burst_percent 5 ' %'
  rollout_goal "fullest over emptiest worker afterwards, $(value spread "$line")" ratio 1.2 x
}

rollout_goal() { # DETAIL FIGURE LIMIT UNIT
  local figure
  figure=$(value "$2" "$line")
  record rollout "$1" "$figure$4" "<= $3$4" "$(verdict "$figure" "$3" 0)"
}
