# kubectl apply -k conf/kubernetes/base
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - mooring.yaml
images:
  - name: mooring
    newTag: 0.2.0-SNAPSHOT
