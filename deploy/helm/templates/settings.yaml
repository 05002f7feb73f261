{{- $ids := dict "Orleans__ClusterId" .Values.clusterId "Orleans__ServiceId" .Values.serviceId }}
{{- range $key, $installed := (lookup "v1" "ConfigMap" .Release.Namespace "cluster").data }}
  {{- if and (hasKey $ids $key) (ne $installed (get $ids $key)) }}
    {{- fail (printf "The cluster's data belongs to %s=%s. Keep clusterId and serviceId, or use a new namespace." $key $installed) }}
  {{- end }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster
  labels: {{ include "cluster.labels" . }}
  annotations: { helm.sh/resource-policy: keep } # like the volumes, whose IDs it records
data:
  {{- toYaml $ids | nindent 2 }}
  Orleans__Clustering__ProviderType: Redis
  Orleans__Clustering__ServiceKey: redis
  Cluster__Tls__CertificateFile: /tls/tls.crt
  Cluster__Tls__KeyFile: /tls/tls.key
  Cluster__Tls__TrustedIssuers: /tls/ca.crt
  Logging__Console__FormatterName: json
