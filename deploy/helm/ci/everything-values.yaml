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
  env: [{ name: Cluster__Data__AllowUploads, value: "true" }]
redis: { bundled: true }
postgres: { bundled: true }
store: { bundled: true }
tls: { certManager: false }
dashboard:
  image: cluster-dashboard:1
  replicas: 2
  sharedToken: false
  users: { ada: [operator, developer] }
  oidc:
    authority: https://login.example.com/realms/company
    clientId: cluster-dashboard
    roleClaim: groups
    roles: { viewer: [staff], operator: [platform-team, "on-call: #1"] }
  env: [{ name: Cluster__Dashboard__MaxUploadBytes, value: "1000000" }]
ingress: { host: cluster.example.com, tlsSecret: public-tls, className: traefik, annotations: { team: platform } }
