# docs/operations/kubernetes.md describes the installation, and the two secrets that hold all passwords and tokens.

# Stored data belongs to these IDs. Do not change them after the first installation.
clusterId: production
serviceId: cluster
imagePullSecrets: [] # for example [{ name: registry }]
storageClass: "" # for all volumes; empty selects the default class
fixedUserIds: true # false lets the platform choose each pod's user and group, as OpenShift does

# silo, dashboard, cli and each bundled server also take Kubernetes' usual values: podLabels, podAnnotations, serviceAccountName,
# nodeSelector, tolerations, affinity, priorityClassName, podSecurityContext, securityContext and resources.
# silo and dashboard take extraVolumes and extraVolumeMounts too.

silo:
  image: "" # required
  replicas: 3 # the minimum, under autoscaling
  resources:
    requests: { cpu: "1", memory: 1Gi }
    limits: { memory: 2Gi }
  storage: 10Gi # each silo's volume, for registers and spilled job data
  # Each silo requests the sum of these two, plus 2 GiB, on its node's disk.
  temporaryGiB: 20 # for SQL queries
  cacheGiB: 10 # for files from stores
  filesClaim: "" # an existing ReadWriteMany claim to mount at /files
  # prefer spreads the silos and their replicas over zones, and require insists on three zones. Both need nodes with the label
  # topology.kubernetes.io/zone, and Kubernetes 1.35 for more than three silos.
  zones: ignore
  topologySpreadConstraints: [] # replaces the default, which prefers different hosts
  settleMinutes: 10 # a starting silo that takes longer to catch up is restarted
  env: [] # adds or replaces settings, for example [{ name: Cluster__Data__AllowUploads, value: "true" }]
  # Keeps Kubernetes from stopping a silo while another is down. Requires Kubernetes 1.30 and cluster-wide permissions.
  oneAtATime: true

autoscaling:
  mode: none # none, cpu, or keda for the cluster's own recommendation
  maxReplicas: 9

backups:
  url: "" # a bucket for automatic backups, such as s3://your-backups/cluster. It becomes the store "vault"
  period: "1.00:00:00"
  keep: 7
  tables: true

cli:
  image: "" # creates a pod in which to run the CLI
  tlsSecret: dashboard-tls # its certificate. With access rules, it needs the role operator

# Bundled servers have no TLS. Redis is three pods with Sentinels. The others are one pod with one volume each, without failover.
redis: { bundled: false, image: "redis:7", storage: 1Gi }
postgres: { bundled: false, image: "postgres:17", storage: 10Gi }
store: { bundled: false, image: "chrislusf/seaweedfs:4.18", storage: 50Gi }

tls:
  certManager: true # if false, create the secrets silo-tls and dashboard-tls yourself

dashboard:
  image: "" # required
  replicas: 1
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }
  env: []
  sharedToken: true # one token with every role
  users: {} # for example { ada: [operator, developer] }
  oidc: {} # authority, clientId, audience, roleClaim, and roles such as { viewer: [staff] }

ingress:
  host: "" # the dashboard's public name; empty creates no ingress
  tlsSecret: "" # the certificate for that name; empty selects the ingress controller's default
  className: ""
  annotations: {}

monitoring:
  enabled: false # creates PodMonitors and alerts for the Prometheus operator
  labels: {} # by which your Prometheus selects them, for example { release: kube-prometheus-stack }
