# kubectl apply -k conf/kubernetes/base
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - mooring.yaml
# Keep this equal to the size of the cluster, also after "kubectl scale": applying a lower count
# deletes pods but keeps their claims. Before you lower it, run "mooring member remove".
replicas:
  - {name: mooring, count: 3}
images:
  - name: mooring
    newTag: 0.5.0-SNAPSHOT
