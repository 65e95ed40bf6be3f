# Read replicas for the cluster in the same namespace: kubectl apply -k conf/kubernetes/replicas
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - replicas.yaml
images:
  - name: mooring
    newTag: 0.5.0-SNAPSHOT
