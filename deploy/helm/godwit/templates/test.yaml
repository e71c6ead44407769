{{- if .Values.test.enabled }}
# Asks any node for all members, as a client does.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "godwit.fullname" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "godwit.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  serviceAccountName: {{ include "godwit.serviceAccount" . | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext: {{- .Values.podSecurityContext | default dict | toYaml | nindent 4 }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: members
      image: {{ include "godwit.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        - node
        - ls
        - --server={{ include "godwit.scheme" . }}://{{ include "godwit.fullname" . }}-0.{{ include "godwit.domain" . }}:7480
        - --api-token-file=/etc/godwit/keys/{{ .Values.keys.token }}
        {{- if .Values.tls.enabled }}
        - --tls-ca=/etc/godwit/tls/{{ .Values.tls.ca }}
        - --tls-cert=/etc/godwit/tls/{{ .Values.tls.cert }}
        - --tls-key=/etc/godwit/tls/{{ .Values.tls.key }}
        {{- end }}
      securityContext: {{- .Values.securityContext | default dict | toYaml | nindent 8 }}
      resources:
        requests: {cpu: 10m, memory: 64Mi}
        limits: {memory: 64Mi}
      volumeMounts:
        - {name: keys, mountPath: /etc/godwit/keys, readOnly: true}
        {{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /etc/godwit/tls, readOnly: true}
        {{- end }}
  volumes:
    - name: keys
      secret:
        secretName: {{ .Values.keys.existingSecret | quote }}
        defaultMode: 0440
        items:
          - {key: {{ .Values.keys.token }}, path: {{ .Values.keys.token }}}
    {{- if .Values.tls.enabled }}
    - name: tls
      secret:
        secretName: {{ include "godwit.tlsSecret" . | quote }}
        defaultMode: 0440
    {{- end }}
{{- end }}
