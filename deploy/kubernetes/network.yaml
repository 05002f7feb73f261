# Only silos reach the ports for silos, and only silos and pods with the label cluster-client reach gateways and links. Probes come from the node and are let through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: silo
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: silo } }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: silo } } }]
      ports: [{ port: 11111 }, { port: 30000 }, { port: 30001 }]
    - from: [{ namespaceSelector: {}, podSelector: { matchLabels: { cluster-client: "true" } } }]
      ports: [{ port: 30000 }, { port: 30001 }]
    # Prometheus reads /metrics.
    - from: [{ namespaceSelector: {}, podSelector: { matchLabels: { cluster-monitor: "true" } } }]
      ports: [{ port: 8080 }]
