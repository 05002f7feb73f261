{{- if .Values.tls.certManager -}}
# A private issuer, and the silo and dashboard certificates that it signs. Programs reload renewed certificates without a restart.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: self }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: cluster-issuer }
spec:
  isCA: true
  commonName: Cluster issuer
  secretName: cluster-issuer
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: self }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: cluster }
spec: { ca: { secretName: cluster-issuer } }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: silo }
spec:
  secretName: silo-tls
  dnsNames: [silo]
  usages: [digital signature, server auth, client auth]
  duration: 2160h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: cluster }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: dashboard }
spec:
  secretName: dashboard-tls
  dnsNames: [dashboard]
  usages: [digital signature, client auth]
  duration: 2160h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: cluster }
{{- end }}
