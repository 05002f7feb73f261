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
