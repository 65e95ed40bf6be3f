# Every setting of Mooring with its default. Copy this file, remove the # before the
# settings that you change, and start with: ./mooring --config-file FILE
# Written by: ./mooring config sample

# Member

# Name of this member. It must match this member's entry in initial-cluster.
#name: default

# Path to the data directory, which is created if it is missing. Defaults to <name>.mooring.
#data-dir:

# Set of defaults to apply. The only preset, registry, configures compaction, the expiry guard and override retention for a service registry.
#preset:

# URLs to listen on for client traffic. The host must be an IP address or localhost. Use unix:///path for a Unix socket.
#listen-client-urls: http://localhost:2379

# Client URLs to advertise to the cluster and to clients. Required if a flag or variable sets listen-client-urls.
#advertise-client-urls: http://localhost:2379

# URLs to listen on for traffic from other members. The host must be an IP address or localhost.
#listen-peer-urls: http://localhost:2380

# URLs to listen on for HTTP client traffic. If set, listen-client-urls serve only gRPC.
#listen-client-http-urls:

# Time between the leader's heartbeats, in milliseconds (1 to 10000).
#heartbeat-interval: 100

# Time without a leader before a member starts an election, in milliseconds. Must be at least 5 times heartbeat-interval, and at most 50000.
#election-timeout: 1000

# Storage

# Storage engine: lmdb, rocksdb, memory or a plug-in. If set, data from another engine is converted at startup. If unset, an existing data directory keeps its engine.
#storage-engine: lmdb

# Storage engine option as NAME=VALUE or ENGINE.NAME=VALUE, such as cache-bytes=1GiB. Can be repeated. Run mooring config show to list the options.
#engine-option:

# Size of keys, values and history above which writes are rejected. 0 or less means no quota. The memory engine is also limited by its heap.
#quota-backend-bytes: 0

# Directory for the Raft log, typically on a dedicated disk. An existing log is moved there at startup.
#wal-dir:

# Disable fsync. For tests only: a power failure can lose acknowledged writes and leave the member unable to start.
#unsafe-no-fsync: false

# Cluster

# Peer URLs to advertise to the other members. At bootstrap, the member ID is derived from them.
#initial-advertise-peer-urls: http://localhost:2380

# Initial members as NAME=URL pairs separated by commas. Must include this member with its advertised peer URLs. Defaults to a single-member cluster.
#initial-cluster:

# What a member without data does. new: bootstrap a cluster. existing: join after member add. join: join a cluster or replace a lost member automatically; only mooring init bootstraps. auto: like join, but also bootstrap automatically.
#initial-cluster-state: new

# Token from which the cluster and member IDs are derived. With initial-cluster-state join or auto it also admits new members, so keep it secret.
#initial-cluster-token: etcd-cluster

# Reject membership changes that could cause a loss of quorum.
#strict-reconfig-check: true

# Check that an election can be won before starting it, so that a partitioned member does not disrupt the cluster.
#pre-vote: true

# Maximum number of learners in the cluster.
#max-learners: 1

# Make this member a single-member cluster at startup and keep its data, like mooring recover. Ignored if the previous startup also had this flag.
#force-new-cluster: false

# Previous name of this member. Set it for one startup after moving a data directory to both a new name and a new peer URL.
#moved-from:

# DNS domain whose _etcd-server-ssl._tcp (https) and _etcd-server._tcp (http) SRV records list the initial members. Cannot be combined with initial-cluster.
#discovery-srv:

# Suffix for the SRV records of discovery-srv: x selects _etcd-server-ssl-x and _etcd-server-x.
#discovery-srv-name:

# Endpoints of a running Mooring or etcd cluster to use as the discovery service. Requires discovery-token, and cannot be combined with initial-cluster or discovery-srv.
#discovery-endpoints:

# Token that identifies the new cluster in the discovery service.
#discovery-token:

# Timeout for requests to the discovery service.
#discovery-request-timeout: 5s

# CA certificate for verifying the discovery service.
#discovery-cacert:

# Client certificate to present to the discovery service.
#discovery-cert:

# Private key for discovery-cert.
#discovery-key:

# Skip verification of the discovery service's certificate. This is insecure.
#discovery-insecure-skip-tls-verify: false

# User name for the discovery service, or NAME:PASSWORD if discovery-password is not set.
#discovery-user:

# Password of discovery-user.
#discovery-password:

# Limits

# Maximum size of a client request. Values above 64 MiB are lowered to 64 MiB.
#max-request-bytes: 1572864

# Maximum number of operations in a transaction.
#max-txn-ops: 128

# Maximum number of concurrent streams per client connection. 0 means no limit.
#max-concurrent-streams: 10000

