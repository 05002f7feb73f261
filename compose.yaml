# A cluster of three silos on one machine, with encrypted connections:
#   for name in REDIS_PASSWORD POSTGRES_PASSWORD OBJECTS_KEY DASHBOARD_TOKEN; do echo "$name=$(openssl rand -hex 16)"; done > .env
#   docker compose up --build
# docs/operations/deployment.md describes this setup and multi-machine clusters.

x-cluster: &cluster
  Orleans__ClusterId: ${CLUSTER_ID:-production}
  Orleans__ServiceId: cluster
  Orleans__Clustering__ProviderType: Redis
  Orleans__Clustering__ServiceKey: redis
  ConnectionStrings__redis: redis:6379,password=${REDIS_PASSWORD:?write it to .env}

x-silo-environment: &silo-environment
  <<: *cluster
  Orleans__Reminders__ProviderType: Redis
  Orleans__Reminders__ServiceKey: redis
  Orleans__GrainStorage__Default__ProviderType: PostgresDatabase
  Orleans__GrainStorage__Default__ServiceKey: grains
  ConnectionStrings__grains: Host=postgres;Username=cluster;Password=${POSTGRES_PASSWORD:?write it to .env};Database=cluster
  Cluster__Tls__CertificateFile: /tls/silo/silo.pem
  Cluster__Tls__TrustedIssuers: /tls/silo/issuer.pem
  Cluster__Stores__main__Url: s3://cluster
  Cluster__Stores__main__Endpoint: http://objects:8333
  Cluster__Stores__main__AccessKey: cluster
  Cluster__Stores__main__SecretKey: ${OBJECTS_KEY:?write it to .env}
  # Restrict local paths to the "files" volume.
  Cluster__Files__Folders__0: /files
  Cluster__Files__WritableFolders__0: /files/out

x-silo: &silo
  image: cluster-silo
  build: { context: ., target: silo, args: [SDK_IMAGE, RUNTIME_IMAGE] }
  environment: *silo-environment
  read_only: true
  mem_limit: 2g
  restart: unless-stopped
  stop_grace_period: 40s # a silo hands its grains over first
  depends_on:
    certificates: { condition: service_completed_successfully }
    redis: { condition: service_healthy }
    postgres: { condition: service_healthy }
    objects: { condition: service_healthy }

services:
  # One service per silo. Keep each host name with its volume: it is the silo's name, under which its registers are stored.
  silo-1: { <<: *silo, hostname: silo-1, volumes: ["silo-1:/data", "files:/files", "silo-tls:/tls/silo:ro", /tmp] }
  silo-2: { <<: *silo, hostname: silo-2, volumes: ["silo-2:/data", "files:/files", "silo-tls:/tls/silo:ro", /tmp] }
  silo-3: { <<: *silo, hostname: silo-3, volumes: ["silo-3:/data", "files:/files", "silo-tls:/tls/silo:ro", /tmp] }

  dashboard:
    image: cluster-dashboard
    build: { context: ., target: dashboard, args: [SDK_IMAGE, RUNTIME_IMAGE] }
    environment:
      <<: *cluster
      Cluster__Tls__CertificateFile: /tls/dashboard/dashboard.pem
      Cluster__Tls__TrustedIssuers: /tls/dashboard/issuer.pem
      Cluster__Dashboard__Token: ${DASHBOARD_TOKEN:?write it to .env}
    ports: ["127.0.0.1:${DASHBOARD_PORT:-8080}:8080"]
    read_only: true
    mem_limit: 512m
    restart: unless-stopped
    volumes: ["dashboard:/data", "dashboard-tls:/tls/dashboard:ro", /tmp]
    depends_on:
      certificates: { condition: service_completed_successfully }
      redis: { condition: service_healthy }

  # Renews the certificates on every run ("docker compose run --rm certificates"). Running programs reload them. The issuer's key stays in a
  # separate volume.
  certificates:
    image: cluster-command
    build: { context: ., target: command, args: [SDK_IMAGE, RUNTIME_IMAGE] }
    entrypoint: [bash, -ec]
    command:
      - |
        dotnet /app/Cluster.Cli.dll certificates /data --name silo --name dashboard
        cp /data/issuer.pem /data/silo.pem /tls/silo
        cp /data/issuer.pem /data/dashboard.pem /tls/dashboard
    read_only: true
    network_mode: none
    volumes: ["issuer:/data", "silo-tls:/tls/silo", "dashboard-tls:/tls/dashboard", /tmp]

  redis:
    image: ${REDIS_IMAGE:-redis:7}
    command: [redis-server, --requirepass, "${REDIS_PASSWORD}", --appendonly, "yes", --maxmemory-policy, noeviction]
    environment: { REDISCLI_AUTH: "${REDIS_PASSWORD}" }
    healthcheck: { test: [CMD, redis-cli, -e, ping], interval: 2s }
    restart: unless-stopped
    volumes: ["redis:/data"]

  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17}
    command: [postgres, -c, max_prepared_transactions=300, -c, max_connections=300]
    environment: { POSTGRES_USER: cluster, POSTGRES_DB: cluster, POSTGRES_PASSWORD: "${POSTGRES_PASSWORD}" }
    # Check over TCP, because a temporary server answers on the Unix socket while the image creates the database.
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1, -U, cluster], interval: 2s }
    restart: unless-stopped
    volumes: ["postgres:/var/lib/postgresql/data"]

  # The S3 server behind store://main.
  objects:
    image: ${OBJECTS_IMAGE:-chrislusf/seaweedfs:4.18}
    entrypoint: [sh, /start-objects]
    environment: { AWS_ACCESS_KEY_ID: cluster, AWS_SECRET_ACCESS_KEY: "${OBJECTS_KEY}" }
    healthcheck: { test: [CMD, test, -e, /tmp/ready], interval: 2s, retries: 60 }
    restart: unless-stopped
    volumes: ["objects:/data", "./deploy/start-objects:/start-objects:ro,z"]

volumes: { silo-1: , silo-2: , silo-3: , files: , dashboard: , issuer: , silo-tls: , dashboard-tls: , redis: , postgres: , objects: }
