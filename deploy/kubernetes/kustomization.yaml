# kubectl apply -k deploy/kubernetes, after the steps in docs/operations/kubernetes.md. To change something, write a kustomization of your
# own that has this folder as its resource.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: cluster
labels:
  - pairs: { app.kubernetes.io/part-of: cluster }
resources: [silo.yaml, dashboard.yaml, network.yaml]
# cert-manager issues the certificates; leave it out to create the secrets silo-tls and dashboard-tls yourself.
# autoscaler scales on CPU usage. Replace it with keda to scale on the cluster's own recommendation.
# one-at-a-time keeps Kubernetes from stopping a silo while another is down. It needs Kubernetes 1.30 and cluster-wide rights.
# Add monitoring if you run the Prometheus operator.
components: [cert-manager, autoscaler, one-at-a-time]
configMapGenerator: [{ name: cluster, envs: [settings.properties] }]
images:
  - { name: cluster-silo, newName: registry.example/cluster-silo, newTag: latest }
  - { name: cluster-dashboard, newName: registry.example/cluster-dashboard, newTag: latest }
