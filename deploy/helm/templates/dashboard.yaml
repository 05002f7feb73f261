{{- define "cluster.dashboard.env" -}}
{{- $dashboard := .Values.dashboard }}
{{- $single := eq (int $dashboard.replicas) 1 }}
{{- $monitored := or .Values.monitoring.enabled (and (eq .Values.autoscaling.mode "keda") (not $dashboard.sharedToken)) }}
{{- include "cluster.redis" . | nindent 0 }}
{{- if $dashboard.sharedToken }}
- { name: Cluster__Dashboard__Token, valueFrom: { secretKeyRef: { name: dashboard, key: token } } }
{{- end }}
# Without this key, a sign-in is valid only in the pod that issued it.
- name: Cluster__Dashboard__SessionKey
  valueFrom: { secretKeyRef: { name: dashboard, key: session-key, optional: {{ $single }} } }
{{- if not (hasKey $dashboard.users "monitor") }}
- name: Cluster__Dashboard__Users__monitor__Token
  valueFrom: { secretKeyRef: { name: dashboard, key: monitor-token, optional: {{ not $monitored }} } }
{{- end }}
{{- range $user, $roles := $dashboard.users }}
- name: Cluster__Dashboard__Users__{{ $user }}__Token
  valueFrom: { secretKeyRef: { name: dashboard, key: {{ $user }}-token } }
- { name: Cluster__Dashboard__Users__{{ $user }}__Roles, value: {{ join "," $roles | quote }} }
{{- end }}
{{- with $dashboard.oidc }}
- name: Cluster__Dashboard__Oidc__ClientSecret
  valueFrom: { secretKeyRef: { name: dashboard, key: client-secret, optional: true } }
{{- range $key, $value := omit . "roles" }}
- { name: Cluster__Dashboard__Oidc__{{ title $key }}, value: {{ quote $value }} }
{{- end }}
{{- range $role, $groups := .roles }}
- { name: Cluster__Dashboard__Oidc__Roles__{{ $role }}, value: {{ join "," $groups | quote }} }
{{- end }}
{{- end }}
{{- if .Values.ingress.host }}
- { name: ASPNETCORE_FORWARDEDHEADERS_ENABLED, value: "true" }
{{- end }}
{{- end }}

{{- $dashboard := .Values.dashboard -}}
{{- if not (or $dashboard.sharedToken $dashboard.users $dashboard.oidc) }}
  {{- fail "Nobody could sign in. Set dashboard.users or dashboard.oidc, or leave dashboard.sharedToken on." }}
{{- end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dashboard
  labels: {{ include "cluster.labels" . }}
spec:
  replicas: {{ $dashboard.replicas }}
  selector: { matchLabels: { app.kubernetes.io/name: dashboard } }
  template:
    metadata:
      {{- include "cluster.podMetadata" (list . $dashboard (dict "app.kubernetes.io/name" "dashboard" "cluster-client" "true") dict) | nindent 6 }}
    spec:
      {{- include "cluster.pod" (list .Values $dashboard 1654) | nindent 6 }}
      containers:
        - name: dashboard
          image: {{ required "Set dashboard.image to the image that you pushed." $dashboard.image | quote }}
          envFrom:
            - configMapRef: { name: cluster }
          env:
            {{- include "cluster.env" (list (include "cluster.dashboard.env" . | trim) $dashboard.env) | nindent 12 }}
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /health, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          livenessProbe: { httpGet: { path: /alive, port: http }, periodSeconds: 10, timeoutSeconds: 5 }
          resources:
            {{- toYaml ($dashboard.resources | default dict) | nindent 12 }}
          {{- include "cluster.securityContext" (list $dashboard true) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: temporary, mountPath: /tmp }
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- range $dashboard.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- range $dashboard.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
        - { name: data, emptyDir: {} }
        - { name: temporary, emptyDir: {} }
        - { name: tls, secret: { secretName: dashboard-tls, defaultMode: 0440 } }
---
apiVersion: v1
kind: Service
metadata:
  name: dashboard
  labels: {{ include "cluster.labels" . }}
spec:
  selector: { app.kubernetes.io/name: dashboard }
  sessionAffinity: ClientIP # an open page keeps its state in one pod
  ports: [{ name: http, port: 80, targetPort: http }]
