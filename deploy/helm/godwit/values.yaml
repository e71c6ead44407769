# Values of godwit's chart; README.md has a table of them. values.schema.json
# refuses what is unknown.

# For a parent chart, whose dependency has "condition: godwit.enabled".
enabled: true

nameOverride: ""
fullnameOverride: ""

global:
  image:
    # A mirror, which replaces the registry of image.repository.
    registry: ""

# Labels of all objects and pods, and annotations of the StatefulSet.
commonLabels: {}
annotations: {}

# Nodes. Each has its own name, the pod's.
replicas: 3

image:
  repository: godwit
  # The chart's appVersion when empty.
  tag: ""
  # sha256:…, which is used instead of the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Where the state is: s3://bucket/prefix?endpoint=https://…&region=…, or
# postgres://user@host/database without the password. A folder,
# dir:///…, is for one node only: nodes on several machines share nothing else.
stateStore: ""

# A Secret with the password of a state store in PostgreSQL.
postgres:
  existingSecret: ""
  passwordKey: password

# A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty where the pods
# get credentials otherwise, such as by the annotations of the service account.
s3:
  existingSecret: ""

# A Secret with what all nodes share. It is required, and never made here: who
# loses the secrets key loses the secrets in the records.
keys:
  existingSecret: ""
  secretsKey: secrets.key
  gossipKey: gossip.key
  token: token

# Certificates for the API and between nodes. Without them everything is in the
# clear, and whoever reaches the pods may join them.
tls:
  enabled: true
  # A Secret with the three files, if cert-manager does not make it. The
  # certificate must be for servers and clients, and name
  # *.<headless service>.<namespace>.svc.<cluster domain>.
  existingSecret: ""
  cert: tls.crt
  key: tls.key
  ca: ca.crt
  # With "optional", clients of the API need only a token. Nodes always need certificates.
  clientCerts: required
  certManager:
    enabled: false
    issuerRef:
      name: ""
      kind: Issuer
      group: cert-manager.io
    duration: 2160h
    renewBefore: 720h
    extraDnsNames: []

# The rest of the configuration: any key of godwit serve's file, see
# docs/configuration.md. Those that the chart sets are refused.
config:
  slots: 32
  memory-budget: 256M

# Host keys of SFTP servers, in the format of ssh: --set-file knownHosts=FILE.
# Nodes see a change without a restart.
knownHosts: ""

# Private CAs, which nodes trust besides the public ones: for the state store, other
# servers and receivers of webhooks. Name a ConfigMap or a Secret, whose key has
# certificates in PEM. Restart the pods after a change.
caBundle:
  existingConfigMap: ""
  existingSecret: ""
  key: ca.crt

# Accepts the tokens of this cluster's service accounts, as the issuer "k8s"; see
# docs/security.md. Further issuers go into config.issuers.
serviceAccountTokens:
  enabled: false
  # The field "issuer" of: kubectl get --raw /.well-known/openid-configuration
  issuer: https://kubernetes.default.svc.cluster.local
  # A string or a list.
  audience: godwit
  # The API server serves the keys, and needs its CA and a token. Set it to false
  # for a public issuer, as with EKS, GKE and AKS.
  fromAPIServer: true

# Where file:// sources and destinations may lie: a claim that all nodes mount
# (ReadWriteMany). Without one there is s3:// only.
files:
  existingClaim: ""
  mountPath: /files

# The folder that belongs to one node. With the state in S3 there is nothing in it
# that has to survive its pod.
persistence:
  enabled: false
  size: 1Gi
  storageClassName: ""
  # A pod that exceeds this is evicted. Waiting API requests alone can take 1 GiB.
  emptyDirSizeLimit: 2Gi

service:
  type: ClusterIP
  port: 7480
  annotations: {}
  # Merged into the spec of the Service, such as ipFamilyPolicy or loadBalancerSourceRanges.
  extraSpec: {}

clusterDomain: cluster.local

serviceAccount:
  create: true
  name: ""
  annotations: {}

# Memory: the budget for parts, and about 100 MiB besides; see docs/sizing.md.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 512Mi

# SIGTERM drains: parts in flight finish, transfers go to other nodes. It takes 25 s
# at most. Before it the pod waits until Services have forgotten it.
terminationGracePeriodSeconds: 60
preStopSleepSeconds: 5

# A rollout waits this long after each pod, until DNS has its new address everywhere.
minReadySeconds: 30

# These defaults meet the Pod Security level "restricted", and also apply to the pod
# of helm test. The value null removes a field, or a whole context. A node reads its
# keys through fsGroup, so remove that only where the platform sets one.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities:
    drop: [ALL]

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

networkPolicy:
  enabled: true
  # Who may call the API, as peers of a NetworkPolicy; the pods of this namespace
  # when empty.
  apiFrom: []
  egress:
    # Open unless enabled: origins, receivers and the store are anywhere.
    enabled: false
    # Rules besides name service and the other nodes.
    rules: []

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # A Secret whose key "token" has a token of the role monitor. Required; you can
  # create the Secret after the installation.
  tokenSecret: ""
  # A Secret with a client certificate from `godwit certs client`. Required with
  # tls, unless tls.clientCerts is optional.
  clientSecret: ""
  clientCert: client.pem
  clientKey: client.key

prometheusRule:
  enabled: false
  labels: {}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
# One node of godwit per machine, and zones alike, when empty.
topologySpreadConstraints: []
priorityClassName: ""
extraEnv: []
extraEnvFrom: []

# Further files, such as the programs of config.commands; README.md has an example.
# A Secret needs defaultMode: 0440, because nodes refuse keys that all may read.
# A mount on /tmp replaces the chart's emptyDir of 2Gi.
extraVolumes: []
extraVolumeMounts: []
# One without a securityContext gets that of the node.
extraInitContainers: []

# Further objects, such as an Ingress. Each is an object or a string, and is rendered as a template.
extraObjects: []

# The pod that `helm test` runs asks any node for its members.
test:
  enabled: true
