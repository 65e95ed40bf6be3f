# Every setting of Mooring with its default. Copy this file, remove the # before the
# settings that you change, and start with: ./mooring --config-file FILE
# Written by: ./mooring config sample

# Member

# name of this member
#name: default

# data directory (default <name>.mooring)
#data-dir:

# registry: defaults for history, expiry guard and control keys of a registry
#preset:

# where clients are served; also unix:///path
#listen-client-urls: http://localhost:2379

# client URLs told to others; required with listen-client-urls
#advertise-client-urls: http://localhost:2379

# where members are served
#listen-peer-urls: http://localhost:2380

# where HTTP is served; listen-client-urls then serve gRPC alone
#listen-client-http-urls:

# milliseconds between heartbeats
#heartbeat-interval: 100

# milliseconds without a leader before an election; at least 5 heartbeats
#election-timeout: 1000

# Storage

# lmdb, rocksdb, memory or a plug-in; if it is set, the store of another engine is converted
#storage-engine: lmdb

# a setting of the engine, such as cache-bytes=1GiB; may be repeated
#engine-option:

# bytes of data at which writes are refused; 0: none (engine memory: by its heap)
#quota-backend-bytes: 0

# directory for the log, on a disk of its own
#wal-dir:

# for tests only: a power failure may lose answered writes and end the member for good
#unsafe-no-fsync: false

# Cluster

# peer URLs of this member; its id is computed from them
#initial-advertise-peer-urls: http://localhost:2380

# name=url[,...] (default: this member alone)
#initial-cluster:

# new; existing after member add; join to join or replace as needed, after mooring init; auto to found, too
#initial-cluster-state: new

# the ids of cluster and members are computed from it
#initial-cluster-token: etcd-cluster

# refuse changes of members that may cost the quorum
#strict-reconfig-check: true

# ask before an election whether it can be won
#pre-vote: true

# learners that a cluster may have at once
#max-learners: 1

# as mooring recover, at a start; ignored if the previous start had it, too
#force-new-cluster: false

# former name of a member whose data directory has moved to a new name and address
#moved-from:

# DNS domain whose records _etcd-server-ssl._tcp and _etcd-server._tcp name the members
#discovery-srv:

# x to use the records _etcd-server-x instead
#discovery-srv-name:

# a running cluster in which new members register
#discovery-endpoints:

# name of the new cluster there
#discovery-token:

# time for a request there
#discovery-request-timeout: 5s

# CA of its certificate
#discovery-cacert:

# certificate for it
#discovery-cert:

# its private key
#discovery-key:

# accept any certificate
#discovery-insecure-skip-tls-verify: false

# user there
#discovery-user:

# the user's password
#discovery-password:

# Limits

# largest request of a client, up to 64 MiB
#max-request-bytes: 1572864

# operations in one transaction
#max-txn-ops: 128

# streams of one client connection; 0: any number
#max-concurrent-streams: 10000

# client connections of this member
#max-connections: 20000

# log kept for lagging members; 0: they get a snapshot
#max-held-log-bytes: 1073741824

# bytes a second at which a leader sends its whole state to other members
#snapshot-send-rate-bytes: 67108864

# percentage of leases (above 1000) that run out together before expiry is held; 0: never
#lease-expiry-guard: 0

# the same for the keys under a prefix: /pay/=30, or /services/*=50 for each directory
#lease-expiry-guard-prefixes:

# pause between progress notices on idle watches; at least 100ms
#watch-progress-notify-interval: 10m

# clients that ping more often are disconnected
#grpc-keepalive-min-time: 5s

# ping a client from which nothing has come for this time; 0: never
#grpc-keepalive-interval: 2h0m0s

# disconnect a client that has not answered a ping in this time; 0: never
#grpc-keepalive-timeout: 20s

# Compaction

# periodic or revision
#auto-compaction-mode: periodic

# history kept: hours or a duration (periodic), revisions (revision); 0: all
#auto-compaction-retention: 0

# drop the oldest history before a member's quota, heap or disk is full
#auto-compaction-by-space: false

# Catalogue of services

# decode registered services, see /catalogue/v1/
#catalogue: true

# further prefixes as LAYOUT=PREFIX, such as go-zero=user.rpc or grpc=/rpc
#catalogue-prefixes:

# heap for the catalogue; 0: 1/8 of the heap
#catalogue-max-bytes: 0

# remove a drain or weight whose instance has been gone for so long; 0: never
#orphaned-control-retention: 0s

