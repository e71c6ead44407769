replicas: 1
stateStore: dir:///data/state
keys: {existingSecret: godwit-keys}
tls: {enabled: false}
caBundle: {existingConfigMap: internal-ca}
persistence: {enabled: true}
preStopSleepSeconds: 0
podDisruptionBudget: {enabled: false}
networkPolicy: {enabled: false}
serviceMonitor: {enabled: true, tokenSecret: godwit-monitor}
test: {enabled: false}
