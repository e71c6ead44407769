{{- if and .Values.tls.enabled .Values.tls.certManager.enabled }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "godwit.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "godwit.labels" . | nindent 4 }}
spec:
  secretName: {{ include "godwit.tlsSecret" . | quote }}
  duration: {{ .Values.tls.certManager.duration }}
  renewBefore: {{ .Values.tls.certManager.renewBefore }}
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  # Nodes call each other: each is a server and a client.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - {{ printf "*.%s" (include "godwit.domain" .) | quote }}
    - {{ include "godwit.fullname" . }}
    - {{ include "godwit.fullname" . }}.{{ .Release.Namespace }}
    - {{ include "godwit.fullname" . }}.{{ .Release.Namespace }}.svc
    - {{ include "godwit.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
    {{- with .Values.tls.certManager.extraDnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  issuerRef: {{- toYaml .Values.tls.certManager.issuerRef | nindent 4 }}
{{- end }}
