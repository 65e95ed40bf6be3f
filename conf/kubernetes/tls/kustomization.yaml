# The same cluster with TLS for clients and members: kubectl apply -k conf/kubernetes/tls
# Choose it before the first start: the addresses of members are part of their identity. It needs a
# secret with a certificate for all members; see "With TLS" in docs/operate/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
patches:
  - path: tls.yaml
