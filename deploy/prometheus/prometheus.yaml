# Scrapes the three machines of docs/operations/deployment.md. Run Prometheus on the first one: the dashboard listens on its loopback
# address.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: cluster-silos
    static_configs:
      - targets: ["10.0.0.11:8080", "10.0.0.12:8080", "10.0.0.13:8080"]
  - job_name: cluster-dashboard
    authorization:
      credentials_file: dashboard-token # beside this file, with the token of a viewer
    static_configs:
      - targets: ["127.0.0.1:8081"]