# Maximum number of client connections to this member. The open file limit may lower it.
#max-connections: 20000

# Maximum size of the Raft log retained for lagging members. A member that falls further behind receives a Raft snapshot. 0 retains none.
#max-held-log-bytes: 1073741824

# Maximum rate at which the leader sends Raft snapshots to all members, in bytes per second (at least 1 MiB). Keep it well above the write rate.
#snapshot-send-rate-bytes: 67108864

# Defer lease expiry when more than this percentage of regularly renewed leases, and more than 1,000, stop being renewed together. 0 disables this guard. Use the same value on all members.
#lease-expiry-guard: 0

# Defer lease expiry under a key prefix when more than a percentage (1 to 99) of its leases stop being renewed together. /pay/=30 guards one prefix, and /services/*=50 guards each directory separately. Use the same value on all members.
#lease-expiry-guard-prefixes:

# Time between progress notifications on idle watches (at least 100ms).
#watch-progress-notify-interval: 10m

# Minimum time between a client's pings. Clients that ping more often are disconnected.
#grpc-keepalive-min-time: 5s

# Idle time after which the server pings a client. 0 disables pings.
#grpc-keepalive-interval: 2h0m0s

# Time to wait for a ping response before disconnecting the client. 0 disables pings.
#grpc-keepalive-timeout: 20s

# Compaction

# Unit of auto-compaction-retention: periodic for time, or revision for a number of revisions.
#auto-compaction-mode: periodic

# History to keep: hours or a duration such as 30m in periodic mode, or a number of revisions in revision mode. 0 keeps all history.
#auto-compaction-retention: 0

# Compact the oldest history before any member's quota, heap or disk fills up.
#auto-compaction-by-space: false

# Service catalog

# Maintain the service catalog and serve it at /catalogue/v1/. DNS, health checks, and the Consul and Eureka APIs require it.
#catalogue: true

# Additional key prefixes to read into the service catalog, as LAYOUT=PREFIX, such as go-zero=user.rpc or grpc=/rpc.
#catalogue-prefixes:

# Maximum heap for the service catalog (at least 64 KiB). 0 means one eighth of the heap.
#catalogue-max-bytes: 0

# Time after which a drain or weight override is removed once its instance is gone. 0 keeps overrides indefinitely.
#orphaned-control-retention: 0s

# Networks that health checks may connect to, such as 10.0.0.0/8. If empty, HTTP, TCP and gRPC checks are disabled. Set it on every member.
#health-check-networks:

# Logging and metrics

# Log level: debug, info, warn, error, dpanic, panic or fatal. A change in the configuration file takes effect within seconds, without a restart.
#log-level: info

# Log format: json, console or auto. auto selects console on a terminal and json otherwise.
#log-format: auto

# Log destinations: default (stderr), stderr, stdout or file paths. Startup fails if a file is not writable.
#log-outputs: default

# Accepted for compatibility with etcd. The only valid value is zap.
#logger: zap

# Rotate the files in log-outputs according to log-rotation-config-json.
#enable-log-rotation: false

# Log rotation settings as JSON. maxsize is the file size in megabytes. maxage (days) and maxbackups limit the old files; 0 keeps all. localtime uses local time in file names, and compress enables gzip.
#log-rotation-config-json: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'

# Path to the audit log, which records who changed what and when. If empty, auditing is disabled.
#audit-log:

# Also record leases and leased keys, such as instances and locks, in the audit log.
#audit-log-leased-keys: false

# Log a warning if applying a write or executing a read takes longer than this.
#warning-apply-duration: 100ms

# Log a warning, with the cause, if a unary request takes longer than this.
#warning-unary-request-duration: 300ms

# Level of detail for metrics: basic, or extensive to add gRPC latency histograms.
#metrics: basic

# Additional URLs that serve only metrics and health endpoints.
#listen-metrics-urls:

# Security

# This member's certificate directory, as created by mooring cert. It sets the client and peer TLS flags; flags that you set explicitly take precedence.
#certs-dir:

# Server certificate for https client URLs. Requires key-file. Changed files are reloaded automatically.
#cert-file:

# Private key for cert-file, as unencrypted PEM.
#key-file:

# CA certificates for verifying clients. If set, every TLS client must present a certificate.
#trusted-ca-file:

# Require client certificates, and use the common name as the user name. Without trusted-ca-file, every CA that the system trusts is accepted.
#client-cert-auth: false

# Accepted for compatibility with etcd. The certificate is validated but not used, because members do not connect to client URLs.
#client-cert-file:

# Private key for client-cert-file.
#client-key-file:

# Certificate revocation list for client certificates.
#client-crl-file:

