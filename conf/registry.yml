# A service registry: many small keys under leases, many watchers, little history.
name: registry
# The user that runs it must own it: install -d -m 0700 -o mooring /var/lib/mooring
data-dir: /var/lib/mooring
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://localhost:2379
# All data is on the heap: 2.5 times what the store takes, and 32 MiB. A million keys of 300 bytes under
# leases take 670 MiB, so start with MOORING_JAVA_OPTS=-Xmx1750m ("Memory" in
# docs/reference/sizing.md). Writes are refused before the heap is full; members need equal heaps.
storage-engine: memory
auto-compaction-mode: revision
auto-compaction-retention: "10000"
watch-progress-notify-interval: 60000000000 # nanoseconds: one minute
max-concurrent-streams: 50000
# If more than half of the instances of a service under /services/ miss their renewals together, keep
# them for up to five times their TTL. Locks are never kept. See docs/reference/outages.md.
lease-expiry-guard-prefixes: "/services/*=50"
listen-metrics-urls: http://0.0.0.0:2381
