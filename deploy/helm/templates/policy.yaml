{{- if .Values.silo.oneAtATime -}}
# Under podManagementPolicy Parallel, an update or a scale-down stops silos without checking the others, and ignores disruption budgets.
# This policy denies those deletions until all silos are ready. The controller retries automatically.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Namespace }}-silos-one-at-a-time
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
    - name: a-ready-silo
      expression: oldObject.status.?conditions.orValue([]).exists(condition, condition.type == 'Ready' && condition.status == 'True')
    - name: not-a-full-stop
      expression: params.spec.replicas > 0
  variables:
    - { name: ready, expression: "params.status.?readyReplicas.orValue(0)" }
    - { name: index, expression: "int(oldObject.metadata.name.split('-')[1])" }
    - { name: removed, expression: variables.index >= params.spec.replicas }
  validations:
    # The status also counts the pods that a scale-down will remove.
    - expression: "variables.ready >= params.status.replicas && variables.ready >= params.spec.replicas + (variables.removed ? 1 : 0)"
      message: This silo is not stopped while another silo is down.
    - expression: params.status.replicas <= params.spec.replicas || variables.index + 1 >= params.status.replicas
      message: This silo is not stopped before the silos with higher numbers have been removed.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Namespace }}-silos-one-at-a-time
spec:
  policyName: {{ .Release.Namespace }}-silos-one-at-a-time
  paramRef: { name: silo, parameterNotFoundAction: Allow } # the StatefulSet in the pod's namespace
  validationActions: [Deny]
---
# A manifest without "replicas", or a mistyped number, would leave the registers without a majority to spare.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Namespace }}-three-silos
spec:
  paramKind: { apiVersion: apps/v1, kind: StatefulSet }
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets, statefulsets/scale], resourceNames: [silo] }
  matchConditions:
    - name: of-a-cluster
      expression: params.metadata.?labels['app.kubernetes.io/part-of'].orValue('') == 'cluster'
  variables:
    - { name: wanted, expression: "object.spec.?replicas.orValue(0)" }
  validations:
    - expression: variables.wanted == 0 || variables.wanted >= 3 || variables.wanted >= oldObject.spec.?replicas.orValue(0)
      message: A cluster keeps at least three silos. Set replicas to 3 or more, or to 0 for a full stop.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Namespace }}-three-silos
spec:
  policyName: {{ .Release.Namespace }}-three-silos
  paramRef: { name: silo, parameterNotFoundAction: Allow }
  validationActions: [Deny]
{{- end }}
