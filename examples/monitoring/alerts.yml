# Alert rules for Prometheus. They assume one job for each cluster. docs/metrics.md describes them.
groups:
  - name: motet
    rules:
      - alert: MotetNodeNotReady
        expr: motet_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: It cannot join, may not act, or lacks its worker processes. Its path /ready gives the reason.

      - alert: MotetMembersUnreachable
        expr: max by (job) (motet_cluster_unreachable_members) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A member of {{ $labels.job }} is unreachable"
          description: The cluster cannot resolve a crash or a network fault. The command motet unreachable lists the members.

      - alert: MotetClusterSplit
        expr: count by (job) (motet_cluster_quorum_lease_held == 1) > min by (job) (motet_cluster_members{status="up"} > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The nodes of {{ $labels.job }} do not form one cluster"
          description: More nodes act than one of them knows as members. Compare the output of motet members on each.

      # A handler that never ends is in no histogram.
      - alert: MotetHandlerStuck
        expr: motet_actor_handler_age_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "A handler of {{ $labels.group }} on {{ $labels.instance }} has run for more than a minute"
          description: The command motet stuck names the actor, its message and the stack.

      - alert: MotetDispatcherStalled
        expr: motet_dispatcher_stalled_seconds{dispatcher!~"blocking|pinned"} > 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The dispatcher {{ $labels.dispatcher }} on {{ $labels.instance }} finishes no work"
          description: Handlers block all its threads. The command motet stuck names them.

      - alert: MotetMailboxBacklog
        expr: motet_actor_mailbox_longest > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 1000 messages wait for an actor of {{ $labels.group }} on {{ $labels.instance }}"
          description: The actor is too slow for its senders. The command motet top names it.

      - alert: MotetActorsFailing
        expr: sum by (job, group) (rate(motet_actor_failures_total[2m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Handlers of {{ $labels.group }} fail more than once a second"
          description: The log has the errors.

      - alert: MotetAsksTimingOut
        expr: rate(motet_ask_timeouts_total[2m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Asks of {{ $labels.instance }} keep timing out"
          description: Its log says where they have waited.

      # The sum over all nodes stays the same when partitions move. Entities that passivate start far more often than their number grows.
      - alert: MotetActorsLeaking
        expr: |
          sum by (job, group) (delta(motet_actors[30m])) > 1000
          and
          sum by (job, group) (delta(motet_actors[30m])) > 0.5 * sum by (job, group) (increase(motet_actor_starts_total[30m]))
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The number of actors of {{ $labels.group }} keeps growing"
          description: Most of its new actors never stop. For entities, set entities.passivate-after.

      - alert: MotetMessagesLost
        expr: increase(motet_dead_letters_total{cause!="CANCELED"}[5m]) > 100
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} loses messages with the cause {{ $labels.cause }}"
          description: The command motet top lists their targets and types.

      - alert: MotetPartitionWaiting
        expr: motet_partition_wait_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "Messages on {{ $labels.instance }} wait for a partition of {{ $labels.group }}"
          description: The partition runs on no node that can be reached. The command motet stuck gives the reason.

      - alert: MotetStoreUnavailable
        expr: motet_store_wait_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "The durable actors of {{ $labels.instance }} wait for their store"
          description: It fails or does not answer. The command motet stuck has its last error.

      - alert: MotetStoreSlow
        expr: rate(motet_store_commit_seconds_total[5m]) / rate(motet_store_commits_total[5m]) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The commits of {{ $labels.instance }} take more than half a second"
          description: Each reply of a durable actor waits for one. Check the disk, and long transactions in the database.

      - alert: MotetRemindersLate
        expr: motet_store_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Reminders on {{ $labels.instance }} are more than a minute late"
          description: More are due than their actors or the store can handle.

      - alert: MotetStoreBacklog
        expr: max by (job, instance) (motet_store_backlog_age_seconds) > 900
        labels: {severity: warning}
        annotations:
          summary: "A stored message on {{ $labels.instance }} has waited for more than 15 minutes"
          description: Its actor is stuck or too slow, or its queue lacks workers. The command motet top names it.

      - alert: MotetMessagesParked
        expr: max by (job) (motet_store_messages_parked) > 0
        labels: {severity: warning}
        annotations:
          summary: "The store of {{ $labels.job }} has parked messages"
          description: Their handlers have failed too often. The command motet state parked has the errors.

      - alert: MotetPoolSaturated
        expr: |
          min_over_time(motet_pool_waiting[5m]) > 0
          and on (job, instance, group) max_over_time(motet_pool_routees{state="idle"}[5m]) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The pool {{ $labels.group }} on {{ $labels.instance }} has no idle routee, and messages wait"
          description: Add routees, or check that its worker processes start.

      - alert: MotetPeerBacklog
        expr: min_over_time(motet_remote_queued_bytes[2m]) > 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Messages of {{ $labels.instance }} wait for the peer {{ $labels.peer }}"
          description: The peer or the network is too slow.

      - alert: MotetInputRejected
        expr: rate(motet_remote_refused_total{reason!~"stale-frame|gap"}[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps rejecting input with the reason {{ $labels.reason }}"
          description: A node with another version, key or cluster tries to connect.

      - alert: MotetProcessPaused
        expr: increase(motet_process_paused_seconds_total[5m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "The process of {{ $labels.instance }} has not run for more than 10 s within 5 minutes"
          description: It was stopped, swapped out or throttled. Other members can declare it down.

      - alert: MotetMemoryNearLimit
        expr: motet_process_memory_bytes > 0.9 * motet_process_memory_limit_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90 % of its memory"
          description: Look for a group whose actors or mailboxes grow.

      - alert: MotetFilesNearLimit
        expr: motet_process_files > 0.9 * motet_process_files_limit
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90 % of its file descriptors"
          description: Without a free one, it cannot connect to other nodes. Raise ulimit -n.
