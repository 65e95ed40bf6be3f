# A single-member cluster on this machine. Start it with: ./mooring --config-file conf/single.yml
name: default
# Relative to the working directory. Use --data-dir to override it.
data-dir: data
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380
log-format: console
