# kubectl apply -k deploy/kubernetes, after the steps in docs/operations/deployment.md. To change something, write a kustomization of your
# own that has this folder as its resource.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: cluster
labels:
  - pairs: { app.kubernetes.io/part-of: cluster }
resources: [silo.yaml, dashboard.yaml, network.yaml]
# cert-manager issues the certificates; leave it out to create the secrets silo-tls and dashboard-tls yourself.
# autoscaler scales on CPU usage. Replace it with keda to scale on the cluster's own recommendation.
# one-at-a-time keeps an update from stopping a silo while another is down. It needs Kubernetes 1.30 and cluster-wide rights.
components: [cert-manager, autoscaler, one-at-a-time]
configMapGenerator:
  - name: cluster
    literals:
      - Orleans__ClusterId=production
      - Orleans__ServiceId=cluster
      - Orleans__Clustering__ProviderType=Redis
      - Orleans__Clustering__ServiceKey=redis
      - Cluster__Tls__CertificateFile=/tls/tls.crt
      - Cluster__Tls__KeyFile=/tls/tls.key
      - Cluster__Tls__TrustedIssuers=/tls/ca.crt
      - Logging__Console__FormatterName=json
images:
  - { name: cluster-silo, newName: registry.example/cluster-silo, newTag: latest }
  - { name: cluster-dashboard, newName: registry.example/cluster-dashboard, newTag: latest }
