# Alert rules for Prometheus; docs/monitoring.md says what to do about each. severity: page, somebody has to look now; ticket, during the day.

groups:
  - name: cluster-actors
    rules:

      - alert: ClusterActorsNodeDown
        expr: up{job=~"cluster-actors.*"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Prometheus has not reached the http port of this node for a minute. The node has ended, or its machine or the network between them is down."

      - alert: ClusterActorsNoAuthority
        expr: sum by (job) (clusteractors_authority_held) == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Nobody holds management authority in {{ $labels.job }}"
          description: "New clients get no worker and commands are refused; clients that are connected are served on. Most voters must run and reach each other."

      - alert: ClusterActorsServerLost
        expr: sum by (job, clusteractors_state) (clusteractors_fleet_server_count{clusteractors_state=~"late|unreachable"} and on (job, instance) clusteractors_authority_held == 1) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} servers of {{ $labels.job }} are {{ $labels.clusteractors_state }}"
          description: "The manager that holds authority does not hear from them. The command status names them."

      - alert: ClusterActorsFleetAlmostFull
        expr: sum by (job) (clusteractors_fleet_client_count / clusteractors_fleet_client_limit and on (job, instance) clusteractors_authority_held == 1) > 0.9
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} has {{ $value | humanizePercentage }} of the clients that it takes"
          description: "Start another worker, or raise worker.maxClientCount where processors and memory allow it."

      - alert: ClusterActorsNoRoom
        expr: sum by (job) (increase(clusteractors_manager_allocations_total{clusteractors_result="no_capacity"}[5m])) > 0
        labels: { severity: page }
        annotations:
          summary: "Clients of {{ $labels.job }} get no worker"
          description: "No worker has had room for them within the last 5 minutes. allocate --explain says why of each."

      - alert: ClusterActorsWorkersNotReached
        expr: sum by (job) (rate(clusteractors_manager_unclaimed_leases_total[10m])) / sum by (job) (rate(clusteractors_manager_allocations_total{clusteractors_result="granted"}[10m])) > 0.2
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the clients of {{ $labels.job }} do not come to the worker they were given"
          description: "A firewall may be in the way, or an address that clients cannot use (host, publicAddress). The command status names workers that no client reaches."

      - alert: ClusterActorsClientsRefused
        expr: sum by (job, instance, service_instance_id, clusteractors_reason) (rate(clusteractors_client_refused_connections_total{clusteractors_reason=~"full|limit"}[5m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_instance_id }} refuses clients: {{ $labels.clusteractors_reason }}"
          description: "full: worker.maxClientCount are connected. limit: more come from one address, or in a second, than worker.limits allows."

      - alert: ClusterActorsDraining
        expr: clusteractors_worker_draining == 1
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.service_instance_id }} has taken no new clients for an hour"
          description: "It is draining, or its disk takes no writes. undrain has clients sent there again."

      - alert: ClusterActorsHandlerFails
        expr: sum by (job, instance, service_instance_id, error_type) (rate(clusteractors_handler_failures_total[5m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Business code of {{ $labels.service_instance_id }} throws {{ $labels.error_type }}"
          description: "Each time a client is closed. The log of the node has the place in the code."

      - alert: ClusterActorsHandlerSlow
        expr: histogram_quantile(0.99, sum by (job, instance, service_instance_id, le) (rate(clusteractors_handler_time_in_queue_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Messages of clients wait {{ $value | humanizeDuration }} for a worker thread of {{ $labels.service_instance_id }}"
          description: "Business code blocks for long. add-workers gives it more threads at once."

      - alert: ClusterActorsDataNotServed
        expr: sum by (job, instance, service_instance_id, clusteractors_state) (clusteractors_data_origin_count{clusteractors_state=~"restoring|waiting|broken"}) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Data of {{ $labels.service_instance_id }} is {{ $labels.clusteractors_state }}"
          description: "Clients cannot write it, and may not be able to read it. backup says why."

      - alert: ClusterActorsCopiesMissing
        expr: sum by (job, instance, service_instance_id) (clusteractors_data_replica_count{clusteractors_state="in_sync"}) < sum by (job, instance, service_instance_id) (clusteractors_data_replica_desired)
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Data of {{ $labels.service_instance_id }} has {{ $value }} copies, fewer than are wanted"
          description: "Another loss may cost data or stop writes. backup says which worker lacks what."

      - alert: ClusterActorsDiskAlmostFull
        expr: clusteractors_data_filesystem_available_bytes < 2e9
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $value | humanize1024 }}B are free on the disk of {{ $labels.service_instance_id }}"
          description: "Below store.reserve (256 MiB) it accepts only removals and gets no new clients."

      - alert: ClusterActorsDiskStalled
        expr: clusteractors_data_disk_stalled == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "The data disk of {{ $labels.service_instance_id }} does not respond"
          description: "The worker gets no new clients, and its data is unavailable. It recovers when the disk does. backup adopt moves the data to another worker."

      - alert: ClusterActorsCertificateEnds
        expr: clusteractors_certificate_time_left_seconds < 14 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "A certificate of {{ $labels.service_instance_id }} ends in {{ $value | humanizeDuration }}"
          description: "Put a new one into its file; the node takes it within some seconds. Clients refuse to connect when it has ended."

      - alert: ClusterActorsClientsTooSlow
        expr: clusteractors_output_usage_bytes / clusteractors_output_limit_bytes > 0.8
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the memory for output of {{ $labels.service_instance_id }} is taken"
          description: "Clients do not read what they are sent. At 100 % those for which the most waits are closed."
