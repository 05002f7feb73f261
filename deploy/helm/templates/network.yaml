# Only silos can reach the silo-to-silo ports. Only silos and pods labeled cluster-client can reach gateways and links. Probes are allowed
# because they come from the node.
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
    - from:
        - { namespaceSelector: {}, podSelector: { matchLabels: { cluster-monitor: "true" } } }
        {{- if .Values.monitoring.enabled }}
        - { namespaceSelector: {}, podSelector: { matchLabels: { app.kubernetes.io/name: prometheus } } }
        {{- end }}
      ports: [{ port: 8080 }]
