apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [scaling.yaml]
patches:
  # KEDA owns the replica count. Reapplying the manifests must not remove silos.
  - target: { kind: StatefulSet, name: silo }
    patch: '[{ "op": "remove", "path": "/spec/replicas" }]'
