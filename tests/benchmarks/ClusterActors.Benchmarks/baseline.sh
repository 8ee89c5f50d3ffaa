# Part of run.sh: scenario baseline, which compares the cost of messages with that of an earlier version. 5 % is noise.
# shellcheck shell=bash disable=SC2034,SC2154

# The handlers are compiled against the earlier version, so that both versions can load the same file.
build_baseline_handlers() {
  local -a earlier
  read -r -a earlier <<<"$BASELINE"
  mkdir -p "$work/handlers" && cp "$here"/Threads/{AsyncEcho,FanOutHandler}.cs "$work/handlers/" || return 1
  cat >"$work/handlers/Handlers.csproj" <<PROJECT
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup><Reference Include="$(dirname "${earlier[-1]}")/ClusterActors.*.dll" Private="false" /></ItemGroup>
</Project>
PROJECT
  dotnet build -c Release -v quiet -nologo -o "$work/handlers/out" "$work/handlers" >&2
}

handler_setting() { printf 'worker.handler="ClusterActors.Benchmarks.Threads.%s, %s/handlers/out/Handlers.dll"' "$1" "$work"; }

start_baseline() { # like start_node
  local -a node
  read -r -a node <<<"$BASELINE"
  start_node "$@"
}

against_baseline() { # NAME SETTING...
  local name=$1 port pid depth
  shift
  start_baseline business "$@" || return 1
  port=$business_port pid=$server_pid
  start_node business "$@" || return 1
  for depth in 1 32; do
    compare baseline 1.05 earlier "$port" "$pid" "$name" "$business_port" "$server_pid" "$depth" -P 100 || return 1
  done
  stop_all
}

fan_out_cpu() { # START_FUNCTION : sets line to the CPU, in ms, that two workers need for one message to a large group
  local first manager
  local -a settings=("$(handler_setting FanOutHandler)" "worker.maxClientCount=$IDLE_CLIENTS")
  "$1" business node=first "${settings[@]}" || return 1
  first=$business_port:$server_pid manager=$cluster_port
  "$1" business node=second clustersRole=1 "clustersServer=[\"127.0.0.1:$manager\"]" "${settings[@]}" || return 1
  line=$("$work/fanout" "$IDLE_CLIENTS" 1 30 "$first" "$business_port:$server_pid") || return 1
  line=$(value srv_cpu_ms_each "$(sed -n 1p <<<"$line")")
  stop_all
}

baseline() {
  local pair earlier ratio
  local -a ratios=() shown=()
  if [[ -z $BASELINE ]]; then
    say '  skipped: set BASELINE to the command that starts an earlier version'
    return 0
  fi
  build_baseline_handlers || return 1
  against_baseline echo worker.handler=echo || return 1
  against_baseline async-echo "$(handler_setting AsyncEcho)" || return 1
  against_baseline group-echo "$(handler_setting GroupEcho)" || return 1
  for ((pair = 1; pair <= PAIRS; pair++)); do
    fan_out_cpu start_baseline && earlier=$line && fan_out_cpu start_node || return 1
    ratios+=("$(quotient "$line" "$earlier")") shown+=("$line/$earlier")
  done
  ratio=$(median "${ratios[@]}")
  record baseline "a group of $IDLE_CLIENTS at two workers, node/earlier ms: ${shown[*]}" "$(printf '%.2fx' "$ratio")" "<= 1.05x" "$(verdict "$ratio" 1.05 0)"
}
