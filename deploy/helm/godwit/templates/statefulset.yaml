{{- $privateCA := or (.Values.caBundle).existingConfigMap (.Values.caBundle).existingSecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "godwit.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "godwit.labels" . | nindent 4 }}
  {{- with .Values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "godwit.headless" . }}
  # Nodes may start in any order.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: {{- include "godwit.nodes" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "godwit.nodes" . | nindent 8 }}
        {{- $labels := mergeOverwrite (include "godwit.commonLabels" . | fromYaml) (.Values.podLabels | default dict) }}
        {{- with omit $labels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "godwit.config" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "godwit.serviceAccount" . | quote }}
      automountServiceAccountToken: false
      # A Service named godwit would become GODWIT_… variables, which are flags.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext: {{- .Values.podSecurityContext | default dict | toYaml | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        {{- range $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - maxSkew: 1
          topologyKey: {{ $key }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "godwit.nodes" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- with .Values.extraInitContainers }}
      initContainers:
        {{- range . }}
        - {{- toYaml . | nindent 10 }}
          {{- if not (hasKey . "securityContext") }}
          securityContext: {{- $.Values.securityContext | default dict | toYaml | nindent 12 }}
          {{- end }}
        {{- end }}
      {{- end }}
      containers:
        - name: godwit
          image: {{ include "godwit.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - serve
            - --config=/etc/godwit/config/godwit.yaml
            - --name=$(POD_NAME)
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Variables and not flags: commands of kubectl exec, such as doctor, need them too.
            - name: GODWIT_ADVERTISE
              value: $(POD_NAME).{{ include "godwit.domain" . }}
            # Below the volume, which belongs to a group: what the node makes is its own.
            - name: GODWIT_DATA_DIR
              value: /data/node
            # Commands of kubectl exec call this node. The programs of tasks do not get these variables.
            - name: GODWIT_SERVER
              value: {{ include "godwit.scheme" . }}://$(GODWIT_ADVERTISE):7480
            - name: GODWIT_API_TOKEN_FILE
              value: /etc/godwit/keys/{{ .Values.keys.token }}
            {{- if .Values.tls.enabled }}
            - name: GODWIT_TLS_CA
              value: /etc/godwit/tls/{{ .Values.tls.ca }}
            - name: GODWIT_TLS_CERT
              value: /etc/godwit/tls/{{ .Values.tls.cert }}
            - name: GODWIT_TLS_KEY
              value: /etc/godwit/tls/{{ .Values.tls.key }}
            {{- end }}
            {{- if $privateCA }}
            # SSL_CERT_FILE and AWS_CA_BUNDLE would replace the public CAs.
            - name: SSL_CERT_DIR
              value: /etc/ssl/certs:/etc/godwit/ca
            {{- end }}
            {{- with (.Values.postgres).existingSecret }}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ . | quote }}
                  key: {{ $.Values.postgres.passwordKey | default "password" | quote }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if or .Values.s3.existingSecret .Values.extraEnvFrom }}
          envFrom:
            {{- with .Values.s3.existingSecret }}
            - secretRef:
                name: {{ . | quote }}
            {{- end }}
            {{- with .Values.extraEnvFrom }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          ports:
            - {name: api, containerPort: 7480, protocol: TCP}
            - {name: remote, containerPort: 7481, protocol: TCP}
            - {name: gossip-tcp, containerPort: 7482, protocol: TCP}
            - {name: gossip-udp, containerPort: 7482, protocol: UDP}
          # Probes show neither token nor certificate: these two paths ask for none.
          startupProbe:
            httpGet: {path: /livez, port: api, scheme: {{ include "godwit.scheme" . | upper }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /livez, port: api, scheme: {{ include "godwit.scheme" . | upper }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: {{ include "godwit.scheme" . | upper }}}
            periodSeconds: 3
            timeoutSeconds: 2
            failureThreshold: 2
          {{- with .Values.preStopSleepSeconds }}
          # SIGTERM does the drain. `godwit node drain` would last over the restart.
          lifecycle:
            preStop:
              sleep:
                seconds: {{ . }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- .Values.securityContext | default dict | toYaml | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/godwit/config, readOnly: true}
            - {name: keys, mountPath: /etc/godwit/keys, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/godwit/tls, readOnly: true}
            {{- end }}
            {{- if and .Values.serviceAccountTokens.enabled .Values.serviceAccountTokens.fromAPIServer }}
            - {name: kubernetes, mountPath: /etc/godwit/kubernetes, readOnly: true}
            {{- end }}
            {{- if $privateCA }}
            - {name: ca, mountPath: /etc/godwit/ca, readOnly: true}
            {{- end }}
            - {name: data, mountPath: /data}
            {{- if include "godwit.needsTmp" . }}
            - {name: godwit-tmp, mountPath: /tmp}
            {{- end }}
            {{- if .Values.files.existingClaim }}
            - {name: files, mountPath: {{ .Values.files.mountPath | quote }}}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "godwit.fullname" . | quote }}
        - name: keys
          secret:
            secretName: {{ .Values.keys.existingSecret | quote }}
            defaultMode: 0440
            items:
              - {key: {{ .Values.keys.secretsKey }}, path: {{ .Values.keys.secretsKey }}}
              - {key: {{ .Values.keys.gossipKey }}, path: {{ .Values.keys.gossipKey }}}
              - {key: {{ .Values.keys.token }}, path: {{ .Values.keys.token }}}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ include "godwit.tlsSecret" . | quote }}
            defaultMode: 0440
        {{- end }}
        {{- if .Values.files.existingClaim }}
        - name: files
          persistentVolumeClaim:
            claimName: {{ .Values.files.existingClaim | quote }}
        {{- end }}
        {{- if and .Values.serviceAccountTokens.enabled .Values.serviceAccountTokens.fromAPIServer }}
        - name: kubernetes
          projected:
            defaultMode: 0440
            sources:
              - serviceAccountToken: {path: token}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
        {{- end }}
        {{- if $privateCA }}
        # Only this key: a Secret of cert-manager has a private key too.
        - name: ca
          {{- if .Values.caBundle.existingConfigMap }}
          configMap:
            name: {{ $privateCA | quote }}
          {{- else }}
          secret:
            secretName: {{ $privateCA | quote }}
          {{- end }}
            items: [{key: {{ .Values.caBundle.key | default "ca.crt" | quote }}, path: ca.crt}]
        {{- end }}
        {{- if include "godwit.needsTmp" . }}
        # For listings of large folders, imports and the commands of tasks. extraVolumes may have a volume named tmp.
        - name: godwit-tmp
          emptyDir:
            sizeLimit: 2Gi
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir:
            sizeLimit: {{ .Values.persistence.emptyDirSizeLimit }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels: {{- include "godwit.nodes" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
