# Part of run.sh: scenario fleet-store, which measures the handler store with three workers, a secret and default settings.
# shellcheck shell=bash disable=SC2034,SC2154

readonly FLEET_ALL_PARTS='writes reads move failover idle partitions wake-ups scale'
FLEET_PARTS=${FLEET_PARTS:-$FLEET_ALL_PARTS}
FLEET_PEERS=${FLEET_PEERS-redis redis-shards etcd}  # peers in the part writes; empty: none
FLEET_REPLICAS=${FLEET_REPLICAS:-1 default}         # values of backup.copies in the part writes
FLEET_CLIENTS=${FLEET_CLIENTS:-16 128}              # numbers of clients in the part writes
FLEET_ENTRIES=${FLEET_ENTRIES:-1000 $STORE_ENTRIES} # sizes of the store in the parts move and failover
FLEET_SETTLE=${FLEET_SETTLE:-$STORE_SETTLE}         # seconds of load before the first pair that do not count
FLEET_PAUSE=${FLEET_PAUSE:-20}                      # seconds that a fleet rests before it counts as idle
FLEET_PARTITIONS=${FLEET_PARTITIONS:-256}           # partitions in the part partitions
FLEET_WORKERS=${FLEET_WORKERS:-20}                  # workers in the part scale

source "$here/fleet-store/fleet.sh"
source "$here/fleet-store/peers.sh"
source "$here/fleet-store/writes.sh"
source "$here/fleet-store/reads.sh"
source "$here/fleet-store/pauses.sh"
source "$here/fleet-store/footprint.sh"

each_is_one_of() { # VARIABLE ALLOWED
  local word
  for word in ${!1}; do
    [[ " $2 " == *" $word "* ]] || { say "unknown value $word in $1; allowed are $2"; return 1; }
  done
}

fleet_store() {
  local part
  each_is_one_of FLEET_PARTS "$FLEET_ALL_PARTS" && each_is_one_of FLEET_PEERS 'redis redis-shards etcd' \
    && each_is_one_of FLEET_REPLICAS '1 default' && each_is_one_of FLEET_CLIENTS '16 128' && on_a_disk || return 1
  { command -v curl && command -v jq; } >/dev/null || { say 'fleet-store needs curl and jq (Debian: apt install curl jq)'; return 1; }
  for part in $FLEET_PARTS; do
    say "  $part"
    "fleet_${part//-/_}" || record fleet-store "$part could not be measured" - - failed
    fleet_end
  done
}
