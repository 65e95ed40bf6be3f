# The settings and certificates that kubeadm uses for a single-member etcd. There is no
# retention, because the API server compacts the store.
name: control-plane
# Must be owned by the user that runs Mooring: install -d -m 0700 -o mooring /var/lib/mooring
data-dir: /var/lib/mooring
listen-client-urls: https://127.0.0.1:2379
advertise-client-urls: https://127.0.0.1:2379
listen-peer-urls: https://127.0.0.1:2380
initial-advertise-peer-urls: https://127.0.0.1:2380
initial-cluster: control-plane=https://127.0.0.1:2380
listen-metrics-urls: http://127.0.0.1:2381
client-transport-security:
  cert-file: /etc/kubernetes/pki/etcd/server.crt
  key-file: /etc/kubernetes/pki/etcd/server.key
  trusted-ca-file: /etc/kubernetes/pki/etcd/ca.crt
  client-cert-auth: true
peer-transport-security:
  cert-file: /etc/kubernetes/pki/etcd/peer.crt
  key-file: /etc/kubernetes/pki/etcd/peer.key
  trusted-ca-file: /etc/kubernetes/pki/etcd/ca.crt
  client-cert-auth: true
watch-progress-notify-interval: 5000000000 # nanoseconds: five seconds
quota-backend-bytes: 8589934592
# kubeadm also sets these two. Mooring accepts them and logs that they have no effect.
snapshot-count: 10000
feature-gates: InitialCorruptCheck=true
