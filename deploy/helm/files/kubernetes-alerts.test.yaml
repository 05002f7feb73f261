# silo-0 is scraped. silo-1 is pending, so it has no target. silo-2 crashes before its first scrape.
rule_files: [kubernetes-alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'kube_pod_info{namespace="cluster", created_by_name="silo", pod="silo-0"}', values: 1x10 }
      - { series: 'kube_pod_info{namespace="cluster", created_by_name="silo", pod="silo-1"}', values: 1x10 }
      - { series: 'kube_pod_info{namespace="cluster", created_by_name="silo", pod="silo-2"}', values: 1x10 }
      - { series: 'kube_pod_info{namespace="another", created_by_name="silo", pod="silo-3"}', values: 1x10 }
      - { series: 'up{namespace="cluster", pod="silo-0"}', values: 1x10 }
      - { series: 'up{namespace="cluster", pod="silo-2"}', values: 0x10 }
      - { series: 'kube_deployment_status_replicas_available{namespace="cluster", deployment="dashboard"}', values: 1 0x10 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: [] }
      - expr: sum by (alertname, pod) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="ClusterSiloPodDown", pod="silo-1"}', value: 1 }
          - { labels: '{alertname="ClusterSiloPodDown", pod="silo-2"}', value: 1 }
          - { labels: '{alertname="ClusterDashboardPodDown"}', value: 1 }
