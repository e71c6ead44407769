{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "godwit.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- mergeOverwrite (include "godwit.labels" . | fromYaml) (.Values.serviceMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "godwit.selector" . | nindent 6 }}
      app.kubernetes.io/component: api
  endpoints:
    - port: api
      path: /metrics
      # Keeps the label "namespace" of godwit_namespace_* instead of that of Kubernetes.
      honorLabels: true
      interval: {{ .Values.serviceMonitor.interval }}
      scheme: {{ include "godwit.scheme" . }}
      authorization:
        credentials:
          name: {{ .Values.serviceMonitor.tokenSecret | quote }}
          key: token
      {{- if .Values.tls.enabled }}
      tlsConfig:
        serverName: {{ include "godwit.fullname" . }}.{{ .Release.Namespace }}.svc
        ca:
          secret:
            name: {{ include "godwit.tlsSecret" . | quote }}
            key: {{ .Values.tls.ca }}
        {{- if .Values.serviceMonitor.clientSecret }}
        cert:
          secret:
            name: {{ .Values.serviceMonitor.clientSecret | quote }}
            key: {{ .Values.serviceMonitor.clientCert }}
        keySecret:
          name: {{ .Values.serviceMonitor.clientSecret | quote }}
          key: {{ .Values.serviceMonitor.clientKey }}
        {{- end }}
      {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "godwit.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- mergeOverwrite (include "godwit.labels" . | fromYaml) (.Values.prometheusRule.labels | default dict) | toYaml | nindent 4 }}
spec:
  {{- /* The job is the name of the Service. */}}
  {{- .Files.Get "files/alerts.yaml" | replace "job=\"godwit\"" (printf "job=\"%s\"" (include "godwit.fullname" .)) | nindent 2 }}
{{- end }}
