# Alert rules for Prometheus. The description of each alert says what to do.
# After you change a rule, run: promtool test rules monitoring/alerts.test.yml
# The severity "page" needs immediate attention. The severity "ticket" can wait for working hours.
#
# A counter of errors may appear only with its first error, which increase() does not see. These rules therefore use
#   (x unless last_over_time(x[1h] offset 5m)) or increase(x[5m])
# which takes the whole value of a series that is younger than five minutes.

groups:
  - name: cluster-actors
    rules:

      - alert: ClusterActorsHubCallsFail
        expr: |
          sum by (job, clusteractors_hub, clusteractors_method) (
            (clusteractors_hub_calls_total{clusteractors_result="error"} unless last_over_time(clusteractors_hub_calls_total{clusteractors_result="error"}[1h] offset 5m))
            or increase(clusteractors_hub_calls_total{clusteractors_result="error"}[5m])
          ) >= 5
          > 0.05 * sum by (job, clusteractors_hub, clusteractors_method) (increase(clusteractors_hub_calls_total[5m]))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.clusteractors_hub }}.{{ $labels.clusteractors_method }} has failed {{ $value | humanize }} times in 5 minutes"
          description: "More than 5 % of the method's calls end with an error. Refusals do not count. The application's dashboard shows the latest errors, and its log has the stack traces."

      - alert: ClusterActorsHubSlow
        expr: histogram_quantile(0.99, sum by (job, clusteractors_hub, clusteractors_method, le) (rate(clusteractors_hub_call_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "1 % of the calls of {{ $labels.clusteractors_hub }}.{{ $labels.clusteractors_method }} take longer than {{ $value | humanizeDuration }}"
          description: "A trace shows whether the time is spent in the hub, in a room or in its save. Move slow work into a job."

      - alert: ClusterActorsRoomCallsFail
        expr: |
          sum by (job, clusteractors_room_type) (
            (clusteractors_rooms_call_errors_total unless last_over_time(clusteractors_rooms_call_errors_total[1h] offset 5m))
            or increase(clusteractors_rooms_call_errors_total[5m])
          ) >= 5
          > 0.05 * sum by (job, clusteractors_room_type) (increase(clusteractors_rooms_calls_total[5m]))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $value | humanize }} calls to rooms of the type {{ $labels.clusteractors_room_type }} have failed in 5 minutes"
          description: "More than 5 % of the calls throw, time out or find their room overloaded. Refusals do not count. The log has the cause."

      - alert: ClusterActorsRoomsSlow
        expr: histogram_quantile(0.99, sum by (job, clusteractors_room_type, le) (rate(clusteractors_rooms_call_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "1 % of the calls in rooms of the type {{ $labels.clusteractors_room_type }} take longer than {{ $value | humanizeDuration }}"
          description: "A room runs one call at a time, so its other calls wait. Move slow work into a job, or check the store."

      # The other operations have alerts of their own.
      - alert: ClusterActorsRoomsFail
        expr: |
          sum by (job, clusteractors_room_type, clusteractors_room_operation) (
            (clusteractors_rooms_failures_total{clusteractors_room_operation!~"call|job|project|deliver|finish"} unless last_over_time(clusteractors_rooms_failures_total{clusteractors_room_operation!~"call|job|project|deliver|finish"}[1h] offset 5m))
            or increase(clusteractors_rooms_failures_total{clusteractors_room_operation!~"call|job|project|deliver|finish"}[5m])
          ) > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Rooms of the type {{ $labels.clusteractors_room_type }} keep failing: {{ $labels.clusteractors_room_operation }}"
          description: "No caller may see these failures. The log names the room and the cause."

      - alert: ClusterActorsJobsFail
        expr: |
          sum by (job, clusteractors_room_type) (
            (clusteractors_rooms_failures_total{clusteractors_room_operation="job"} unless last_over_time(clusteractors_rooms_failures_total{clusteractors_room_operation="job"}[1h] offset 5m))
            or increase(clusteractors_rooms_failures_total{clusteractors_room_operation="job"}[5m])
          ) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Jobs of the room type {{ $labels.clusteractors_room_type }} have been failing for 15 minutes"
          description: "They are tried again. Run 'clusteractors jobs list' to see their errors."

      - alert: ClusterActorsJobsWait
        expr: sum by (job) (clusteractors_rooms_jobs_waiting) > 0
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} jobs of {{ $labels.job }} wait for others to end"
          description: "Jobs have been queueing for 30 minutes. Run 'clusteractors jobs list' to find those that hang, or raise the limit for running jobs. You can also add an instance."

      # On PostgreSQL an instance holds no data, so this fires only if none is left. The next three alerts cover the rest.
      - alert: ClusterActorsNodeDown
        expr: up{job=~"cluster-actors.*"} == 0 unless on (job) clusteractors_database_reachable
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "Prometheus has not reached this node's HTTP port for one minute. The node has stopped, or its machine or the network is down. Check the machine and the node's log."

      - alert: ClusterActorsInstanceMissing
        expr: up{job=~"cluster-actors.*"} == 0 and on (job) clusteractors_database_reachable
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has been down for 15 minutes"
          description: "The other instances do its work, but nothing has replaced it. Start it, or remove it from the targets of Prometheus."

      - alert: ClusterActorsInstancesCrash
        expr: max by (job) (last_over_time(clusteractors_fleet_server_crash_streak[1m])) >= 3
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} instances of {{ $labels.job }} have crashed one after another"
          description: "The replacements of lost instances are lost too. Run 'clusteractors status --events 20' to list them, and read their logs."

      - alert: ClusterActorsNoInstance
        expr: count by (job) (last_over_time(clusteractors_database_reachable[1h])) unless on (job) (clusteractors_database_reachable or up)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} has no instance"
          description: "Service discovery finds no instance of a fleet that was running within the last hour. Start the application."

      - alert: ClusterActorsNoAuthority
        expr: sum by (job) (clusteractors_authority_held) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} has no leader"
          description: "New clients are not allocated, and commands are refused. Connected clients are still served. A majority of the voters must be running and able to reach each other. Bring them back. If they are permanently lost, follow 'Recover from a lost majority' in docs/operate/leadership.md."

      # A restarted voter cannot vote for one lease, which is at most 5 minutes.
      - alert: ClusterActorsVoterWithoutVote
        expr: clusteractors_authority_can_vote == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_instance_id }} is a voter, but cannot vote"
          description: "The fleet tolerates one failure fewer than it should. The node's /readyz has the reason. If it has lost its disk, run 'clusteractors readmit NODE'. In a new fleet, start all voters."

      - alert: ClusterActorsOutsideFleet
        expr: clusteractors_node_in_fleet == 0 unless on (job, instance) clusteractors_authority_can_vote == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_instance_id }} runs, but is not a working part of {{ $labels.job }}"
          description: "The node's /readyz has the reason. Check its clustersServer, its secret and its network."

      - alert: ClusterActorsDatabaseAway
        expr: clusteractors_database_reachable == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_instance_id }} cannot use the fleet's PostgreSQL database"
          description: "Its calls to rooms and the fleet store fail. The node's log has the reason. Check PostgreSQL. The fleet recovers by itself when it returns."

      # A conflict, a missing key and an invalid call are replies of a working store. One failover ends before the alert fires.
      - alert: ClusterActorsStoreCallsFail
        expr: |
          sum by (job) (increase(clusteractors_store_calls_total{clusteractors_result=~"unavailable|unknown"}[5m])) >= 5
          > 0.05 * sum by (job) (increase(clusteractors_store_calls_total[5m]))
          unless on (job) clusteractors_database_reachable == 0
        for: 6m
        labels: { severity: page }
        annotations:
          summary: "{{ $value | humanize }} calls to the fleet store of {{ $labels.job }} have failed in 5 minutes"
          description: "More than 5 % of the calls are refused or time out. The log and the callers' exceptions have the cause. Look for a held lock or a revoked grant in PostgreSQL, or a partition without a primary."

      # An unreachable database and a stalled disk have alerts of their own.
      - alert: ClusterActorsImpaired
        expr: |
          clusteractors_node_impairments > 0
          unless on (job, instance) (clusteractors_database_reachable == 0 or clusteractors_data_disk_stalled == 1)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_instance_id }} cannot do all of its work: {{ $labels.clusteractors_state }}"
          description: "not_ready: other nodes can do the work, and /readyz has the reason. degraded: the cause may affect all nodes, and the health check and the log have it. Remove the cause. The node recovers without a restart."

      # A lost node counts until it returns or manager.keepGone has passed, and on PostgreSQL not at all. The second term serves a leader of version 0.6.
      - alert: ClusterActorsServerLost
        expr: |
          (
            max by (job) (clusteractors_fleet_server_lost)
            or sum by (job) (clusteractors_fleet_server_count{clusteractors_state=~"late|unreachable"} and on (job, instance) clusteractors_authority_held == 1)
          ) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} are lost"
          description: "These nodes stopped reporting to the leader without shutting down. Run 'clusteractors status' to list them. The alert ends when they return, or after manager.keepGone."

      - alert: ClusterActorsFleetAlmostFull
        expr: sum by (job) (clusteractors_fleet_client_count / clusteractors_fleet_client_limit and on (job, instance) clusteractors_authority_held == 1) > 0.9
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} is at {{ $value | humanizePercentage }} of its client capacity"
          description: "Start another worker, or raise worker.maxClientCount if CPU and memory allow it. You can also undrain a drained worker."

      - alert: ClusterActorsNoRoom
        expr: sum by (job) (increase(clusteractors_manager_allocations_total{clusteractors_result="no_capacity"}[5m])) > 0
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} cannot allocate clients"
          description: "In the last 5 minutes, a client was refused because no worker had capacity. Run 'clusteractors allocate --explain' to see the reason for each worker. Add or undrain a worker, or raise worker.maxClientCount."

      - alert: ClusterActorsWorkersNotReached
        expr: sum by (job) (rate(clusteractors_manager_unclaimed_leases_total[10m])) / sum by (job) (rate(clusteractors_manager_allocations_total{clusteractors_result="granted"}[10m])) > 0.2
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the clients of {{ $labels.job }} do not connect to their allocated worker"
          description: "Check the firewall, and that clients can use the workers' host or publicAddress. 'clusteractors status' marks the workers that no client reaches."

      - alert: ClusterActorsClientsRefused
        expr: sum by (job, instance, service_instance_id, clusteractors_reason) (rate(clusteractors_client_refused_connections_total{clusteractors_reason=~"full|limit"}[5m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_instance_id }} refuses clients: {{ $labels.clusteractors_reason }}"
          description: "full: the worker has reached worker.maxClientCount. limit: connections per address or per second exceed worker.limits. For full, add capacity. For limit, raise worker.limits, or add the load balancer to security.trustedProxies."

      - alert: ClusterActorsDraining
        expr: clusteractors_worker_draining == 1
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_instance_id }} has received no new clients for an hour"
          description: "The worker is draining, or its disk rejects writes. Run 'clusteractors undrain NODE' to end a drain."

      - alert: ClusterActorsHandlerFails
        expr: sum by (job, instance, service_instance_id, error_type) (rate(clusteractors_handler_failures_total[5m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The handler on {{ $labels.service_instance_id }} throws {{ $labels.error_type }}"
          description: "Each exception closes a client's connection. The node's log has the stack trace."

      - alert: ClusterActorsHandlerSlow
        expr: histogram_quantile(0.99, sum by (job, instance, service_instance_id, le) (rate(clusteractors_handler_time_in_queue_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Messages wait {{ $value | humanizeDuration }} for a worker thread on {{ $labels.service_instance_id }}"
          description: "The handler blocks for too long. Run 'clusteractors command NODE add-workers 2' to add threads immediately."

      # The leader also counts the data of workers that are gone. The range keeps the alert alive through a change of leader.
      # The second term serves standalone servers and a leader of version 0.6, where only a running worker reports its stores.
      - alert: ClusterActorsDataNotServed
        expr: |
          max by (job) (last_over_time(clusteractors_fleet_data_unserved[1m])) > 0
          or (
            sum by (job, instance, service_instance_id, clusteractors_state) (clusteractors_data_origin_count{clusteractors_state=~"restoring|waiting|broken"}) > 0
            unless on (job) clusteractors_fleet_data_unserved
          )
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} partitions or local stores of {{ or $labels.service_instance_id $labels.job }} are not served"
          description: "Clients cannot write to this data, and may be unable to read it. Run 'clusteractors backup status' to see the reason and the remedy."

      - alert: ClusterActorsCopiesMissing
        expr: |
          max by (job) (last_over_time(clusteractors_fleet_data_under_replicated[1m])) > 0
          or (
            sum by (job, instance, service_instance_id) (clusteractors_data_replica_count{clusteractors_state="in_sync"})
              < sum by (job, instance, service_instance_id) (clusteractors_data_replica_desired)
            unless on (job) clusteractors_fleet_data_under_replicated
          )
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Data of {{ or $labels.service_instance_id $labels.job }} has fewer in-sync replicas than configured"
          description: "Another failure could lose data or stop writes. Run 'clusteractors backup status' to see which replicas are missing."

      - alert: ClusterActorsMoveStuck
        expr: max by (job) (last_over_time(clusteractors_fleet_data_moves[1m])) > 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.job }} has been moving data for an hour"
          description: "Run 'clusteractors backup status' to see what the move waits for."

      # The metric exists after the first backup. Adjust the limit to your backup schedule.
      - alert: ClusterActorsBackupOld
        expr: max by (job) (last_over_time(clusteractors_fleet_backup_age_seconds[1m])) > 2 * 86400
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The last backup of {{ $labels.job }} is more than two days old"
          description: "Check the job that backs up the fleet. Run 'clusteractors backup export FILE' to take a backup now."

      - alert: ClusterActorsDiskAlmostFull
        expr: clusteractors_data_filesystem_available_bytes < 2e9
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $value | humanize1024 }}B are free on the data disk of {{ $labels.service_instance_id }}"
          description: "Below store.reserve (256 MiB by default), the worker rejects puts and receives new clients only as a last resort. Free some space."

      - alert: ClusterActorsDiskStalled
        expr: clusteractors_data_disk_stalled == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "The data disk of {{ $labels.service_instance_id }} does not respond"
          description: "The worker receives new clients only as a last resort, and its data is unavailable. It recovers when the disk does. 'clusteractors backup adopt' moves the data to another worker. Check the disk or its network."

      - alert: ClusterActorsRoomAlarmsOverdue
        expr: clusteractors_rooms_alarms_overdue > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.service_instance_id }} cannot fire the alarms of {{ $value }} rooms on time"
          description: "The rooms' store is slow or unavailable, or the rooms cannot start. The worker's log names the cause."

      # One worker reports the whole fleet. When another takes over, the series has a gap of up to 30 seconds.
      - alert: ClusterActorsWorkSetAside
        expr: max by (job, clusteractors_room_type, clusteractors_work_kind) (last_over_time(clusteractors_rooms_set_aside[2m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: "Rooms of the type {{ $labels.clusteractors_room_type }} have set {{ $value }} {{ $labels.clusteractors_work_kind }}(s) aside"
          description: "The work waits for an operator. Run 'clusteractors jobs list --state set-aside', remove the cause, and retry or drop it."

      - alert: ClusterActorsScheduleLate
        expr: max by (job, clusteractors_schedule) (clusteractors_rooms_schedule_lateness_seconds) > 300
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The schedule {{ $labels.clusteractors_schedule }} is late by {{ $value | humanizeDuration }}"
          description: "Its last run has not ended, or its next cannot begin. Run 'clusteractors jobs list' to see which. Cancel a run that hangs, or look for the cause in the log."

      - alert: ClusterActorsProjectionLags
        expr: max by (job, clusteractors_projection) (clusteractors_rooms_projection_lag_seconds) > 60
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The projection {{ $labels.clusteractors_projection }} is {{ $value | humanizeDuration }} behind its rooms"
          description: "Its target is down or too slow, or it fails for some rooms. Run 'clusteractors projections list' to see which. Bring the target back, or correct what the failing rooms report."

      - alert: ClusterActorsSchedulePaused
        expr: max by (job, clusteractors_schedule) (last_over_time(clusteractors_rooms_schedule_paused[5m])) == 1
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: "The schedule {{ $labels.clusteractors_schedule }} has been paused for a day"
          description: "Unless that is intended, run 'clusteractors jobs resume' with its name."

      - alert: ClusterActorsCertificateEnds
        expr: clusteractors_certificate_time_left_seconds < 14 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "A certificate of {{ $labels.service_instance_id }} expires in {{ $value | humanizeDuration }}"
          description: "Replace the certificate file. The node loads it within seconds. Clients refuse to connect after the certificate has expired."

      - alert: ClusterActorsClientsTooSlow
        expr: clusteractors_output_usage_bytes / clusteractors_output_limit_bytes > 0.8
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Pending output on {{ $labels.service_instance_id }} uses {{ $value | humanizePercentage }} of its memory limit"
          description: "Clients read too slowly. At 100 %, the worker closes the connections with the most pending output. The usual cause is a broadcast to many slow clients."
