# As recover.yaml, and with the volume of the backups at /backups. Only one pod can mount that.
spec:
  template:
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: mooring
          command: [sh]
          stdin: true
          startupProbe: null
          livenessProbe: null
          volumeMounts:
            - {name: backups, mountPath: /backups, readOnly: true}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: mooring-backups}
