# Part of scenario fleet-store: the stores that its writes are compared with. Each acknowledges a write when two disks have it.
# shellcheck shell=bash disable=SC2034,SC2154

declare -A peer_program=([redis]=redis-server [redis-shards]=redis-server [etcd]=etcd)
declare -A peer_title=([redis]='one Redis with a replica' [redis-shards]='three Redis with a replica each' [etcd]='etcd with three members')

# The options of storeload that write to each running peer and measure its CPU.
declare -A peer_options=()

start_peer() { # PEER
  case $1 in
    redis) peer_options[$1]='--redis --copies 1' && add_redis_primary "$1" ;;
    redis-shards) peer_options[$1]='--redis --copies 1' && add_redis_primary "$1" && add_redis_primary "$1" && add_redis_primary "$1" ;;
    etcd) start_etcd ;;
  esac
}

add_redis_primary() { # PEER : with its replica
  local port
  start_redis --repl-diskless-sync-delay 0 || return 1
  port=$last_port peer_options[$1]+=" --port=$last_port --pid=$server_pid"
  start_redis --replicaof 127.0.0.1 "$port" && until_served "$port" --redis --copies 1 || return 1
  peer_options[$1]+=" --pid=$server_pid"
}

start_etcd() { # with default settings; the clients write to the leader, which saves etcd the forwarding
  local i port cluster=''
  local -a clients=() members=()
  for i in 0 1 2; do
    next_port; clients+=("$last_port")
    next_port; members+=("$last_port")
    cluster+=",e$i=http://127.0.0.1:$last_port"
  done
  peer_options[etcd]=--etcd
  for i in 0 1 2; do
    start "etcd-${members[i]}" "${members[i]}" etcd --name "e$i" --data-dir "$work/etcd-${members[i]}" --initial-cluster "${cluster#,}" \
      --listen-peer-urls "http://127.0.0.1:${members[i]}" --initial-advertise-peer-urls "http://127.0.0.1:${members[i]}" \
      --listen-client-urls "http://127.0.0.1:${clients[i]}" --advertise-client-urls "http://127.0.0.1:${clients[i]}" || return 1
    peer_options[etcd]+=" --pid=$server_pid"
  done
  for port in "${clients[@]}"; do until_served "$port" --etcd || return 1; done
  for port in "${clients[@]}"; do
    [[ $(curl -sf --noproxy '*' -m 20 "http://127.0.0.1:$port/metrics") == *$'\netcd_server_is_leader 1'* ]] || continue
    peer_options[etcd]+=" --port=$port"
    return 0
  done
  say 'no member of etcd is the leader'
  return 1
}

write_to_peer() { # PEER OPTION... : sets line
  # shellcheck disable=SC2086
  storeload "$1" ${peer_options[$1]} "${@:2}" || return 1
  (($(value done "$line") > 0)) || { say "${peer_title[$1]} accepted no write"; return 1; }
}
