replicas: 5
image: {repository: registry.example/godwit, tag: "1.2.3", pullSecrets: [{name: registry}]}
stateStore: s3://state/godwit?endpoint=https://s3.example&region=eu-central-1
s3: {existingSecret: godwit-s3}
keys: {existingSecret: godwit-keys}
tls:
  clientCerts: optional
  certManager:
    enabled: true
    issuerRef: {name: internal, kind: ClusterIssuer}
    extraDnsNames: [godwit.example.com]
config:
  slots: 64
  memory-budget: 512M
  egress-allow: [10.0.0.0/8]
  channels:
    ops: {webhook: https://ops.example.com/godwit}
  audit-log: "-"
  issuers:
    sso: {url: https://login.example.com, audience: [godwit, godwit-web]}
knownHosts: |
  sftp.example ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA
caBundle: {existingSecret: internal-ca, key: bundle.pem}
serviceAccountTokens: {enabled: true}
files: {existingClaim: shared-files}
persistence: {enabled: true, size: 2Gi, storageClassName: fast}
service: {type: LoadBalancer, annotations: {example.com/internal: "true"}, extraSpec: {loadBalancerSourceRanges: [10.0.0.0/8]}}
serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/godwit"}}
resources: {requests: {cpu: "1", memory: 1Gi}, limits: {memory: 1Gi}}
networkPolicy:
  apiFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: apps}}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  egress:
    enabled: true
    rules:
      - to: [{ipBlock: {cidr: 0.0.0.0/0}}]
        ports: [{port: 443, protocol: TCP}]
serviceMonitor: {enabled: true, labels: {release: prometheus}, clientSecret: godwit-client, tokenSecret: godwit-monitor}
prometheusRule: {enabled: true, labels: {release: prometheus}}
commonLabels: {team: data, release: godwit, app.kubernetes.io/name: other}
annotations: {argocd.argoproj.io/sync-wave: "1"}
podAnnotations: {example.com/owner: platform}
podLabels: {team: platform}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: transfers, operator: Exists, effect: NoSchedule}]
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: {matchLabels: {app.kubernetes.io/name: godwit}}
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app.kubernetes.io/name: godwit}}}
priorityClassName: transfers
extraEnv: [{name: HTTPS_PROXY, value: "http://proxy.example:3128"}]
extraEnvFrom: [{secretRef: {name: azure}}]
extraVolumes: [{name: tools, emptyDir: {}}]
extraVolumeMounts: [{name: tools, mountPath: /tools, readOnly: true}]
extraInitContainers:
  - name: tools
    image: registry.example/scanner:1
    command: [cp, /scan, /tools/]
    volumeMounts: [{name: tools, mountPath: /tools}]
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: "{{ .Release.Name }}-object", namespace: "{{ .Release.Namespace }}"}
  - |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .Release.Name }}-string
      namespace: {{ .Release.Namespace }}
