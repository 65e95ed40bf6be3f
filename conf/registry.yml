# A service registry: many small leased keys, many watchers and little history.
name: registry
# Must be owned by the user that runs Mooring: install -d -m 0700 -o mooring /var/lib/mooring
data-dir: /var/lib/mooring
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://localhost:2379
# Keeps instances registered during an outage (docs/reference/outages.md) and removes stale overrides.
preset: registry
# Instances change often, so keep less history than the preset does.
auto-compaction-mode: revision
auto-compaction-retention: "10000"
watch-progress-notify-interval: 60000000000 # nanoseconds: one minute
max-concurrent-streams: 50000
listen-metrics-urls: http://0.0.0.0:2381
