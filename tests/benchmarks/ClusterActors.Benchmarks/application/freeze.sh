# Part of scenario application: how soon reads are fast again after one instance was frozen. wire/visitload.c has the visitors.
# shellcheck shell=bash disable=SC2034,SC2086,SC2154

readonly FREEZE_SECONDS=8 FREEZE_DOCUMENTS=100

site_disk_totals() { # SIDE : prints key=value of what its instances and its database have written
  site_process_files io ${site_pids[$1]} ${site_database[$1]} | awk '$1 == "write_bytes:" { sum += $2 } END { printf "written=%.0f", sum }'
}

# An id must not be a number, because orleans.sql stores only string keys.
site_write_documents() { # SIDE : a third through each instance, because Orleans prefers to place a grain on the silo that calls it
  local port first=0
  for port in ${site_ports[$1]}; do
    first=$((first + 1))
    curl -sSf --fail-early -m 60 --noproxy '*' -X PUT -d '' "http://127.0.0.1:$port/documents/doc-[$first-$FREEZE_DOCUMENTS:3]?size=$APPLICATION_DOCUMENT" \
      || return 1
  done
}

site_visit() { # SIDE PID|0 : sets line
  line=$("$work/visitload" "$APPLICATION_READS" "$FREEZE_DOCUMENTS" "$APPLICATION_DOCUMENT" "$2" "$FREEZE_SECONDS" ${site_ports[$1]})
}

site_freeze() { # SIDE
  local victim before
  site_start "$1" && site_write_documents "$1" && site_visit "$1" 0 || return 1
  [[ $(value recovery_s "$line") != none ]] || { say "$1 is slow even before the freeze, so lower APPLICATION_READS: $line"; return 1; }
  victim=$(site_victim "$1") || { say "no instance of $1 has logged that it is the leader"; return 1; }
  before=$(site_disk_totals "$1")
  site_visit "$1" "$victim" || return 1
  line+=" written_mb=$(site_growth written "$before" "$(site_disk_totals "$1")" 1e6)"
  say "    $1, after $SECONDS s: $line"
  if [[ $(value recovery_s "$line") == none ]]; then
    record application "$1, after a freeze: $line" 'slow for over a minute' recovery missed
    return 0
  fi
  site_sample freeze "$1" "$(value recovery_s "$line")"
  site_sample freeze-written "$1" "$(value written_mb "$line")"
  site_sample freeze-failed "$1" "$(value failed "$line")"
}

site_freeze_alone() { # SIDE : a fleet that does not recover would slow any other down, and must not end the turns
  [[ $1 == floor* ]] || site_freeze "$1" || record application "$1: freeze" - - failed
  site_stop_all
}

site_freezes() {
  local workload=documents site_variables=''
  local -a sides=($APPLICATION_SIDES)
  say "  freeze, after $SECONDS s"
  site_turns "$APPLICATION_FLEETS" site_freeze_alone
  site_record freeze "recovery of $APPLICATION_READS reads a second after a freeze, {freeze-written} MB written, {freeze-failed} reads failed" s
}
