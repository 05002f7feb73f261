{{- with .Values.cli }}
{{- if .image -}}
# An idle pod for "kubectl exec". A restore stops every silo, so it cannot run in a silo's pod.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cli
  labels: {{ include "cluster.labels" $ }}
spec:
  selector: { matchLabels: { app.kubernetes.io/name: cluster-cli } }
  template:
    metadata:
      {{- include "cluster.podMetadata" (list $ . (dict "app.kubernetes.io/name" "cluster-cli" "cluster-client" "true") dict) | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 1
      {{- include "cluster.pod" (list $.Values . 1654) | nindent 6 }}
      containers:
        - name: cli
          image: {{ quote .image }}
          command: [sleep, infinity]
          envFrom:
            - configMapRef: { name: cluster }
          env:
            {{- include "cluster.redis" $ | nindent 12 }}
          resources: {{ .resources | default dict | toJson }}
          {{- include "cluster.securityContext" (list . true) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: temporary, mountPath: /tmp }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: data, emptyDir: {} }
        - { name: temporary, emptyDir: {} }
        - { name: tls, secret: { secretName: {{ quote .tlsSecret }}, defaultMode: 0440 } }
{{- end }}
{{- end }}
