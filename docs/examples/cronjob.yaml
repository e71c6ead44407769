# Mirrors a folder to a volume every night, without a service. Each pod starts with an empty data folder,
# and resumes the large files of an evicted pod from the volume.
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
              args: [sync, "https://example.com/exports/", /volume/exports/, --delete=all]
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: volume, mountPath: /volume}
                - {name: data, mountPath: /data}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - {name: volume, persistentVolumeClaim: {claimName: mirror}}
            - {name: data, emptyDir: {}}
            - {name: tmp, emptyDir: {sizeLimit: 2Gi}}
