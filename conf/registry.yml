# A service registry: many small keys under leases, many watchers, little history.
name: registry
# The user that runs it must own it: install -d -m 0700 -o mooring /var/lib/mooring
data-dir: /var/lib/mooring
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://localhost:2379
# All data is on the heap: 2.5 times what the store takes, and 32 MiB. A million keys of 300 bytes under
# leases take 670 MiB, so start with MOORING_JAVA_OPTS=-Xmx1750m ("The memory engine" in
# docs/reference/sizing.md). Writes are refused before the heap is full; members need equal heaps.
storage-engine: memory
# Keeps instances listed through an outage (docs/reference/outages.md), and removes old drains.
preset: registry
# History is on the heap, too, so keep less of it than the preset does.
auto-compaction-mode: revision
auto-compaction-retention: "10000"
watch-progress-notify-interval: 60000000000 # nanoseconds: one minute
max-concurrent-streams: 50000
listen-metrics-urls: http://0.0.0.0:2381