# networks in which instances may be probed, such as 10.0.0.0/8
#health-check-networks:

# Logging and metrics

# debug, info, warn, error, dpanic, panic or fatal; changes take effect within seconds
#log-level: info

# json, console, or auto: console on a terminal, and json elsewhere
#log-format: auto

# default, stderr, stdout or file paths
#log-outputs: default

# only zap, as a name
#logger: zap

# begin new log files as the old ones grow
#enable-log-rotation: false

# megabytes of a file, days and number of old files to keep (0: all)
#log-rotation-config-json: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'

# file that gets a line for each change: who, what, when
#audit-log:

# also record leases and their keys, such as instances and locks
#audit-log-leased-keys: false

# log writes that take longer to apply, and reads that take longer to read
#warning-apply-duration: 100ms

# log requests that take longer, and what made them slow
#warning-unary-request-duration: 300ms

# basic or extensive
#metrics: basic

# more URLs for /metrics and /health alone
#listen-metrics-urls:

# Security

# a member's directory of mooring cert; sets the flags of TLS
#certs-dir:

# certificate of client URLs with https
#cert-file:

# its private key
#key-file:

# CAs of client certificates, which are then required
#trusted-ca-file:

# clients log in as their certificate's name
#client-cert-auth: false

# only checked: nothing connects to client URLs
#client-cert-file:

# its private key
#client-key-file:

# revoked client certificates
#client-crl-file:

# common names that clients may have
#client-cert-allowed-cn:

# host names that clients may have
#client-cert-allowed-hostname:

# make a certificate for client URLs
#auto-tls: false

# certificate of peer URLs with https
#peer-cert-file:

# its private key
#peer-key-file:

# CAs of peer certificates, which are then required
#peer-trusted-ca-file:

# same effect as peer-trusted-ca-file
#peer-client-cert-auth: false

# certificate for connections to members, if not peer-cert-file
#peer-client-cert-file:

# its private key
#peer-client-key-file:

# revoked peer certificates
#peer-crl-file:

# make a certificate for peer URLs
#peer-auto-tls: false

# common names that peers may have
#peer-cert-allowed-cn:

# host names that peers may have
#peer-cert-allowed-hostname:

# years, for auto-tls and peer-auto-tls
#self-signed-cert-validity: 1

# cipher suites of TLS 1.2, by their names in Go
#cipher-suites:

# TLS1.2 or TLS1.3
#tls-min-version: TLS1.2

# TLS1.2 or TLS1.3
#tls-max-version:

# TLS of the listeners: auto, jdk or boringssl
#tls-provider: auto

# web sites whose pages may call this server; *: all
#cors:

# host names in HTTP requests without TLS; *: all
#host-whitelist: '*'

# simple, or jwt,sign-method=RS256,pub-key=F,priv-key=F,ttl=5m
#auth-token: simple

# seconds without use that end a simple token
#auth-token-ttl: 300

# work to hash a password, as a power of 2: 4 to 31
#bcrypt-cost: 10

# DNS

# HOST:PORT where services are answered over UDP and TCP
#listen-dns:

# services are <name>.service.<domain>
#dns-domain: mooring

# also answers <name>.service.<datacenter>.<domain>
#dns-datacenter: dc1

# how long answers may be cached, also negative ones
#dns-ttl: 1s

# key prefixes of the instances to serve (default all; with users, none)
#dns-prefixes:

# UDP answers a second to one address; 0: no limit
#dns-rate-limit: 1000

# largest UDP answer with EDNS: 512 to 16384
#dns-max-udp-bytes: 1232

# records in an answer (BIND takes 100); 0: all that fit
#dns-max-records: 0

# services that get their DNS label, whichever others map to it
#dns-label-owners:

# Protocols of other registries

# HOST:PORT, or an https URL, where consul clients are served
#listen-consul:

# the namespace that they see
#consul-namespace: default

# the name of the only datacenter
#consul-datacenter: dc1

# a client's node, which is the scope of its ids. caller: its address; host: its host name; shared: one for all
#consul-nodes: caller

# HOST:PORT, or an https URL, where eureka clients are served
#listen-eureka:

# the namespace that they see
#eureka-namespace: default

# URLs of all Eureka servers that exchange instances with Mooring, with commas
#eureka-peers:

# Other

# Name=true,...; known names only, all noted
#feature-gates:

# serve the API as JSON below /v3/
#enable-grpc-gateway: true

# serve the console at /console/; needs the gateway
#console: true
