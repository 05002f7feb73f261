{{- define "cluster.silo.env" -}}
{{- $silo := .Values.silo }}
{{- $gib := 1073741824 }}
- { name: Orleans__Name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
{{- if ne $silo.zones "ignore" }}
# Kubernetes 1.35 and later copy this label from the node. Without it, the value is empty and the silo has no zone.
- { name: Orleans__Metadata__zone, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
{{- end }}
- { name: Orleans__Endpoints__AdvertisedIPAddress, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
- { name: Orleans__Reminders__ProviderType, value: Redis }
- { name: Orleans__Reminders__ServiceKey, value: redis }
- { name: Orleans__GrainStorage__Default__ProviderType, value: PostgresDatabase }
- { name: Orleans__GrainStorage__Default__ServiceKey, value: grains }
{{- if .Values.store.bundled }}
- { name: Cluster__Stores__main__Url, value: "s3://cluster" }
- { name: Cluster__Stores__main__Endpoint, value: "http://store:8333" }
- { name: Cluster__Stores__main__AccessKey, value: cluster }
- { name: Cluster__Stores__main__SecretKey, valueFrom: { secretKeyRef: { name: cluster-stores, key: secret-key } } }
{{- else }}
# The bucket behind store://main. Without these keys in the secret, the cluster has no store.
- name: Cluster__Stores__main__Url
  valueFrom: { secretKeyRef: { name: cluster-stores, key: bucket, optional: true } }
- name: Cluster__Stores__main__Endpoint
  valueFrom: { secretKeyRef: { name: cluster-stores, key: endpoint, optional: true } }
- name: Cluster__Stores__main__Region
  valueFrom: { secretKeyRef: { name: cluster-stores, key: region, optional: true } }
- name: Cluster__Stores__main__AccessKey
  valueFrom: { secretKeyRef: { name: cluster-stores, key: access-key, optional: true } }
- name: Cluster__Stores__main__SecretKey
  valueFrom: { secretKeyRef: { name: cluster-stores, key: secret-key, optional: true } }
{{- end }}
- { name: Cluster__Files__CacheFolder, value: /cache }
- { name: Cluster__Files__CacheBytes, value: "{{ mul $silo.cacheGiB $gib }}" }
# Restrict local paths to these folders. To use them, mount a volume that all silos share at /files.
- { name: Cluster__Files__Folders__0, value: /files }
- { name: Cluster__Files__WritableFolders__0, value: /files/out }
# Queries fit into /tmp: Queries * (4 * SpillBytes + CopyBytes) is 90% of it. Kubernetes evicts a pod that exceeds sizeLimit.
- { name: Cluster__Sql__Queries, value: "2" }
- { name: Cluster__Sql__SpillBytes, value: "{{ div (mul $silo.temporaryGiB $gib) 10 }}" }
- { name: Cluster__Sql__CopyBytes, value: "{{ div (mul $silo.temporaryGiB $gib) 20 }}" }
{{- include "cluster.redis" . | nindent 0 }}
{{- if .Values.postgres.bundled }}
- { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: cluster-stores, key: postgres-password } } }
- { name: ConnectionStrings__grains, value: "Host=postgres;Username=cluster;Password=$(POSTGRES_PASSWORD);Database=cluster" }
{{- else }}
- { name: ConnectionStrings__grains, valueFrom: { secretKeyRef: { name: cluster-stores, key: grains } } }
{{- end }}
{{- with .Values.backups }}
{{- if .url }}
- { name: Cluster__Stores__vault__Url, value: {{ quote .url }} }
{{- range $key, $setting := dict "endpoint" "Endpoint" "region" "Region" "access-key" "AccessKey" "secret-key" "SecretKey" }}
- name: Cluster__Stores__vault__{{ $setting }}
  valueFrom: { secretKeyRef: { name: cluster-stores, key: backup-{{ $key }}, optional: true } }
{{- end }}
- { name: Cluster__Backup__Path, value: "store://vault/" }
- { name: Cluster__Backup__Period, value: {{ quote .period }} }
- { name: Cluster__Backup__Keep, value: {{ quote .keep }} }
- { name: Cluster__Backup__Tables, value: {{ quote .tables }} }
{{- end }}
{{- end }}
{{- end }}

{{- $silo := .Values.silo -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: silo
  labels: {{ include "cluster.labels" . }}
spec:
  serviceName: silo
  replicas: {{ include "cluster.replicas" . }}
  # Start all silos at once, because after a full outage none settles until a majority is back. policy.yaml serializes updates.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } } # a deleted pod comes back in the new version
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector: { matchLabels: { app.kubernetes.io/name: silo } }
  template:
    metadata:
      {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
      {{- include "cluster.podMetadata" (list . $silo (dict "app.kubernetes.io/name" "silo") $scrape) | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 40 # a silo takes up to 25 s to hand its grains over
      {{- include "cluster.pod" (list .Values $silo 1654) | nindent 6 }}
      topologySpreadConstraints:
        {{- range $silo.topologySpreadConstraints }}
        - {{ toJson . }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: silo } }
        {{- end }}
        {{- if ne $silo.zones "ignore" }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ eq $silo.zones "require" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          {{- if eq $silo.zones "require" }}
          minDomains: 3 # with two zones, one of them would hold a majority
          {{- end }}
          labelSelector: { matchLabels: { app.kubernetes.io/name: silo } }
        {{- end }}
      containers:
        - name: silo
          image: {{ required "Set silo.image to the image that you pushed." $silo.image | quote }}
          envFrom:
            - configMapRef: { name: cluster }
          env:
            {{- include "cluster.env" (list (include "cluster.silo.env" . | trim) $silo.env) | nindent 12 }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: silo, containerPort: 11111 }
            - { name: gateway, containerPort: 30000 }
            - { name: links, containerPort: 30001 }
          # The startup probe blocks a rolling update until all registers are fully replicated again. After startup, a silo stays ready
          # while replicas catch up.
          startupProbe:
            { httpGet: { path: /settled, port: http }, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: {{ mul $silo.settleMinutes 30 }} }
          readinessProbe: { httpGet: { path: /health, port: http }, periodSeconds: 5, timeoutSeconds: 4 }
          livenessProbe: { httpGet: { path: /alive, port: http }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3 }
          # A volume's sizeLimit reserves nothing. The request for ephemeral storage covers /tmp, /cache and logs.
          resources:
            {{- $disk := dict "ephemeral-storage" (printf "%dGi" (add $silo.temporaryGiB $silo.cacheGiB 2)) }}
            {{- mergeOverwrite (dict "requests" $disk) ($silo.resources | default dict) | toYaml | nindent 12 }}
          {{- include "cluster.securityContext" (list $silo true) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: temporary, mountPath: /tmp }
            - { name: cache, mountPath: /cache }
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- if $silo.filesClaim }}
            - { name: files, mountPath: /files }
            {{- end }}
            {{- range $silo.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- range $silo.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
        {{- with $silo.filesClaim }}
        - { name: files, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        - { name: temporary, emptyDir: { sizeLimit: {{ $silo.temporaryGiB }}Gi } }
        - { name: cache, emptyDir: { sizeLimit: {{ add1 $silo.cacheGiB }}Gi } }
        - { name: tls, secret: { secretName: silo-tls, defaultMode: 0440 } }
  {{- include "cluster.volume" (list . "silo" $silo.storage) | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: silo
  labels: {{ include "cluster.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: silo }
  ports:
    - { name: silo, port: 11111 }
    - { name: gateway, port: 30000 }
---
# Nodes are drained one silo at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: silo
  labels: {{ include "cluster.labels" . }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: silo } }
