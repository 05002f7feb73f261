{{- define "cluster.labels" -}}
{ app.kubernetes.io/part-of: cluster, app.kubernetes.io/instance: {{ quote .Release.Name }} }
{{- end }}

{{/* A pod's metadata. Takes the context, the component's values, and the chart's own labels and annotations. */}}
{{- define "cluster.podMetadata" -}}
{{- $own := index . 1 }}
{{- $instance := dict "app.kubernetes.io/instance" (first .).Release.Name -}}
labels: {{- merge (index . 2) $instance ($own.podLabels | default dict) | toYaml | nindent 2 }}
{{- with mergeOverwrite (last .) ($own.podAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The settings that all pods share. Takes the values, the component's values and a user ID. */}}
{{- define "cluster.pod" -}}
{{- $own := index . 1 }}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if (first .).fixedUserIds }}
  {{- $context = merge $context (dict "runAsUser" (last .) "runAsGroup" (last .) "fsGroup" (last .)) }}
{{- end -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with (first .).imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
securityContext: {{- mergeOverwrite $context ($own.podSecurityContext | default dict) | toYaml | nindent 2 }}
{{- range $key, $value := pick $own "serviceAccountName" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* A container's security context. Takes the component's values, and whether its root file system is read-only. */}}
{{- define "cluster.securityContext" -}}
{{- $context := dict "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) }}
{{- if last . }}{{ $_ := set $context "readOnlyRootFilesystem" true }}{{ end }}
{{- range $key, $value := (first .).securityContext }}{{ $_ := set $context $key $value }}{{ end -}}
securityContext: {{- toYaml $context | nindent 2 }}
{{- end }}

{{/* A list of variables. Takes the chart's as YAML, and the user's. A user's variable replaces the chart's of the same name. */}}
{{- define "cluster.env" -}}
{{- $given := dict }}
{{- range last . }}{{ $_ := set $given .name . }}{{ end }}
{{- if $given }}
  {{- $all := list }}
  {{- range concat (fromYamlArray (first .)) (last .) }}{{ $all = append $all (get $given .name | default .) }}{{ end }}
  {{- uniq $all | toYaml }}
{{- else }}
  {{- first . }}
{{- end }}
{{- end }}

{{/* A StatefulSet's volume. Takes the context, the StatefulSet's name and a size. */}}
{{- define "cluster.volume" -}}
{{- $name := index . 1 }}
{{- range lookup "apps/v1" "StatefulSet" (first .).Release.Namespace $name | dig "spec" "volumeClaimTemplates" list }}
  {{- $size := .spec.resources.requests.storage }}
  {{- if ne (include "cluster.bytes" $size) (include "cluster.bytes" (last $)) }}
    {{- fail (printf "The volumes of %s have %s, and Helm cannot change that. Follow 'Enlarge a volume' in docs/operations/kubernetes.md." $name $size) }}
  {{- end }}
{{- end -}}
volumeClaimTemplates:
  - metadata: { name: data }
    spec:
      accessModes: [ReadWriteOnce]
      {{- with (first .).Values.storageClass }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources: { requests: { storage: {{ last . }} } }
{{- end }}

{{/* Kubernetes stores a size such as 1024Mi as 1Gi. */}}
{{- define "cluster.bytes" -}}
{{- $units := dict "M" 1000000 "G" 1000000000 "T" 1000000000000 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mul (regexFind "^[0-9]+" .) (get $units (regexFind "[A-Za-z]+$" .)) }}
{{- end }}

{{- define "cluster.redis" -}}
{{- if .Values.redis.bundled -}}
- { name: REDIS_PASSWORD, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis-password } } }
- name: ConnectionStrings__redis
  value: cluster-redis-0:26379,cluster-redis-1:26379,cluster-redis-2:26379,serviceName=cluster,password=$(REDIS_PASSWORD)
{{- else -}}
- { name: ConnectionStrings__redis, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis } } }
{{- end }}
{{- end }}

{{/* The number of silos. "lookup" finds nothing under "helm template", and Kubernetes would reset a missing field to one silo. */}}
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
  {{- $current }}
{{- else }}
  {{- .Values.silo.replicas }}
{{- end }}
{{- end }}
