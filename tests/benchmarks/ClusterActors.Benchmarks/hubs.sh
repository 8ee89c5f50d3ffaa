# Part of run.sh: one SignalR hub in a fleet, beside the same hub on Kestrel and on Kestrel with a Redis backplane.
# shellcheck shell=bash disable=SC2154

HUBS_PARTS=${HUBS_PARTS:-} # modes (application worker) and parts (calls memory stream pairs crowds join stall); empty: all; or live, metrics or offers
export HUBS_BASELINE=${HUBS_BASELINE:-} # ClusterActors.Benchmarks.Hubs.dll of an earlier version, whose fleet replaces Kestrel as the peer

hubs() {
  local project="$root/tests/benchmarks/ClusterActors.Benchmarks.Hubs" measured result goal verdict status=0
  command -v redis-server >/dev/null || { say 'hubs: needs redis-server'; return 1; }
  is_baseline HUBS_BASELINE && build_project "$project" || return 1
  # shellcheck disable=SC2086
  PAIRS=$PAIRS SECONDS_EACH=$SECONDS_EACH IDLE_CLIENTS=$IDLE_CLIENTS \
    dotnet "$project/bin/Release/net11.0/ClusterActors.Benchmarks.Hubs.dll" $HUBS_PARTS >"$work/hubs" || status=1
  while IFS='|' read -r measured result goal verdict; do
    record hubs "$measured" "$result" "$goal" "$verdict"
  done <"$work/hubs"
  return "$status"
}
