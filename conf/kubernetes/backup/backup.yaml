# The labels differ from those of the members, or their services would select the job's pods.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: mooring-backups
  labels: {app.kubernetes.io/name: mooring-backup}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    # For --keep, --keep-daily and the new backup: 32 files of a store at its quota of 2 GiB, and
    # a quarter more for their format. On a smaller volume the oldest backups are deleted earlier.
    requests: {storage: 80Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: mooring-backup
  labels: {app.kubernetes.io/name: mooring-backup}
spec:
  schedule: "17 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that hangs must not forbid the next one.
      activeDeadlineSeconds: 3000
      template:
        metadata:
          labels: {app.kubernetes.io/name: mooring-backup}
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: mooring
              args: [snapshot, save, /backups, --keep, "24", --keep-daily, "7", --endpoints, "mooring:2379"]
              # With users: ETCDCTL_USER and ETCDCTL_PASSWORD. With TLS: ETCDCTL_CERTS_DIR=/tls.
              envFrom:
                - secretRef: {name: mooring-backup, optional: true}
              resources:
                requests: {cpu: 100m, memory: 256Mi}
                limits: {memory: 512Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tls, mountPath: /tls, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: mooring-backups}
            - name: tls
              secret: {secretName: mooring-backup-tls, defaultMode: 0440, optional: true}
            - {name: tmp, emptyDir: {}}
