apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: silo
spec:
  serviceName: silo
  replicas: 3
  # Start all silos at once, because after a full outage none settles until a majority is back. one-at-a-time/ serializes updates.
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
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: silo } }
      containers:
        - name: silo
          image: cluster-silo
          envFrom:
            - configMapRef: { name: cluster }
          env:
            - { name: Orleans__Name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Orleans__Endpoints__AdvertisedIPAddress, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: Orleans__Reminders__ProviderType, value: Redis }
            - { name: Orleans__Reminders__ServiceKey, value: redis }
            - { name: Orleans__GrainStorage__Default__ProviderType, value: PostgresDatabase }
            - { name: Orleans__GrainStorage__Default__ServiceKey, value: grains }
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
            - { name: Cluster__Files__CacheFolder, value: /cache }
            - { name: Cluster__Files__CacheBytes, value: "10737418240" }
            # Restrict local paths to these folders. To use them, mount a volume that all silos share at /files.
            - { name: Cluster__Files__Folders__0, value: /files }
            - { name: Cluster__Files__WritableFolders__0, value: /files/out }
            # Queries fit into /tmp: Queries * (4 * SpillBytes + CopyBytes) is 18 GiB. Kubernetes evicts a pod that exceeds sizeLimit.
            - { name: Cluster__Sql__Queries, value: "2" }
            - { name: Cluster__Sql__SpillBytes, value: "2147483648" }
            - { name: Cluster__Sql__CopyBytes, value: "1073741824" }
            - { name: ConnectionStrings__redis, valueFrom: { secretKeyRef: { name: cluster-stores, key: redis } } }
            - { name: ConnectionStrings__grains, valueFrom: { secretKeyRef: { name: cluster-stores, key: grains } } }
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
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: temporary, mountPath: /tmp }
            - { name: cache, mountPath: /cache }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: temporary, emptyDir: { sizeLimit: 20Gi } }
        - { name: cache, emptyDir: { sizeLimit: 11Gi } }
        - { name: tls, secret: { secretName: silo-tls, defaultMode: 0440 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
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
