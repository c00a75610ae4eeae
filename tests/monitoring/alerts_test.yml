# For `promtool test rules`. Each test has a case that must fire and others that must not. Values are a minute apart.
rule_files: [../../examples/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a node that stays unready, not one that starts
    interval: 1m
    input_series:
      - {series: 'motet_ready{instance="a"}', values: 0x5}
      - {series: 'motet_ready{instance="b"}', values: 0 0 1x3}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetNodeNotReady", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetNodeNotReady", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: one alert for a cluster with an unreachable member
    interval: 1m
    input_series:
      - {series: 'motet_cluster_unreachable_members{job="bad", instance="a"}', values: 0 1x4}
      - {series: 'motet_cluster_unreachable_members{job="bad", instance="b"}', values: 0 1x4}
      - {series: 'motet_cluster_unreachable_members{job="good", instance="a"}', values: 0 0 0 1 0}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMembersUnreachable", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMembersUnreachable", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{job="bad"}', value: 1}]

  - name: two clusters of one, not one of two with a node that joins
    interval: 1m
    input_series:
      - {series: 'motet_cluster_quorum_lease_held{job="split", instance="a"}', values: 1x8}
      - {series: 'motet_cluster_members{job="split", instance="a", status="up"}', values: 1x8}
      - {series: 'motet_cluster_quorum_lease_held{job="split", instance="b"}', values: 1x8}
      - {series: 'motet_cluster_members{job="split", instance="b", status="up"}', values: 1x8}
      - {series: 'motet_cluster_quorum_lease_held{job="whole", instance="a"}', values: 1x8}
      - {series: 'motet_cluster_members{job="whole", instance="a", status="up"}', values: 2x8}
      - {series: 'motet_cluster_quorum_lease_held{job="whole", instance="b"}', values: 1x8}
      - {series: 'motet_cluster_members{job="whole", instance="b", status="up"}', values: 2x8}
      - {series: 'motet_cluster_quorum_lease_held{job="whole", instance="c"}', values: 0x8}
      - {series: 'motet_cluster_members{job="whole", instance="c", status="up"}', values: 0x8}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetClusterSplit", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetClusterSplit", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{job="split"}', value: 1}]

  - name: a handler that never ends, not slow ones
    interval: 1m
    input_series:
      - {series: 'motet_actor_handler_age_seconds{group="stuck"}', values: 0+60x4}
      - {series: 'motet_actor_handler_age_seconds{group="slow"}', values: 20x4}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetHandlerStuck", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetHandlerStuck", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{group="stuck"}', value: 1}]

  - name: a blocked dispatcher, not one whose actors may block
    interval: 1m
    input_series:
      - {series: 'motet_dispatcher_stalled_seconds{dispatcher="polled"}', values: 0+60x4}
      - {series: 'motet_dispatcher_stalled_seconds{dispatcher="blocking"}', values: 0+60x4}
      - {series: 'motet_dispatcher_stalled_seconds{dispatcher="pinned"}', values: 0+60x4}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetDispatcherStalled", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetDispatcherStalled", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{dispatcher="polled"}', value: 1}]

  - name: a lasting backlog, not a burst
    interval: 1m
    input_series:
      - {series: 'motet_actor_mailbox_longest{group="hot"}', values: 2000x8}
      - {series: 'motet_actor_mailbox_longest{group="burst"}', values: 0x4 9000 9000 0 0}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMailboxBacklog", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMailboxBacklog", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{group="hot"}', value: 1}]

  - name: a storm of failures over two nodes, not rare ones
    interval: 1m
    input_series:
      - {series: 'motet_actor_failures_total{group="storm", instance="a"}', values: 0+45x10}
      - {series: 'motet_actor_failures_total{group="storm", instance="b"}', values: 0+45x10}
      - {series: 'motet_actor_failures_total{group="rare", instance="a"}', values: 0+5x10}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetActorsFailing", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetActorsFailing", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{group="storm"}', value: 1}]

  - name: steady timeouts, not one burst
    interval: 1m
    input_series:
      - {series: 'motet_ask_timeouts_total{instance="a"}', values: 0+30x10}
      - {series: 'motet_ask_timeouts_total{instance="b"}', values: 0x6 500x3}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetAsksTimingOut", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: entities that never stop, not those that passivate, move or were loaded once
    interval: 1m
    input_series:
      - {series: 'motet_actors{group="leak", instance="a"}', values: 0+100x120}
      - {series: 'motet_actor_starts_total{group="leak", instance="a"}', values: 0+110x120}
      - {series: 'motet_actors{group="passivated", instance="a"}', values: 0+100x120}
      - {series: 'motet_actor_starts_total{group="passivated", instance="a"}', values: 0+5000x120}
      - {series: 'motet_actors{group="moved", instance="a"}', values: 0+100x120}
      - {series: 'motet_actor_starts_total{group="moved", instance="a"}', values: 0+100x120}
      - {series: 'motet_actors{group="moved", instance="b"}', values: 12000-100x120}
      - {series: 'motet_actor_starts_total{group="moved", instance="b"}', values: 12000x120}
      - {series: 'motet_actors{group="loaded", instance="a"}', values: 0+3000x10 30000x110}
      - {series: 'motet_actor_starts_total{group="loaded", instance="a"}', values: 0+3000x10 30000x110}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetActorsLeaking", alertstate="firing"})
        eval_time: 60m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetActorsLeaking", alertstate="firing"})
        eval_time: 90m
        exp_samples: [{labels: '{group="leak"}', value: 1}]

  - name: the first burst of dead letters, not a few or canceled asks
    interval: 1m
    input_series:
      - {series: 'motet_dead_letters_total{cause="MAILBOX_FULL"}', values: 0 0 500x3}
      - {series: 'motet_dead_letters_total{cause="STOPPED"}', values: 0+2x5}
      - {series: 'motet_dead_letters_total{cause="CANCELED"}', values: 0+900x5}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMessagesLost", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMessagesLost", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{cause="MAILBOX_FULL"}', value: 1}]

  - name: a partition that does not start, not one that moves
    interval: 1m
    input_series:
      - {series: 'motet_partition_wait_seconds{group="missing"}', values: 0+60x4}
      - {series: 'motet_partition_wait_seconds{group="moved"}', values: 0 0 3 0}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetPartitionWaiting", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{group="missing"}', value: 1}]

  - name: a pool without an idle routee, not one that has one or no queue
    interval: 1m
    input_series:
      - {series: 'motet_pool_waiting{group="full"}', values: 9x8}
      - {series: 'motet_pool_routees{group="full", state="idle"}', values: 0x8}
      - {series: 'motet_pool_waiting{group="uneven"}', values: 9x8}
      - {series: 'motet_pool_routees{group="uneven", state="idle"}', values: 1x8}
      - {series: 'motet_pool_waiting{group="busy"}', values: 0x8}
      - {series: 'motet_pool_routees{group="busy", state="idle"}', values: 0x8}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetPoolSaturated", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetPoolSaturated", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{group="full"}', value: 1}]

  - name: a queue that does not drain, not one that does
    interval: 1m
    input_series:
      - {series: 'motet_remote_queued_bytes{peer="slow"}', values: 5000000x6}
      - {series: 'motet_remote_queued_bytes{peer="fast"}', values: 5000000 0 5000000 0 5000000 0}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetPeerBacklog", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetPeerBacklog", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{peer="slow"}', value: 1}]

  - name: a node with a wrong key, not one attempt or a reconnect
    interval: 1m
    input_series:
      - {series: 'motet_remote_refused_total{reason="unknown-key"}', values: 0+3x10}
      - {series: 'motet_remote_refused_total{reason="unwelcome-node"}', values: 0 1x9}
      - {series: 'motet_remote_refused_total{reason="stale-frame"}', values: 0+3x10}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetInputRejected", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetInputRejected", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{reason="unknown-key"}', value: 1}]

  - name: a long pause, not a short one
    interval: 1m
    input_series:
      - {series: 'motet_process_paused_seconds_total{instance="a"}', values: 0 0 30x3}
      - {series: 'motet_process_paused_seconds_total{instance="b"}', values: 0 0 2x3}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetProcessPaused", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetProcessPaused", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: memory near the limit
    interval: 1m
    input_series:
      - {series: 'motet_process_memory_bytes{instance="a"}', values: 950x8}
      - {series: 'motet_process_memory_limit_bytes{instance="a"}', values: 1000x8}
      - {series: 'motet_process_memory_bytes{instance="b"}', values: 950x8}
      - {series: 'motet_process_memory_limit_bytes{instance="b"}', values: 2000x8}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMemoryNearLimit", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMemoryNearLimit", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: files near the limit
    interval: 1m
    input_series:
      - {series: 'motet_process_files{instance="a"}', values: 950x8}
      - {series: 'motet_process_files_limit{instance="a"}', values: 1000x8}
      - {series: 'motet_process_files{instance="b"}', values: 950x8}
      - {series: 'motet_process_files_limit{instance="b"}', values: 2000x8}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetFilesNearLimit", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetFilesNearLimit", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: the store has failed or not answered for 30 s
    interval: 1m
    input_series:
      - {series: 'motet_store_wait_seconds{instance="a"}', values: 0 0 40 100}
      - {series: 'motet_store_wait_seconds{instance="b"}', values: 0 5 0 5}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetStoreUnavailable", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetStoreUnavailable", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: commits take more than half a second on average
    interval: 1m
    input_series:
      - {series: 'motet_store_commit_seconds_total{instance="a"}', values: 0+50x9}
      - {series: 'motet_store_commit_seconds_total{instance="b"}', values: 0+50x9}
      - {series: 'motet_store_commits_total{instance="a"}', values: 0+50x9}
      - {series: 'motet_store_commits_total{instance="b"}', values: 0+5000x9}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetStoreSlow", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetStoreSlow", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: reminders are more than a minute late
    interval: 1m
    input_series:
      - {series: 'motet_store_lag_seconds{instance="a"}', values: 90x8}
      - {series: 'motet_store_lag_seconds{instance="b"}', values: 9000 0x7}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetRemindersLate", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetRemindersLate", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: a stored message has waited for more than 15 minutes
    interval: 1m
    input_series:
      - {series: 'motet_store_backlog_age_seconds{instance="a", key="ada"}', values: 800+60x3}
      - {series: 'motet_store_backlog_age_seconds{instance="b"}', values: 5x3}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetStoreBacklog", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetStoreBacklog", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: the store has a parked message
    interval: 1m
    input_series:
      - {series: 'motet_store_messages_parked{job="a"}', values: 0 0 1 1}
      - {series: 'motet_store_messages_parked{job="b"}', values: 0x3}
    promql_expr_test:
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMessagesParked", alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count without (alertname, alertstate, severity) (ALERTS{alertname="MotetMessagesParked", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{job="a"}', value: 1}]
