{{- if eq .Values.autoscaling.mode "cpu" -}}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: silo
  labels: {{ include "cluster.labels" . }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: silo }
  minReplicas: {{ .Values.silo.replicas }}
  maxReplicas: {{ .Values.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 0
      policies: [{ type: Pods, value: 2, periodSeconds: 60 }]
    # Remove one silo at a time, and allow time for its registers to move to other silos.
    scaleDown:
      stabilizationWindowSeconds: 600
      policies: [{ type: Pods, value: 1, periodSeconds: 120 }]
{{- end }}
