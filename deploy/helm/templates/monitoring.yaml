{{- if .Values.monitoring.enabled }}
{{- range list "silo" "dashboard" }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: { name: {{ . }}, labels: {{ toJson $.Values.monitoring.labels }} }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: {{ . }} } }
  podMetricsEndpoints:
    - port: http
      # A replaced pod gets a new address. Its name keeps the series of one silo together.
      relabelings: [{ action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }]
      {{- if eq . "dashboard" }}
      authorization: { credentials: { name: dashboard, key: monitor-token } }
      {{- end }}
---
{{- end }}
{{- $scope := printf "namespace=%q" .Release.Namespace }}
{{- $pods := .Files.Get "files/kubernetes-alerts.yaml" | replace `namespace="cluster"` $scope | fromYaml }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: { name: cluster, labels: {{ toJson .Values.monitoring.labels }} }
spec:
  groups:
    {{- concat (.Files.Get "files/alerts.yaml" | fromYaml).groups $pods.groups | toYaml | nindent 4 }}
{{- end }}
