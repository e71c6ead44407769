# Names of the pods, by which nodes reach each other. They must be there before a
# node is ready, because it is ready only when it has joined.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "godwit.headless" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "godwit.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "godwit.nodes" . | nindent 4 }}
  ports:
    - {name: api, port: 7480, targetPort: api, protocol: TCP}
    - {name: remote, port: 7481, targetPort: remote, protocol: TCP}
    - {name: gossip-tcp, port: 7482, targetPort: gossip-tcp, protocol: TCP}
    - {name: gossip-udp, port: 7482, targetPort: gossip-udp, protocol: UDP}
---
# What clients call: any ready node.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "godwit.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "godwit.labels" . | nindent 4 }}
    app.kubernetes.io/component: api
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- mergeOverwrite (include "godwit.serviceSpec" . | fromYaml) (.Values.service.extraSpec | default dict) | toYaml | nindent 2 }}

{{- define "godwit.serviceSpec" }}
type: {{ .Values.service.type }}
selector: {{- include "godwit.nodes" . | nindent 2 }}
ports:
  - name: api
    port: {{ .Values.service.port }}
    targetPort: api
    protocol: TCP
    appProtocol: {{ include "godwit.scheme" . }}
{{- end }}
