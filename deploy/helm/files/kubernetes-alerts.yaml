# A pod that is pending, or crashes before its first scrape, has no series of its own. These alerts use those of kube-state-metrics.
groups:
  - name: cluster-pods
    rules:
      - alert: ClusterSiloPodDown
        expr: group by (namespace, pod) (kube_pod_info{namespace="cluster", created_by_name="silo"}) unless on (namespace, pod) up == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus does not reach the pod {{ $labels.pod }}."
          description: The pod is pending, crashes, or is not scraped. Run kubectl describe pod.
      - alert: ClusterDashboardPodDown
        expr: kube_deployment_status_replicas_available{namespace="cluster", deployment="dashboard"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No dashboard pod is ready.
          description: The HTTP API is down too. Run kubectl describe pod.
