#!/usr/bin/env bash
# Measures rooms beside Orleans and compares them with the goals.
# usage: rooms.sh [calls] [kill] [moves] [memory] [alarms]      (none named: all)
# Settings: SECONDS_EACH (4), PAIRS (3), LIVE_ROOMS (100000), STORED_ROOMS (1000000), CONFIGURATION (Release).
# Exit status: 0 every goal was met, 1 one was missed, 2 something could not be measured.
set -u
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
configuration=${CONFIGURATION:-Release}
dotnet build "$here" -c "$configuration" --nologo -v quiet >&2 || exit 2
exec dotnet "$here/bin/$configuration/net10.0/ClusterActors.Benchmarks.Rooms.dll" "$@"
