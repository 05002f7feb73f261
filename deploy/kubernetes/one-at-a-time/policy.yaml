# Under podManagementPolicy Parallel, an update stops the last silo without checking the others, and ignores disruption budgets. This policy
# denies that deletion until all silos are ready. The controller retries automatically.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-silos-one-at-a-time
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }
    objectSelector:
      matchLabels: { app.kubernetes.io/name: silo }
  matchConditions:
    - name: of-a-cluster
      expression: params.metadata.?labels['app.kubernetes.io/part-of'].orValue('') == 'cluster'
    - name: by-the-controller
      expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
  validations:
    - expression: >-
        !oldObject.status.?conditions.orValue([]).exists(condition, condition.type == 'Ready' && condition.status == 'True')
        || params.status.?readyReplicas.orValue(0) >= params.spec.replicas
      message: This silo is not stopped while another silo is down.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-silos-one-at-a-time
spec:
  policyName: cluster-silos-one-at-a-time
  paramRef: { name: silo, parameterNotFoundAction: Allow } # the StatefulSet in the pod's namespace
  validationActions: [Deny]
