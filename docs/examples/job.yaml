# Hands a download to the service of the Helm chart, and ends with its result.
# A new pod of this Job waits for the same transfer, because it uses the same id.
#
#   kubectl create secret generic godwit-client --from-file=token --from-file=ca.pem \
#     --from-file=client.pem --from-file=client.key
apiVersion: batch/v1
kind: Job
metadata:
  name: fetch-dataset
spec:
  backoffLimit: 6
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false # their GODWIT_ variables would be read as flags
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: godwit
          image: registry.example.com/godwit:TAG
          args:
            - get
            - https://example.com/dataset.tar
            - s3://lake/dataset.tar
            - --id=job-$(JOB_UID)
            - --server=https://godwit:7480
            - --api-token-file=/etc/godwit/client/token
            - --tls-ca=/etc/godwit/client/ca.pem
            - --tls-cert=/etc/godwit/client/client.pem
            - --tls-key=/etc/godwit/client/client.key
          env:
            - name: JOB_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['batch.kubernetes.io/controller-uid']
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: client, mountPath: /etc/godwit/client, readOnly: true}
      volumes:
        - {name: data, emptyDir: {sizeLimit: 2Gi}}
        - {name: tmp, emptyDir: {sizeLimit: 2Gi}}
        - name: client
          secret: {secretName: godwit-client, defaultMode: 0440}
