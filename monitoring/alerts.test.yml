# Tests of the alerts: promtool test rules monitoring/alerts.test.yml
# The tests query the series ALERTS, so that they do not repeat the text of each alert.

rule_files:
  - alerts.yml

evaluation_interval: 15s

tests:

  - name: A killed worker is unreachable for a minute and then gone, and its own metrics end
    interval: 15s
    input_series:
      - { series: 'clusteractors_authority_held{job="f", instance="m1"}', values: '1x60' }
      - { series: 'clusteractors_fleet_server_count{job="f", instance="m1", clusteractors_state="unreachable"}', values: '0x3 1x3 0x52' }
      - { series: 'clusteractors_fleet_server_count{job="f", instance="m1", clusteractors_state="gone"}', values: '0x7 1x52' }
      - { series: 'clusteractors_fleet_server_lost{job="f", instance="m1"}', values: '0x3 1x56' }
      - { series: 'clusteractors_fleet_data_unserved{job="f", instance="m1"}', values: '0x3 1x56' }
      - { series: 'clusteractors_data_origin_count{job="f", instance="w1", clusteractors_state="waiting"}', values: '0x3 stale' }
      # The custodian reports the store too, which must not raise a second alert.
      - { series: 'clusteractors_data_origin_count{job="f", instance="w2", clusteractors_state="waiting"}', values: '0x7 1x52' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 90s, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 8m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsServerLost", alertstate="firing", job="f", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsDataNotServed", alertstate="firing", job="f", severity="page"}', value: 1 }
    alert_rule_test:
      - alertname: ClusterActorsDataNotServed
        eval_time: 8m
        exp_alerts:
          - exp_labels: { job: f, severity: page }
            exp_annotations:
              summary: "1 partitions or local stores of f are not served"
              description: "Clients cannot write to this data, and may be unable to read it. Run 'clusteractors backup status' to see the reason and the remedy."

  - name: A graceful restart and a short failover raise nothing
    interval: 15s
    input_series:
      - { series: 'clusteractors_authority_held{job="f", instance="m1"}', values: '1x60' }
      - { series: 'clusteractors_fleet_server_count{job="f", instance="m1", clusteractors_state="gone"}', values: '0x3 1x40 0x15' }
      - { series: 'clusteractors_fleet_server_lost{job="f", instance="m1"}', values: '0x60' }
      - { series: 'clusteractors_fleet_data_unserved{job="f", instance="m1"}', values: '0x3 5x3 0x52' }
      - { series: 'clusteractors_fleet_data_under_replicated{job="f", instance="m1"}', values: '0x3 5x7 0x48' }
      - { series: 'clusteractors_fleet_data_moves{job="f", instance="m1"}', values: '0x3 2x7 0x48' }
      - { series: 'clusteractors_fleet_backup_age_seconds{job="f", instance="m1"}', values: '86400+15x60' }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[15m])', eval_time: 15m, exp_samples: [] }

  - name: A change of leader does not restart the wait
    interval: 15s
    input_series:
      - { series: 'clusteractors_fleet_data_unserved{job="f", instance="m1"}', values: '1x11 stale' }
      - { series: 'clusteractors_fleet_data_unserved{job="f", instance="m2"}', values: '_x14 1x20' }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 330s
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsDataNotServed", alertstate="firing", job="f", severity="page"}', value: 1 }

  - name: Missing replicas, a stuck move and an old backup raise tickets
    interval: 15s
    input_series:
      - { series: 'clusteractors_fleet_data_under_replicated{job="f", instance="m1"}', values: '3x260' }
      - { series: 'clusteractors_data_replica_count{job="f", instance="w1", clusteractors_state="in_sync"}', values: '0x260' }
      - { series: 'clusteractors_data_replica_desired{job="f", instance="w1"}', values: '1x260' }
      - { series: 'clusteractors_fleet_data_moves{job="f", instance="m1"}', values: '1x260' }
      - { series: 'clusteractors_fleet_backup_age_seconds{job="f", instance="m1"}', values: '172000+15x260' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 61m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsCopiesMissing", alertstate="firing", job="f", severity="ticket"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsMoveStuck", alertstate="firing", job="f", severity="ticket"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsBackupOld", alertstate="firing", job="f", severity="ticket"}', value: 1 }

  - name: With a leader of version 0.6, the older metrics raise the alerts
    interval: 15s
    input_series:
      - { series: 'clusteractors_authority_held{job="f", instance="m1"}', values: '1x60' }
      - { series: 'clusteractors_fleet_server_count{job="f", instance="m1", clusteractors_state="late"}', values: '1x60' }
      - { series: 'clusteractors_data_origin_count{job="f", instance="w1", clusteractors_state="waiting"}', values: '1x60' }
      - { series: 'clusteractors_data_replica_count{job="f", instance="w1", clusteractors_state="in_sync"}', values: '0x60' }
      - { series: 'clusteractors_data_replica_desired{job="f", instance="w1"}', values: '1x60' }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 11m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsServerLost", alertstate="firing", job="f", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsDataNotServed", alertstate="firing", job="f", instance="w1", clusteractors_state="waiting", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsCopiesMissing", alertstate="firing", job="f", instance="w1", severity="ticket"}', value: 1 }

  - name: A restart of the database raises nothing, but a longer outage does
    interval: 15s
    input_series:
      - { series: 'clusteractors_database_reachable{job="f", instance="a"}', values: '1 0 1x10' }
      - { series: 'clusteractors_database_reachable{job="f", instance="b"}', values: '1 0x11' }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsDatabaseAway", alertstate="firing", job="f", instance="b", severity="page"}', value: 1 }

  - name: A lasting impairment raises one alert
    interval: 15s
    input_series:
      - { series: 'clusteractors_node_impairments{job="f", instance="a", clusteractors_state="degraded"}', values: '0 1 0x10' }
      - { series: 'clusteractors_node_impairments{job="f", instance="b", clusteractors_state="not_ready"}', values: '0 1x11' }
      - { series: 'clusteractors_node_impairments{job="f", instance="c", clusteractors_state="degraded"}', values: '0 1x11' }
      - { series: 'clusteractors_database_reachable{job="f", instance="c"}', values: '1 0x11' }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsImpaired", alertstate="firing", job="f", instance="b", clusteractors_state="not_ready", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsDatabaseAway", alertstate="firing", job="f", instance="c", severity="page"}', value: 1 }

  - name: A restarted voter raises nothing, but one that has lost its ballot and a worker outside the fleet do
    interval: 15s
    input_series:
      - { series: 'clusteractors_authority_can_vote{job="f", instance="m1"}', values: '1 0 1x40' }
      - { series: 'clusteractors_node_in_fleet{job="f", instance="m1"}', values: '1 0 1x40' }
      - { series: 'clusteractors_authority_can_vote{job="f", instance="m2"}', values: '0x42' }
      - { series: 'clusteractors_node_in_fleet{job="f", instance="m2"}', values: '0x42' }
      - { series: 'clusteractors_node_in_fleet{job="f", instance="w1"}', values: '0x42' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 6m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsVoterWithoutVote", alertstate="firing", job="f", instance="m2", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsOutsideFleet", alertstate="firing", job="f", instance="w1", severity="ticket"}', value: 1 }

  - name: Work that is set aside raises one alert for each kind, which outlasts a change of the reporting worker
    interval: 15s
    input_series:
      - { series: 'clusteractors_rooms_set_aside{job="f", instance="a", clusteractors_room_type="invoice", clusteractors_work_kind="job"}', values: '0 2x3 stale' }
      - { series: 'clusteractors_rooms_set_aside{job="f", instance="b", clusteractors_room_type="invoice", clusteractors_work_kind="job"}', values: '_x7 2x5 0x20' }
      - { series: 'clusteractors_rooms_set_aside{job="f", instance="b", clusteractors_room_type="invoice", clusteractors_work_kind="call"}', values: '_x7 0x5 1x20' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 90s
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsWorkSetAside", alertstate="firing", job="f", clusteractors_room_type="invoice", clusteractors_work_kind="job", severity="ticket"}', value: 1 }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsWorkSetAside", alertstate="firing", job="f", clusteractors_room_type="invoice", clusteractors_work_kind="call", severity="ticket"}', value: 1 }

  - name: A schedule that is late for a moment raises nothing, and one that stays late raises one alert for the fleet
    interval: 1m
    input_series:
      - { series: 'clusteractors_rooms_schedule_lateness_seconds{job="f", instance="a", clusteractors_schedule="Cleanup"}', values: '0 60 0x10' }
      - { series: 'clusteractors_rooms_schedule_lateness_seconds{job="f", instance="a", clusteractors_schedule="Billing"}', values: '0+60x12' }
      - { series: 'clusteractors_rooms_schedule_lateness_seconds{job="f", instance="b", clusteractors_schedule="Billing"}', values: '0+60x12' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 5m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 8m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsScheduleLate", alertstate="firing", job="f", clusteractors_schedule="Billing", severity="page"}', value: 1 }

  - name: A projection that lags for a moment raises nothing, and one that stays behind on any worker raises one alert
    interval: 1m
    input_series:
      - { series: 'clusteractors_rooms_projection_lag_seconds{job="f", instance="a", clusteractors_projection="cart/Index"}', values: '0 90 0x5' }
      - { series: 'clusteractors_rooms_projection_lag_seconds{job="f", instance="a", clusteractors_projection="account/Rows"}', values: '0x6' }
      - { series: 'clusteractors_rooms_projection_lag_seconds{job="f", instance="b", clusteractors_projection="account/Rows"}', values: '0+70x6' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsProjectionLags", alertstate="firing", job="f", clusteractors_projection="account/Rows", severity="page"}', value: 1 }

  - name: On PostgreSQL a replaced instance raises nothing, and one that stays down raises a ticket
    interval: 1m
    input_series:
      - { series: 'up{job="cluster-actors", instance="a"}', values: '1x20' }
      - { series: 'clusteractors_database_reachable{job="cluster-actors", instance="a"}', values: '1x20' }
      - { series: 'clusteractors_fleet_server_crash_streak{job="cluster-actors", instance="a"}', values: '0 1x19' }
      - { series: 'up{job="cluster-actors", instance="replaced"}', values: '1 0x5 stale' }
      - { series: 'up{job="cluster-actors", instance="down"}', values: '1 0x19' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 5m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 17m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsInstanceMissing", alertstate="firing", job="cluster-actors", instance="down", severity="ticket"}', value: 1 }

  - name: On PostgreSQL repeated crashes page, and so does a fleet whose last instance is down or gone
    interval: 1m
    input_series:
      - { series: 'clusteractors_fleet_server_crash_streak{job="f", instance="a"}', values: '0 1 2 3x5' }
      - { series: 'up{job="cluster-actors", instance="a"}', values: '1 0x8' }
      - { series: 'clusteractors_database_reachable{job="cluster-actors", instance="a"}', values: '1 stale' }
      - { series: 'clusteractors_database_reachable{job="g", instance="a"}', values: '1 stale' }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsInstancesCrash", alertstate="firing", job="f", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsNodeDown", alertstate="firing", job="cluster-actors", instance="a", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsNoInstance", alertstate="firing", job="g", severity="page"}', value: 1 }

  - name: Errors page even if their counter begins with them, and refusals and rare errors do not
    interval: 1m
    input_series:
      - { series: 'clusteractors_hub_calls_total{job="f", instance="a", clusteractors_hub="Shop", clusteractors_method="Pay", clusteractors_result="error"}', values: '_x10 20x20' }
      - { series: 'clusteractors_hub_calls_total{job="f", instance="a", clusteractors_hub="Shop", clusteractors_method="Bid", clusteractors_result="refused"}', values: '0+100x30' }
      - { series: 'clusteractors_hub_calls_total{job="f", instance="a", clusteractors_hub="Shop", clusteractors_method="Bid", clusteractors_result="error"}', values: '0+2x30' }
      - { series: 'clusteractors_rooms_call_errors_total{job="f", clusteractors_room_type="cart", instance="a", error_type="Timeout"}', values: '_x10 20x20' }
      - { series: 'clusteractors_rooms_calls_total{job="f", clusteractors_room_type="cart", instance="a"}', values: '0+10x30' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 14m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsHubCallsFail", alertstate="firing", job="f", clusteractors_hub="Shop", clusteractors_method="Pay", severity="page"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsRoomCallsFail", alertstate="firing", job="f", clusteractors_room_type="cart", severity="page"}', value: 1 }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: [] }

  - name: Store calls that keep failing page, and conflicts or a short failover do not
    interval: 1m
    input_series:
      - { series: 'clusteractors_store_calls_total{job="f", instance="a", clusteractors_result="done"}', values: '0+100x30' }
      - { series: 'clusteractors_store_calls_total{job="f", instance="a", clusteractors_result="conflict"}', values: '0+100x30' }
      - { series: 'clusteractors_store_calls_total{job="f", instance="a", clusteractors_result="unknown"}', values: '0 0 200x28' }
      - { series: 'clusteractors_store_calls_total{job="f", instance="a", clusteractors_result="unavailable"}', values: '0x10 0+50x20' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 7m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 20m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsStoreCallsFail", alertstate="firing", job="f", severity="page"}', value: 1 }

  - name: Lasting failures, slow calls and queued jobs raise tickets, and a single failed save does not
    interval: 1m
    input_series:
      - { series: 'clusteractors_rooms_failures_total{job="f", instance="a", clusteractors_room_type="cart", clusteractors_room_operation="job"}', values: '0+1x35' }
      - { series: 'clusteractors_rooms_failures_total{job="f", instance="a", clusteractors_room_type="cart", clusteractors_room_operation="alarm"}', values: '0+1x35' }
      - { series: 'clusteractors_rooms_failures_total{job="f", instance="a", clusteractors_room_type="cart", clusteractors_room_operation="save"}', values: '_x20 1x15' }
      - { series: 'clusteractors_rooms_jobs_waiting{job="f", instance="a"}', values: '3x35' }
      - { series: 'clusteractors_hub_call_duration_seconds_bucket{job="f", clusteractors_hub="Shop", clusteractors_method="Pay", le="1"}', values: '0+90x35' }
      - { series: 'clusteractors_hub_call_duration_seconds_bucket{job="f", clusteractors_hub="Shop", clusteractors_method="Pay", le="5"}', values: '0+100x35' }
      - { series: 'clusteractors_hub_call_duration_seconds_bucket{job="f", clusteractors_hub="Shop", clusteractors_method="Pay", le="+Inf"}', values: '0+100x35' }
      - { series: 'clusteractors_rooms_call_duration_seconds_bucket{job="f", clusteractors_room_type="cart", le="1"}', values: '0+90x35' }
      - { series: 'clusteractors_rooms_call_duration_seconds_bucket{job="f", clusteractors_room_type="cart", le="5"}', values: '0+100x35' }
      - { series: 'clusteractors_rooms_call_duration_seconds_bucket{job="f", clusteractors_room_type="cart", le="+Inf"}', values: '0+100x35' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: [] }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 31m
        exp_samples:
          - { labels: 'ALERTS{alertname="ClusterActorsJobsFail", alertstate="firing", job="f", clusteractors_room_type="cart", severity="ticket"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsRoomsFail", alertstate="firing", job="f", clusteractors_room_type="cart", clusteractors_room_operation="alarm", severity="ticket"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsJobsWait", alertstate="firing", job="f", severity="ticket"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsHubSlow", alertstate="firing", job="f", clusteractors_hub="Shop", clusteractors_method="Pay", severity="ticket"}', value: 1 }
          - { labels: 'ALERTS{alertname="ClusterActorsRoomsSlow", alertstate="firing", job="f", clusteractors_room_type="cart", severity="ticket"}', value: 1 }
