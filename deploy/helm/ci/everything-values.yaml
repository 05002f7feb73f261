# Turns on every option that needs no custom resources. deploy/check-manifests installs these values.
imagePullSecrets: [{ name: registry }]
storageClass: fast
silo:
  image: cluster-silo:1
  replicas: 5
  filesClaim: files
  serviceAccountName: default
  nodeSelector: { disk: ssd }
  tolerations: [{ key: dedicated, operator: Exists }]
  env: [{ name: Cluster__Data__AllowUploads, value: "true" }, { name: Cluster__Sql__Queries, value: "4" }]
  podLabels: { azure.workload.identity/use: "true" }
  podAnnotations: { team: platform }
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: rack, labelSelector: {} }] } }
  zones: require
  podSecurityContext: { fsGroup: 2000 }
  securityContext: { readOnlyRootFilesystem: false }
  resources: null
  extraVolumes: [{ name: roots, configMap: { name: roots } }]
  extraVolumeMounts: [{ name: roots, mountPath: /roots }]
enabled: true
backups: { url: "s3://backups/cluster" }
cli: { image: cluster-cli:1, nodeSelector: { disk: ssd } }
redis: { bundled: true, resources: { limits: { memory: 1Gi } } }
postgres: { bundled: true }
store: { bundled: true }
tls: { certManager: false }
dashboard:
  image: cluster-dashboard:1
  replicas: 2
  sharedToken: false
  users: { ada: [operator, developer], monitor: [viewer] }
  tolerations: [{ key: dedicated, operator: Exists }]
  oidc:
    authority: https://login.example.com/realms/company
    clientId: cluster-dashboard
    roleClaim: groups
    roles: { viewer: [staff], operator: [platform-team, "on-call: #1"] }
  env: [{ name: Cluster__Dashboard__MaxUploadBytes, value: "1000000" }]
ingress: { host: cluster.example.com, tlsSecret: public-tls, className: traefik, annotations: { team: platform } }
