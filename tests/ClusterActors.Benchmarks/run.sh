#!/usr/bin/env bash
# The entry to the benchmarks in tests/benchmarks.
exec "$(dirname "$0")/../benchmarks/ClusterActors.Benchmarks/run.sh" "$@"
