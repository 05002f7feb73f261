{{/* The settings that all pods share. Takes the values and a user ID. */}}
{{- define "cluster.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with (first .).imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: {{ last . }}
  runAsGroup: {{ last . }}
  fsGroup: {{ last . }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{/* A StatefulSet's volume. Takes the values and a size. */}}
{{- define "cluster.volume" -}}
volumeClaimTemplates:
  - metadata: { name: data }
    spec:
      accessModes: [ReadWriteOnce]
      {{- with (first .).storageClass }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources: { requests: { storage: {{ last . }} } }
{{- end }}

{{- define "cluster.redis" -}}
{{- if .Values.redis.bundled -}}
- { name: REDIS_PASSWORD, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis-password } } }
- { name: ConnectionStrings__redis, value: "redis:6379,password=$(REDIS_PASSWORD)" }
{{- else -}}
- { name: ConnectionStrings__redis, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis } } }
{{- end }}
{{- end }}

{{/* The number of silos, or nothing if an autoscaler will set it. "lookup" finds nothing under "helm template". */}}
{{- define "cluster.replicas" -}}
{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace "silo" | dig "spec" "replicas" -1 | int }}
{{- $wanted := int .Values.silo.replicas }}
{{- if ne .Values.autoscaling.mode "none" }}
  {{- if gt $wanted (int .Values.autoscaling.maxReplicas) }}
    {{- fail "silo.replicas is above autoscaling.maxReplicas. Raise the maximum." }}
  {{- end }}
  {{- $wanted = .Values.autoscaling.maxReplicas }}
{{- end }}
{{- if gt (sub $current $wanted) 1 }}
  {{- fail (printf "Going from %d to %v silos can cost registers their majority. Remove one silo at a time." $current $wanted) }}
{{- else if eq .Values.autoscaling.mode "none" }}
  {{- $wanted }}
{{- else if ge $current 0 }}
  {{- /* Kubernetes would reset a removed field to one silo. */}}
  {{- $current }}
{{- end }}
{{- end }}
