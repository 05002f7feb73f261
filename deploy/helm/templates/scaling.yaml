{{- if eq .Values.autoscaling.mode "keda" -}}
# KEDA polls the dashboard for the recommended silo count. The cluster waits ten minutes before lowering it, so no delay is needed here.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: silo }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: silo }
  minReplicaCount: {{ .Values.silo.replicas }}
  maxReplicaCount: {{ .Values.autoscaling.maxReplicas }}
  pollingInterval: 15
  triggers:
    - type: metrics-api
      metricType: AverageValue
      metadata:
        url: http://dashboard.{{ .Release.Namespace }}/api/scaling
        valueLocation: wantedSilos
        targetValue: "1"
        authMode: bearer
      authenticationRef: { name: dashboard }
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleUp: { stabilizationWindowSeconds: 0 }
        scaleDown: { stabilizationWindowSeconds: 0, policies: [{ type: Pods, value: 1, periodSeconds: 120 }] }
---
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata: { name: dashboard }
spec: { secretTargetRef: [{ parameter: token, name: dashboard, key: {{ ternary "token" "monitor-token" .Values.dashboard.sharedToken }} }] }
{{- end }}
