# Each fault begins at minute 2. Its alert must fire only after the fault has lasted long enough.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="j", instance="a"}', values: 1 1 0x20 }
      - { series: 'cluster_health_status{check="process", job="j", instance="a"}', values: 2 2 stale }
      - { series: 'up{job="another", instance="b"}', values: 0x22 }
    alert_rule_test:
      - { alertname: ClusterProcessDown, eval_time: 3m }
      - alertname: ClusterProcessDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, instance: a }
            exp_annotations:
              summary: a does not answer Prometheus.
              description: Start the silo or dashboard again. A silo needs its name and its volume.
  - interval: 1m
    input_series:
      - { series: 'cluster_health_status{check="quorum", job="j", instance="a"}', values: 2 2 1x20 }
    alert_rule_test:
      - { alertname: ClusterNoQuorum, eval_time: 2m }
      - alertname: ClusterNoQuorum
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, instance: a, check: quorum }
            exp_annotations:
              summary: a misses silos that registers or locks need.
              description: Its /health names them. See "There is no quorum" in docs/operations/troubleshooting.md.
  - interval: 1m
    input_series:
      - { series: 'cluster_health_status{check="storage", job="j", instance="a"}', values: 2 2 1x20 }
    alert_rule_test:
      - { alertname: ClusterStoreAway, eval_time: 3m }
      - alertname: ClusterStoreAway
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, instance: a, check: storage }
            exp_annotations:
              summary: a does not reach one of its stores.
              description: Do not restart silos. See "The database is away" in docs/operations/troubleshooting.md.
  - interval: 1m
    input_series:
      - { series: 'cluster_health_status{check="cluster", job="j", instance="a"}', values: 2 2 1x20 }
    alert_rule_test:
      - { alertname: ClusterUnreachable, eval_time: 3m }
      - alertname: ClusterUnreachable
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, instance: a, check: cluster }
            exp_annotations:
              summary: The dashboard a reaches no silo.
              description: Other clients probably reach none either. Its /health says why.
  - interval: 1m
    input_series:
      - { series: 'cluster_health_status{check="registers", job="j", instance="a"}', values: 2 2 1x20 }
    alert_rule_test:
      - { alertname: ClusterRegistersDegraded, eval_time: 11m }
      - alertname: ClusterRegistersDegraded
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, instance: a, check: registers }
            exp_annotations:
              summary: The registers of a are not settled.
              description: Its /health says why, such as a full disk. Stop no other silo meanwhile.
  - interval: 1m
    input_series:
      - { series: 'cluster_registers_memory_bytes{job="j", instance="a"}', values: 80 80 81x20 }
      - { series: 'cluster_registers_quota_bytes{job="j", instance="a"}', values: 100x22 }
    alert_rule_test:
      - { alertname: ClusterRegistersNearQuota, eval_time: 6m }
      - alertname: ClusterRegistersNearQuota
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, instance: a }
            exp_annotations:
              summary: The registers of a take over 80 % of their quota.
              description: Delete registers, add silos, or raise Cluster:Registers:QuotaBytes.
  - interval: 1m
    input_series:
      - { series: 'cluster_transactions_in_doubt{job="j", instance="a"}', values: 0 0 1x20 }
    alert_rule_test:
      - { alertname: ClusterTransactionsInDoubt, eval_time: 6m }
      - alertname: ClusterTransactionsInDoubt
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, instance: a }
            exp_annotations:
              summary: Transactions at a are in doubt.
              description: They keep their items locked. The dashboard's page of transactions shows them.
  - interval: 1m
    input_series:
      - { series: 'cluster_outbox_failing{job="j", instance="a"}', values: 0 0 1x20 }
    alert_rule_test:
      - { alertname: ClusterMessagesUndelivered, eval_time: 6m }
      - alertname: ClusterMessagesUndelivered
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, instance: a }
            exp_annotations:
              summary: a cannot deliver some messages.
              description: Its log names their types and the errors of their handlers.
  - interval: 1m
    input_series:
      - { series: 'cluster_backup_age_seconds{job="j", instance="a"}', values: 0+60x60 }
      - { series: 'cluster_backup_period_seconds{job="j", instance="a"}', values: 600x60 }
      - { series: 'cluster_backup_damaged_tables{job="j", instance="a"}', values: 0x10 1x10 }
    alert_rule_test:
      - { alertname: ClusterBackupDamaged, eval_time: 5m }
      - alertname: ClusterBackupDamaged
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: j }
            exp_annotations:
              summary: The last backup of j found damaged tables.
              description: Run 'cluster backups check'.
      - { alertname: ClusterBackupOverdue, eval_time: 45m }
      - alertname: ClusterBackupOverdue
        eval_time: 46m
        exp_alerts:
          - exp_labels: { severity: warning, job: j }
            exp_annotations:
              summary: The automatic backup of j is overdue.
              description: The dashboard's overview and the log of the oldest silo give the reason.
  - interval: 1m
    input_series:
      - { series: 'cluster_stream_state{state="blocked", stream="s", job="j", instance="a"}', values: 0 0 1 1 stale }
      - { series: 'cluster_stream_state{state="blocked", stream="s", job="j", instance="b"}', values: 0 0 1x20 }
      - { series: 'cluster_stream_state{state="stopped", stream="by-user", job="j", instance="b"}', values: 1x22 }
    alert_rule_test:
      - { alertname: ClusterStreamBlocked, eval_time: 6m }
      - alertname: ClusterStreamBlocked
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, stream: s }
            exp_annotations:
              summary: The stream s is blocked, has failed or does not answer.
              description: Run 'cluster status' for the reason.
  - interval: 1m
    input_series:
      - { series: 'cluster_stream_lag_seconds{stream="s", job="j", instance="a"}', values: 0 300 301x20 }
    alert_rule_test:
      - { alertname: ClusterStreamLagging, eval_time: 11m }
      - alertname: ClusterStreamLagging
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, stream: s }
            exp_annotations:
              summary: The stream s is over 5 minutes behind its input.
              description: Its page in the dashboard shows which stage or sink is slow.
  - interval: 1m
    input_series:
      - { series: 'cluster_stream_copies{state="stopped", stream="s", job="j", instance="a"}', values: 0 0 2x20 }
    alert_rule_test:
      - { alertname: ClusterCopyStopped, eval_time: 6m }
      - alertname: ClusterCopyStopped
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, stream: s }
            exp_annotations:
              summary: A copy of the stream s does not follow PostgreSQL.
              description: Run 'cluster status' for the copy and the remedy.
  - interval: 1m
    input_series:
      - { series: 'cluster_stream_copies{state="filling", stream="s", job="j", instance="a"}', values: 0 0 1x27 0x2 1x40 }
      - { series: 'cluster_stream_copies{state="stopped", stream="s", job="j", instance="a"}', values: 0x29 1x2 0x40 }
      - { series: 'cluster_stream_copies{state="following", stream="well", job="j", instance="a"}', values: 3x70 }
    alert_rule_test:
      - { alertname: ClusterCopyIncomplete, eval_time: 61m }
      - alertname: ClusterCopyIncomplete
        eval_time: 62m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, stream: s }
            exp_annotations:
              summary: A copy of the stream s has no complete snapshot.
              description: Run 'cluster status' for the copy. An open transaction in PostgreSQL delays a snapshot.
  - interval: 1m
    input_series:
      - { series: 'cluster_stream_retained_log_bytes{stream="s", job="j", instance="a"}', values: 0+600000000x20 }
    alert_rule_test:
      - { alertname: ClusterSlotRetainsLog, eval_time: 6m }
      - alertname: ClusterSlotRetainsLog
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, stream: s }
            exp_annotations:
              summary: PostgreSQL keeps over 1 GiB of log for the stream s.
              description: Start, unblock or drop the stream before PostgreSQL's disk is full.
  - interval: 1m
    input_series:
      - { series: 'cluster_schedule_failed{schedule="s", job="j", instance="a"}', values: 0 0 1x20 }
    alert_rule_test:
      - { alertname: ClusterScheduleFailed, eval_time: 6m }
      - alertname: ClusterScheduleFailed
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, schedule: s }
            exp_annotations:
              summary: The last run of the schedule s has not succeeded.
              description: Run 'cluster schedule list' with its name for the reason.
  - interval: 1m
    input_series:
      - { series: 'cluster_schedule_overdue_seconds{schedule="s", job="j", instance="a"}', values: 3500+60x20 }
    alert_rule_test:
      - { alertname: ClusterScheduleOverdue, eval_time: 6m }
      - alertname: ClusterScheduleOverdue
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, schedule: s }
            exp_annotations:
              summary: The schedule s has had no success for over two ticks.
              description: Run 'cluster schedule list' with its name. A run may be stuck.
