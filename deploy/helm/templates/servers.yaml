{{- /* The bundled servers. Each has a StatefulSet, services, and a network policy that opens only its ports. */}}
{{- define "cluster.server.redis" -}}
command: [bash, -c, {{ .Files.Get "files/start-redis" | toJson }}, start-redis]
args: [cluster-$(POD), cluster-redis-0, cluster-redis-1, cluster-redis-2]
workingDir: /data
env:
  - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
  - { name: REDIS_PASSWORD, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis-password } } }
  - { name: REDISCLI_AUTH, value: $(REDIS_PASSWORD) }
readinessProbe: { exec: { command: [redis-cli, -e, ping] }, periodSeconds: 5, timeoutSeconds: 3 }
volumeMounts: [{ name: data, mountPath: /data }]
{{- end }}

{{- define "cluster.server.postgres" -}}
args: [postgres, -c, max_prepared_transactions=1000, -c, max_connections=1000] # Npgsql pools up to 100 in each silo
env:
  - { name: POSTGRES_USER, value: cluster }
  - { name: POSTGRES_DB, value: cluster }
  - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: cluster-stores, key: postgres-password } } }
  - { name: PGDATA, value: /data/postgres } # initdb needs a folder that it owns
readinessProbe: { exec: { command: [pg_isready, -h, 127.0.0.1, -U, cluster] }, periodSeconds: 5, timeoutSeconds: 3 }
volumeMounts: [{ name: data, mountPath: /data }, { name: socket, mountPath: /var/run/postgresql }]
{{- end }}

{{- define "cluster.server.store" -}}
command: [sh, -c, {{ .Files.Get "files/start-objects" | toJson }}]
env:
  - { name: AWS_ACCESS_KEY_ID, value: cluster }
  - { name: AWS_SECRET_ACCESS_KEY, valueFrom: { secretKeyRef: { name: cluster-stores, key: secret-key } } }
readinessProbe: { exec: { command: [test, -e, /tmp/ready] }, periodSeconds: 5, timeoutSeconds: 3 }
volumeMounts: [{ name: data, mountPath: /data }]
{{- end }}

{{- range $name, $port := dict "redis" 6379 "postgres" 5432 "store" 8333 }}
{{- $server := get $.Values $name }}
{{- $isRedis := eq $name "redis" }}
{{- if $server.bundled }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }}, labels: {{ include "cluster.labels" $ }} }
spec:
  serviceName: {{ $name }}
  {{- if $isRedis }}
  replicas: 3
  minReadySeconds: 15 # the Sentinels take up to 10 s to find a server
  {{- end }}
  selector: { matchLabels: { app.kubernetes.io/name: cluster-{{ $name }} } }
  template:
    metadata:
      {{- include "cluster.podMetadata" (list $ $server (dict "app.kubernetes.io/name" (print "cluster-" $name)) dict) | nindent 6 }}
    spec:
      {{- include "cluster.pod" (list $.Values $server 999) | nindent 6 }}
      {{- if $isRedis }}
      # The servers share a node only in a cluster with fewer than three.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: { matchLabels: { app.kubernetes.io/name: cluster-redis } }
        {{- if ne $.Values.silo.zones "ignore" }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ eq $.Values.silo.zones "require" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: { matchLabels: { app.kubernetes.io/name: cluster-redis } }
        {{- end }}
      {{- end }}
      containers:
        - name: {{ $name }}
          image: {{ quote $server.image }}
          {{- include (print "cluster.server." $name) $ | nindent 10 }}
          ports: [{ containerPort: {{ $port }} }{{ if $isRedis }}, { containerPort: 26379 }{{ end }}]
          resources: {{ $server.resources | default (dict "requests" (dict "cpu" "100m" "memory" "512Mi")) | toJson }}
          {{- include "cluster.securityContext" (list $server false) | nindent 10 }}
      {{- if eq $name "postgres" }}
      volumes: [{ name: socket, emptyDir: {} }] # the image's own folder may belong to another user
      {{- end }}
  {{- include "cluster.volume" (list $ $name $server.storage) | nindent 2 }}
{{- if $isRedis }}
{{- range until 3 }}
---
# Gives one server an address that outlives its pod. Inside the pod, the pod's own name would resolve to the pod.
apiVersion: v1
kind: Service
metadata: { name: cluster-redis-{{ . }}, labels: {{ include "cluster.labels" $ }} }
spec:
  selector: { statefulset.kubernetes.io/pod-name: redis-{{ . }} }
  publishNotReadyAddresses: true
  ports: [{ name: redis, port: 6379 }, { name: sentinel, port: 26379 }]
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: redis, labels: {{ include "cluster.labels" $ }} }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: cluster-redis } }
{{- else }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}, labels: {{ include "cluster.labels" $ }} }
spec:
  selector: { app.kubernetes.io/name: cluster-{{ $name }} }
  ports: [{ port: {{ $port }} }]
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: {{ $name }} }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: cluster-{{ $name }} } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: {{ $port }} }{{ if $isRedis }}, { port: 26379 }{{ end }}]
      from:
        - podSelector: { matchLabels: { app.kubernetes.io/name: silo } }
        {{- if $isRedis }}
        - podSelector: { matchLabels: { app.kubernetes.io/name: cluster-redis } }
        - { namespaceSelector: {}, podSelector: { matchLabels: { cluster-client: "true" } } }
        {{- end }}
{{- end }}
{{- end }}
