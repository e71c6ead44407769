# Mirrors a folder to a volume every night, without a service. The data folder is on the same volume, so
# the next pod resumes after an eviction, and --delete knows which files earlier runs copied.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: mirror
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 100Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: mirror
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 6
      # An eviction does not count as a failure, and the next pod starts only after the previous one has stopped.
      podFailurePolicy:
        rules:
          - action: Ignore
            onPodConditions: [{type: DisruptionTarget, status: "True"}]
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false # their GODWIT_ variables would be read as flags
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch # otherwise each pod makes all files writable for the group
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: godwit
              image: registry.example.com/godwit:TAG
              args: [sync, "https://example.com/exports/", /volume/exports/, --delete]
              env:
                - {name: GODWIT_DATA_DIR, value: /volume/godwit}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: volume, mountPath: /volume}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - {name: volume, persistentVolumeClaim: {claimName: mirror}}
            - {name: tmp, emptyDir: {sizeLimit: 2Gi}}
