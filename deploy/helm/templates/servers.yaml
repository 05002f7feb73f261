{{- /* The bundled servers. Each has a StatefulSet, a service, and a network policy that opens only its client port. */}}
{{- define "cluster.server.redis" -}}
args: [redis-server, --requirepass, $(REDISCLI_AUTH), --appendonly, "yes", --maxmemory-policy, noeviction]
env:
  - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis-password } } }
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
{{- if $server.bundled }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }}, labels: {{ include "cluster.labels" $ }} }
spec:
  serviceName: {{ $name }}
  selector: { matchLabels: { app.kubernetes.io/name: cluster-{{ $name }} } }
  template:
    metadata:
      {{- include "cluster.podMetadata" (list $ $server (dict "app.kubernetes.io/name" (print "cluster-" $name)) dict) | nindent 6 }}
    spec:
      {{- include "cluster.pod" (list $.Values $server 999) | nindent 6 }}
      containers:
        - name: {{ $name }}
          image: {{ quote $server.image }}
          {{- include (print "cluster.server." $name) $ | nindent 10 }}
          ports: [{ containerPort: {{ $port }} }]
          resources: {{ $server.resources | default (dict "requests" (dict "cpu" "100m" "memory" "512Mi")) | toJson }}
          {{- include "cluster.securityContext" (list $server false) | nindent 10 }}
      {{- if eq $name "postgres" }}
      volumes: [{ name: socket, emptyDir: {} }] # the image's own folder may belong to another user
      {{- end }}
  {{- include "cluster.volume" (list $ $name $server.storage) | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}, labels: {{ include "cluster.labels" $ }} }
spec:
  selector: { app.kubernetes.io/name: cluster-{{ $name }} }
  ports: [{ port: {{ $port }} }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: {{ $name }} }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: cluster-{{ $name }} } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: {{ $port }} }]
      from:
        - podSelector: { matchLabels: { app.kubernetes.io/name: silo } }
        {{- if eq $name "redis" }}
        - { namespaceSelector: {}, podSelector: { matchLabels: { cluster-client: "true" } } }
        {{- end }}
{{- end }}
{{- end }}
