# Settings of the service mooring: the names are those of etcd's flags, and `mooring help start` lists them.
# This is one member that serves its own machine. For a cluster, set the addresses and initial-cluster
# before the first start; later starts ignore what begins with "initial-".
name: default
data-dir: /var/lib/mooring
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380
initial-cluster: default=http://localhost:2380
