# Hourly backups of the cluster in the same namespace: kubectl apply -k conf/kubernetes/backup
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - backup.yaml
images:
  - name: mooring
    newTag: 0.5.0-SNAPSHOT
