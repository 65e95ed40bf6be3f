# Read replicas for a cluster with TLS: kubectl apply -k conf/kubernetes/replicas-tls
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../replicas
patches:
  - path: tls.yaml
