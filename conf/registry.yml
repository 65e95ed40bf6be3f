# A service registry: many small keys under leases, many watchers, little history.
name: registry
# The user that runs it must own it: install -d -m 0700 -o mooring /var/lib/mooring
data-dir: /var/lib/mooring
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://localhost:2379
# Keeps instances listed through an outage (docs/reference/outages.md), and removes old drains.
preset: registry
# Instances change often, so keep less history than the preset does.
auto-compaction-mode: revision
auto-compaction-retention: "10000"
watch-progress-notify-interval: 60000000000 # nanoseconds: one minute
max-concurrent-streams: 50000
listen-metrics-urls: http://0.0.0.0:2381
