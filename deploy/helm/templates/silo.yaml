{{- $silo := .Values.silo -}}
{{- $gib := 1073741824 -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: silo
  labels: { app.kubernetes.io/part-of: cluster }
spec:
  serviceName: silo
  {{- with include "cluster.replicas" . }}
  replicas: {{ . }}
  {{- end }}
  # Start all silos at once, because after a full outage none settles until a majority is back. policy.yaml serializes updates.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } } # a deleted pod comes back in the new version
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector: { matchLabels: { app.kubernetes.io/name: silo } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: silo }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080", prometheus.io/path: /metrics }
    spec:
      terminationGracePeriodSeconds: 40 # a silo takes up to 25 s to hand its grains over
      {{- include "cluster.pod" (list .Values 1654) | nindent 6 }}
      {{- range $key, $value := pick $silo "serviceAccountName" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: silo } }
      containers:
        - name: silo
          image: {{ required "Set silo.image to the image that you pushed." $silo.image | quote }}
          envFrom:
            - configMapRef: { name: cluster }
          env:
            - { name: Orleans__Name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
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
            {{- include "cluster.redis" . | nindent 12 }}
            {{- if .Values.postgres.bundled }}
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: cluster-stores, key: postgres-password } } }
            - { name: ConnectionStrings__grains, value: "Host=postgres;Username=cluster;Password=$(POSTGRES_PASSWORD);Database=cluster" }
            {{- else }}
            - { name: ConnectionStrings__grains, valueFrom: { secretKeyRef: { name: cluster-stores, key: grains } } }
            {{- end }}
            {{- with $silo.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: silo, containerPort: 11111 }
            - { name: gateway, containerPort: 30000 }
            - { name: links, containerPort: 30001 }
          # The startup probe blocks a rolling update until all registers are fully replicated again. After startup, a silo stays ready
          # while replicas catch up.
          startupProbe: { httpGet: { path: /settled, port: http }, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 300 }
          readinessProbe: { httpGet: { path: /health, port: http }, periodSeconds: 5, timeoutSeconds: 4 }
          livenessProbe: { httpGet: { path: /alive, port: http }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3 }
          # A volume's sizeLimit reserves nothing. The request for ephemeral storage covers /tmp, /cache and logs.
          resources:
            {{- $disk := dict "ephemeral-storage" (printf "%dGi" (add $silo.temporaryGiB $silo.cacheGiB 2)) }}
            {{- mergeOverwrite (dict "requests" $disk) $silo.resources | toYaml | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: temporary, mountPath: /tmp }
            - { name: cache, mountPath: /cache }
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- if $silo.filesClaim }}
            - { name: files, mountPath: /files }
            {{- end }}
      volumes:
        {{- with $silo.filesClaim }}
        - { name: files, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        - { name: temporary, emptyDir: { sizeLimit: {{ $silo.temporaryGiB }}Gi } }
        - { name: cache, emptyDir: { sizeLimit: {{ add1 $silo.cacheGiB }}Gi } }
        - { name: tls, secret: { secretName: silo-tls, defaultMode: 0440 } }
  {{- include "cluster.volume" (list .Values $silo.storage) | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: silo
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
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: silo } }
