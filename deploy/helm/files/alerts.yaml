# Alerts for silos and dashboards, under any job name. Tested by "promtool test rules alerts.test.yaml".
groups:
  - name: cluster
    rules:
      - alert: ClusterProcessDown
        expr: up == 0 and on (job, instance) last_over_time(cluster_health_status{check="process"}[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: Start the silo or dashboard again. A silo needs its name and its volume.
      - alert: ClusterNoQuorum
        expr: cluster_health_status{check="quorum"} < 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} misses silos that registers or locks need."
          description: Its /health names them. See "There is no quorum" in docs/operations/troubleshooting.md.
      - alert: ClusterStoreAway
        expr: cluster_health_status{check=~"storage|membership-store"} < 2
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not reach one of its stores."
          description: Do not restart silos. See "The database is away" in docs/operations/troubleshooting.md.
      - alert: ClusterUnreachable
        expr: cluster_health_status{check="cluster"} < 2
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The dashboard {{ $labels.instance }} reaches no silo."
          description: Other clients probably reach none either. Its /health says why.
      - alert: ClusterRegistersDegraded
        expr: cluster_health_status{check="registers"} < 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The registers of {{ $labels.instance }} are not settled."
          description: Its /health says why, such as a full disk. Stop no other silo meanwhile.
      - alert: ClusterRegistersNearQuota
        expr: cluster_registers_memory_bytes / cluster_registers_quota_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The registers of {{ $labels.instance }} take over 80 % of their quota."
          description: Delete registers, add silos, or raise Cluster:Registers:QuotaBytes.
      - alert: ClusterTransactionsInDoubt
        expr: cluster_transactions_in_doubt > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Transactions at {{ $labels.instance }} are in doubt."
          description: They keep their items locked. The dashboard's page of transactions shows them.
      - alert: ClusterMessagesUndelivered
        expr: cluster_outbox_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot deliver some messages."
          description: Its log names their types and the errors of their handlers.
      - alert: ClusterBackupOverdue
        expr: min by (job) (cluster_backup_age_seconds / cluster_backup_period_seconds) > 1.5
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The automatic backup of {{ $labels.job }} is overdue."
          description: The dashboard's overview and the log of the oldest silo give the reason.
      - alert: ClusterBackupDamaged
        expr: max by (job) (cluster_backup_damaged_tables) > 0
        labels: { severity: warning }
        annotations:
          summary: "The last backup of {{ $labels.job }} found damaged tables."
          description: Run 'cluster backups check'.
      # Every silo reports all streams and schedules, so these alerts outlast the loss of a silo.
      - alert: ClusterStreamBlocked
        expr: max by (job, stream) (cluster_stream_state{state=~"blocked|failed|unreachable"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The stream {{ $labels.stream }} is blocked, has failed or does not answer."
          description: Run 'cluster status' for the reason.
      - alert: ClusterStreamLagging
        expr: max by (job, stream) (cluster_stream_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The stream {{ $labels.stream }} is over 5 minutes behind its input."
          description: Its page in the dashboard shows which stage or sink is slow.
      - alert: ClusterCopyStopped
        expr: max by (job, stream) (cluster_stream_copies{state="stopped"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A copy of the stream {{ $labels.stream }} does not follow PostgreSQL."
          description: Run 'cluster status' for the copy and the remedy.
      - alert: ClusterCopyIncomplete
        expr: max by (job, stream) (cluster_stream_copies{state=~"filling|stopped|left_out"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A copy of the stream {{ $labels.stream }} has no complete snapshot."
          description: Run 'cluster status' for the copy. An open transaction in PostgreSQL delays a snapshot.
      - alert: ClusterSlotRetainsLog
        expr: max by (job, stream) (cluster_stream_retained_log_bytes) > 2^30
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "PostgreSQL keeps over 1 GiB of log for the stream {{ $labels.stream }}."
          description: Start, unblock or drop the stream before PostgreSQL's disk is full.
      - alert: ClusterScheduleFailed
        expr: max by (job, schedule) (cluster_schedule_failed) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The last run of the schedule {{ $labels.schedule }} has not succeeded."
          description: Run 'cluster schedule list' with its name for the reason.
      - alert: ClusterScheduleOverdue
        expr: max by (job, schedule) (cluster_schedule_overdue_seconds) > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The schedule {{ $labels.schedule }} has had no success for over two ticks."
          description: Run 'cluster schedule list' with its name. A run may be stuck.
