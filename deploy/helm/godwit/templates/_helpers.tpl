{{- define "godwit.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if contains $name .Release.Name -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "godwit.headless" -}}
{{ include "godwit.fullname" . }}-nodes
{{- end -}}

{{- define "godwit.domain" -}}
{{ include "godwit.headless" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "godwit.selector" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "godwit.nodes" -}}
{{ include "godwit.selector" . }}
app.kubernetes.io/component: node
{{- end -}}

{{/* Selectors are immutable, so commonLabels cannot replace the labels that the chart sets. */}}
{{- define "godwit.commonLabels" -}}
{{- omit (.Values.commonLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component"
  "app.kubernetes.io/version" "app.kubernetes.io/managed-by" "helm.sh/chart" | toYaml -}}
{{- end -}}

{{- define "godwit.labels" -}}
{{ include "godwit.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- with include "godwit.commonLabels" . | fromYaml }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "godwit.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "godwit.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "godwit.image" -}}
{{- $repository := .Values.image.repository -}}
{{- /* A parent chart may use global.image for something else, such as a string. */ -}}
{{- $global := (.Values.global).image -}}
{{- if and (kindIs "map" $global) $global.registry -}}
{{- $path := regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "" -}}
{{- $prefix := printf "%s/" (trimSuffix "/" $global.registry) -}}
{{- $repository = ternary $repository (print $prefix $path) (hasPrefix $prefix $repository) -}}
{{- end -}}
{{- if .Values.image.digest -}}
{{ $repository }}@{{ .Values.image.digest }}
{{- else -}}
{{ $repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- end -}}
{{- end -}}

{{- define "godwit.tlsSecret" -}}
{{- if .Values.tls.certManager.enabled -}}
{{- default (printf "%s-tls" (include "godwit.fullname" .)) .Values.tls.existingSecret -}}
{{- else -}}
{{- .Values.tls.existingSecret -}}
{{- end -}}
{{- end -}}

{{- define "godwit.scheme" -}}
{{- if .Values.tls.enabled }}https{{ else }}http{{ end -}}
{{- end -}}

{{/* Prints "true" if the root file system is read-only and no volume of the user is mounted on /tmp. */}}
{{- define "godwit.needsTmp" -}}
{{- $mounted := and .Values.files.existingClaim (eq (clean .Values.files.mountPath) "/tmp") -}}
{{- range .Values.extraVolumeMounts -}}
{{- $mounted = or $mounted (eq (clean .mountPath) "/tmp") -}}
{{- end -}}
{{- if and (.Values.securityContext).readOnlyRootFilesystem (not $mounted) }}true{{ end -}}
{{- end -}}

{{/* The configuration file: what the chart knows, and what it was told besides. */}}
{{- define "godwit.config" -}}
{{- $own := dict
  "state-store" .Values.stateStore
  "api-addr" ":7480"
  "remote-addr" ":7481"
  "gossip-addr" ":7482"
  "secrets-key-file" (printf "/etc/godwit/keys/%s" .Values.keys.secretsKey)
  "gossip-key-file" (printf "/etc/godwit/keys/%s" .Values.keys.gossipKey)
  "api-token-file" (printf "/etc/godwit/keys/%s" .Values.keys.token) -}}
{{- if .Values.tls.enabled -}}
{{- $_ := set $own "tls-cert" (printf "/etc/godwit/tls/%s" .Values.tls.cert) -}}
{{- $_ := set $own "tls-key" (printf "/etc/godwit/tls/%s" .Values.tls.key) -}}
{{- $_ := set $own "tls-ca" (printf "/etc/godwit/tls/%s" .Values.tls.ca) -}}
{{- $_ := set $own "client-certs" (.Values.tls.clientCerts | default "required") -}}
{{- else -}}
{{- $_ := set $own "insecure" true -}}
{{- end -}}
{{- if .Values.files.existingClaim -}}
{{- $_ := set $own "file-root" (list .Values.files.mountPath) -}}
{{- end -}}
{{- if .Values.knownHosts -}}
{{- $_ := set $own "known-hosts" "/etc/godwit/config/known_hosts" -}}
{{- end -}}
{{- /* One name for all of them: scaling changes no configuration. */ -}}
{{- $_ := set $own "join" (list (printf "%s:7482" (include "godwit.domain" .))) -}}
{{- range $key := concat (keys $own) (list "name" "advertise" "data-dir" "insecure" "tls-cert" "tls-key" "tls-ca" "client-certs" "file-root") -}}
{{- if hasKey $.Values.config $key }}{{ fail (printf "config.%s: the chart sets it; look for a value of its own" $key) }}{{ end -}}
{{- end -}}
{{- with .Values.serviceAccountTokens -}}
{{- $issuer := dict "url" .issuer "audience" .audience -}}
{{- if .fromAPIServer -}}
{{- $_ := set $issuer "ca-file" "/etc/godwit/kubernetes/ca.crt" -}}
{{- $_ := set $issuer "token-file" "/etc/godwit/kubernetes/token" -}}
{{- end -}}
{{- if .enabled }}{{ $_ := set $own "issuers" (dict "k8s" $issuer) }}{{ end -}}
{{- end -}}
{{- toYaml (merge $own .Values.config) -}}
{{- end -}}

{{/* What no schema can say. */}}
{{- define "godwit.check" -}}
{{- include "godwit.checkMemory" . -}}
{{- if not (and (hasKey .Values "enabled") (hasKey .Values "minReadySeconds")) -}}
{{- fail "enabled and minReadySeconds must have values: upgrade with --reset-then-reuse-values, because --reuse-values omits the chart's defaults" -}}
{{- end -}}
{{- if not .Values.enabled -}}
{{- fail "enabled: false needs \"condition: godwit.enabled\" in the dependencies of the parent chart" -}}
{{- end -}}
{{- if not .Values.stateStore -}}
{{- fail "stateStore: say where the state is, s3://bucket/prefix?endpoint=https://… or postgres://user@host/database" -}}
{{- end -}}
{{- if regexMatch "^postgres(ql)?://(.*:.*@|.*password=)" .Values.stateStore -}}
{{- fail "stateStore: the URL is stored in a ConfigMap; put the password into postgres.existingSecret" -}}
{{- end -}}
{{- if and (hasPrefix "dir://" .Values.stateStore) (gt (int .Values.replicas) 1) -}}
{{- fail "stateStore: a folder is for one node; several need s3:// or postgres://" -}}
{{- end -}}
{{- if and (hasPrefix "dir://" .Values.stateStore) (not (hasPrefix "dir:///data/" .Values.stateStore)) -}}
{{- fail "stateStore: the root file system is read-only; a folder must lie below /data" -}}
{{- end -}}
{{- if and (hasPrefix "dir://" .Values.stateStore) (not .Values.persistence.enabled) -}}
{{- fail "persistence.enabled: a folder as state store needs a volume that outlives the pod" -}}
{{- end -}}
{{- if not .Values.keys.existingSecret -}}
{{- fail "keys.existingSecret: name the Secret with secrets key, gossip key and token; see the chart's README" -}}
{{- end -}}
{{- $monitorToken := .Values.serviceMonitor.tokenSecret -}}
{{- $isRootToken := and (eq (toString $monitorToken) .Values.keys.existingSecret) (eq .Values.keys.token "token") -}}
{{- if and .Values.serviceMonitor.enabled (or (not $monitorToken) $isRootToken) -}}
{{- fail "serviceMonitor.tokenSecret: name a separate Secret with a token from 'godwit token create prometheus --role monitor'; see the chart's README" -}}
{{- end -}}
{{- if and (.Values.caBundle).existingConfigMap (.Values.caBundle).existingSecret -}}
{{- fail "caBundle: name either existingConfigMap or existingSecret" -}}
{{- end -}}
{{- if .Values.tls.enabled -}}
{{- if and (not .Values.tls.certManager.enabled) (not .Values.tls.existingSecret) -}}
{{- fail "tls: name an existingSecret or enable certManager (or, for a trial, say tls.enabled=false)" -}}
{{- end -}}
{{- if and .Values.tls.certManager.enabled (not .Values.tls.certManager.issuerRef.name) -}}
{{- fail "tls.certManager.issuerRef.name: name the issuer" -}}
{{- end -}}
{{- $needsClientCert := ne (toString .Values.tls.clientCerts) "optional" -}}
{{- if and .Values.serviceMonitor.enabled $needsClientCert (not .Values.serviceMonitor.clientSecret) -}}
{{- fail "serviceMonitor.clientSecret: name a Secret with a certificate from 'godwit certs client', or set tls.clientCerts=optional; see the chart's README" -}}
{{- end -}}
{{- end -}}
{{- end -}}