# Common names allowed in client certificates. Cannot be combined with client-cert-allowed-hostname.
#client-cert-allowed-cn:

# Host names allowed in client certificates. Cannot be combined with client-cert-allowed-cn.
#client-cert-allowed-hostname:

# Generate a self-signed certificate for client URLs if cert-file is not set.
#auto-tls: false

# Certificate for https peer URLs. Requires peer-key-file. Changed files are reloaded automatically.
#peer-cert-file:

# Private key for peer-cert-file, as unencrypted PEM.
#peer-key-file:

# CA certificates for verifying other members. If set, every member must present a certificate.
#peer-trusted-ca-file:

# Require certificates from other members. peer-trusted-ca-file implies this; without that file, every CA that the system trusts is accepted.
#peer-client-cert-auth: false

# Certificate to present when connecting to other members. Defaults to peer-cert-file.
#peer-client-cert-file:

# Private key for peer-client-cert-file.
#peer-client-key-file:

# Certificate revocation list for peer certificates.
#peer-crl-file:

# Generate a self-signed certificate for peer URLs if peer-cert-file is not set.
#peer-auto-tls: false

# Common names allowed in peer certificates. Cannot be combined with peer-cert-allowed-hostname.
#peer-cert-allowed-cn:

# Host names allowed in peer certificates. Cannot be combined with peer-cert-allowed-cn.
#peer-cert-allowed-hostname:

# Validity of the certificates generated by auto-tls and peer-auto-tls, in years (at most 100).
#self-signed-cert-validity: 1

# TLS 1.2 cipher suites to allow, by their Go names. Cannot be set if tls-min-version is TLS1.3.
#cipher-suites:

# Minimum TLS version: TLS1.2 or TLS1.3.
#tls-min-version: TLS1.2

# Maximum TLS version: TLS1.2 or TLS1.3. If empty, both are allowed.
#tls-max-version:

# TLS provider for listeners: auto, jdk or boringssl. A listener that cannot use BoringSSL falls back to the JDK and logs the reason.
#tls-provider: auto

# Origins whose web pages may call this member, such as https://console.example. * allows all origins. By default, none are allowed.
#cors:

# Host names accepted in HTTP requests without TLS, as protection against DNS rebinding. * allows all names.
#host-whitelist: '*'

# Authentication token type: simple, or jwt followed by the options sign-method, pub-key, priv-key and ttl, as in jwt,sign-method=RS256,priv-key=FILE. For HS256, HS384 and HS512, the secret is every byte of the priv-key file.
#auth-token: simple

# Idle time after which a simple token expires, in seconds.
#auth-token-ttl: 300

# Cost factor for hashing passwords with bcrypt (4 to 31). Each step doubles the work.
#bcrypt-cost: 10

# DNS

# IP address and port on which to serve DNS over UDP and TCP, such as 127.0.0.1:8600. If empty, DNS is disabled.
#listen-dns:

# DNS domain. Services resolve as <name>.service.<domain>.
#dns-domain: mooring

# Datacenter label. Services also resolve as <name>.service.<datacenter>.<domain>.
#dns-datacenter: dc1

# TTL of DNS responses, including negative ones, in whole seconds from 0s to 24h.
#dns-ttl: 1s

# Key prefixes of the instances to serve over DNS. If empty, all instances are served, or none when authentication is enabled.
#dns-prefixes:

# Maximum number of UDP responses per second to one address. 0 means no limit.
#dns-rate-limit: 1000

# Maximum size of a UDP response with EDNS (512 to 16384).
#dns-max-udp-bytes: 1232

# Maximum number of records in a DNS response. 0 returns all that fit. BIND accepts at most 100.
#dns-max-records: 0

# Services that keep their DNS label when other service names map to the same label. Use the same value on all members.
#dns-label-owners:

# Consul and Eureka APIs

# IP address and port, or an https URL, on which to serve the Consul API. If empty, the API is disabled.
#listen-consul:

# Namespace for Consul API requests that do not specify one.
#consul-namespace: default

# the name of the only datacenter
#consul-datacenter: dc1

# a client's node, which is the scope of its ids. caller: its address; host: its host name; shared: one for all
#consul-nodes: caller

# IP address and port, or an https URL, on which to serve the Eureka API. If empty, the API is disabled.
#listen-eureka:

# Namespace for Eureka API requests that do not specify one.
#eureka-namespace: default

# URLs of all Eureka servers that exchange instances with Mooring, with commas
#eureka-peers:

# Other

# etcd feature gates as Name=true or Name=false. The names are validated but have no effect.
#feature-gates:

# Serve the etcd API as JSON under /v3/.
#enable-grpc-gateway: true

# Serve the web console at /console/. Requires enable-grpc-gateway.
#console: true
