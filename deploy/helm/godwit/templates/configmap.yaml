{{- include "godwit.check" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "godwit.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "godwit.labels" . | nindent 4 }}
data:
  godwit.yaml: |
    {{- include "godwit.config" . | nindent 4 }}
  {{- with .Values.knownHosts }}
  known_hosts: {{ toJson . }}
  {{- end }}
