package io.mooring.config;

import io.mooring.base.Limits;
import io.mooring.config.Flag.Disclosure;
import io.mooring.config.Flag.Group;
import io.mooring.config.Flag.Kind;
import io.mooring.config.Flag.Treatment;
import io.mooring.membership.ReplicaAdmission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * All flags: those of the etcd 3.7 server, plus Mooring's own. The help, documentation, environment
 * variables and configuration file keys are all derived from this table.
 */
public final class FlagCatalogue {

  private static final FlagCatalogue INSTANCE = new FlagCatalogue();

  private final Map<String, Flag> byName = new LinkedHashMap<>();
  private Group currentGroup = Group.MEMBER;
  private final List<DialectFlags> dialects =
      ServiceLoader.load(DialectFlags.class, FlagCatalogue.class.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .sorted(Comparator.comparing(DialectFlags::name))
          .toList();

  private FlagCatalogue() {
    addMemberFlags();
    addStorageFlags();
    addClusterFlags();
    addDiscoveryFlags();
    addLimitFlags();
    addCompactionFlags();
    addCatalogueFlags();
    addLoggingFlags();
    addSecurityFlags();
    addDnsFlags();
    dialects.forEach(this::addDialectFlags);
    addOtherFlags();
    addLegacyFlags();
  }

  public static FlagCatalogue instance() {
    return INSTANCE;
  }

  /** Returns all flags, in help order. */
  public List<Flag> all() {
    return List.copyOf(byName.values());
  }

  /** Returns the flag with the given name (without leading dashes), or null if there is none. */
  public @Nullable Flag find(String name) {
    return byName.get(name);
  }

  /** Returns the names of all flags, in help order. */
  public List<String> names() {
    return new ArrayList<>(Collections.unmodifiableMap(byName).keySet());
  }

  private void addMemberFlags() {
    currentGroup = Group.MEMBER;
    addFlag(
        "name",
        Kind.TEXT,
        "default",
        "Name of this member. It must match this member's entry in initial-cluster.");
    addFlag(
        "data-dir",
        Kind.FILE,
        "",
        "Path to the data directory, which is created if it is missing. Defaults to"
            + " <name>.mooring.");
    addFlag(
        "config-file",
        Kind.FILE,
        "",
        "Path to a YAML or JSON configuration file. Flags and environment variables override it.");
    addFlag(
        "allow-unknown-settings",
        Kind.SWITCH,
        "false",
        "Start even if a configuration key, an option or an environment variable is unknown or"
            + " misspelled. It is ignored with a warning, as in etcd.");
    addFlag(
        "preset",
        Kind.TEXT,
        "",
        "Set of defaults to apply. The only preset, registry, configures compaction, the expiry"
            + " guard and override retention for a service registry.");
    addFlag(
        "listen-client-urls",
        Kind.URLS,
        "http://localhost:2379",
        "URLs to listen on for client traffic. The host must be an IP address or localhost. Use"
            + " unix:///path for a Unix socket.");
    addFlag(
        "advertise-client-urls",
        Kind.URLS,
        "http://localhost:2379",
        "Client URLs to advertise to the cluster and to clients. Required if a flag or variable"
            + " sets listen-client-urls.");
    addFlag(
        "listen-peer-urls",
        Kind.URLS,
        "http://localhost:2380",
        "URLs to listen on for traffic from other members. The host must be an IP address or"
            + " localhost.");
    addFlag(
        "listen-client-http-urls",
        Kind.URLS,
        "",
        "URLs to listen on for HTTP client traffic. If set, listen-client-urls serve only gRPC.");
    addFlag(
        "heartbeat-interval",
        Kind.MILLISECONDS,
        "100",
        "Time between the leader's heartbeats, in milliseconds (1 to 10000).");
    addFlag(
        "election-timeout",
        Kind.MILLISECONDS,
        "1000",
        "Time without a leader before a member starts an election, in milliseconds. Must be at"
            + " least 5 times heartbeat-interval, and at most 50000.");
    addIgnoredFlag(
        "initial-election-tick-advance",
        Kind.SWITCH,
        "true",
        "Mooring does not delay the first election.");
  }

  private void addStorageFlags() {
    currentGroup = Group.STORAGE;
    addFlag(
        "storage-engine",
        Kind.TEXT,
        "lmdb",
        "Storage engine: lmdb, rocksdb, memory or a plug-in. If set, data from another engine is"
            + " converted at startup. If unset, an existing data directory keeps its engine.");
    addFlag(
        "engine-option",
        Kind.PAIRS,
        "",
        "Storage engine option as NAME=VALUE or ENGINE.NAME=VALUE, such as cache-bytes=1GiB. Can be"
            + " repeated. Run mooring config show to list the options.");
    addFlag(
        "quota-backend-bytes",
        Kind.BYTES,
        "0",
        "Size of keys, values and history above which writes are rejected. 0 or less means no"
            + " quota. The memory engine is also limited by its heap.");
    addIgnoredFlag(
        "snapshot-count",
        Kind.NUMBER,
        "10000",
        "The Raft log is truncated by size as the storage engine syncs.");
    addFlag(
        "wal-dir",
        Kind.FILE,
        "",
        "Directory for the Raft log, typically on a dedicated disk. An existing log is moved there"
            + " at startup.");
    addFlag(
        "unsafe-no-fsync",
        Kind.SWITCH,
        "false",
        "Disable fsync. For tests only: a power failure can lose acknowledged writes and leave the"
            + " member unable to start.");
    addIgnoredFlag(
        "snapshot-catchup-entries",
        Kind.NUMBER,
        "5000",
        "The Raft log is limited by size; see max-held-log-bytes.");
    addIgnoredFlag(
        "max-snapshots", Kind.NUMBER, "5", "Old Raft snapshots are removed automatically.");
    addIgnoredFlag(
        "max-wals", Kind.NUMBER, "5", "Old Raft log segments are removed automatically.");
    addIgnoredFlag("backend-bbolt-freelist-type", Kind.TEXT, "map", "Mooring does not use bbolt.");
    addIgnoredFlag(
        "backend-batch-interval",
        Kind.DURATION,
        "0s",
        "Storage engines batch writes automatically.");
    addIgnoredFlag(
        "backend-batch-limit", Kind.NUMBER, "0", "Storage engines batch writes automatically.");
    addIgnoredFlag(
        "bootstrap-defrag-threshold-megabytes",
        Kind.NUMBER,
        "0",
        "Mooring does not defragment at startup.");
    addIgnoredFlag("memory-mlock", Kind.SWITCH, "false", "Mooring does not lock memory.");
  }

  private void addClusterFlags() {
    currentGroup = Group.CLUSTER;
    addFlag(
        "initial-advertise-peer-urls",
        Kind.URLS,
        "http://localhost:2380",
        "Peer URLs to advertise to the other members. At bootstrap, the member ID is derived from"
            + " them.");
    addFlag(
        "initial-cluster",
        Kind.TEXT,
        "",
        "Initial members as NAME=URL pairs separated by commas. Must include this member with its"
            + " advertised peer URLs. Defaults to a single-member cluster.");
    addFlag(
        "initial-cluster-state",
        Kind.TEXT,
        "new",
        "What a member without data does. new: bootstrap a cluster. existing: join after member"
            + " add. join: join a cluster or replace a lost member automatically; only mooring init"
            + " bootstraps. auto: like join, but also bootstrap automatically.");
    addFlag(
        "initial-cluster-token",
        Kind.SECRET,
        ReplicaAdmission.DEFAULT_TOKEN,
        "Token from which the cluster and member IDs are derived. With initial-cluster-state join"
            + " or auto it also admits new members. It always admits read replicas, so keep it"
            + " secret. The default admits members and replicas only from the same host or with a"
            + " peer certificate.");
    addFlag(
        "read-replica",
        Kind.SWITCH,
        "false",
        "Serve clients from a copy of the data, without becoming a member. Requires the members'"
            + " initial-cluster and initial-cluster-token, and uses no peer URLs of its own.");
    addFlag(
        "region",
        Kind.TEXT,
        "",
        "The region of this member or read replica. Instances that register here belong to it, and"
            + " callers use other regions only if no instance is up in this one.");
    addFlag(
        "strict-reconfig-check",
        Kind.SWITCH,
        "true",
        "Reject membership changes that could cause a loss of quorum.");
    addFlag(
        "pre-vote",
        Kind.SWITCH,
        "true",
        "Check that an election can be won before starting it, so that a partitioned member does"
            + " not disrupt the cluster.");
    addFlag("max-learners", Kind.NUMBER, "1", "Maximum number of learners in the cluster.");
    addFlag(
        "force-new-cluster",
        Kind.SWITCH,
        "false",
        "Make this member a single-member cluster at startup and keep its data, like mooring"
            + " recover. Ignored if the previous startup also had this flag.");
    addFlag(
        "moved-from",
        Kind.TEXT,
        "",
        "Previous name of this member. Set it for one startup after moving a data directory to both"
            + " a new name and a new peer URL.");
    addIgnoredFlag(
        "raft-read-timeout", Kind.DURATION, "5s", "Peer connections use built-in timeouts.");
    addIgnoredFlag(
        "raft-write-timeout", Kind.DURATION, "5s", "Peer connections use built-in timeouts.");
    addIgnoredFlag("v2-deprecation", Kind.TEXT, "write-only", "Mooring has no v2 store.");
    addIgnoredFlag(
        "downgrade-check-time",
        Kind.DURATION,
        "5s",
        "Mooring does not use etcd's downgrade protocol.");
  }

  private void addDiscoveryFlags() {
    addFlag(
        "discovery-srv",
        Kind.TEXT,
        "",
        "DNS domain whose _etcd-server-ssl._tcp (https) and _etcd-server._tcp (http) SRV records"
            + " list the initial members. Cannot be combined with initial-cluster.");
    addFlag(
        "discovery-srv-name",
        Kind.TEXT,
        "",
        "Suffix for the SRV records of discovery-srv: x selects _etcd-server-ssl-x and"
            + " _etcd-server-x.");
    addFlag(
        "discovery-endpoints",
        Kind.LIST,
        "",
        "Endpoints of a running Mooring or etcd cluster to use as the discovery service. Requires"
            + " discovery-token, and cannot be combined with initial-cluster or discovery-srv.");
    addFlag(
        "discovery-token",
        Kind.SECRET,
        "",
        "Token that identifies the new cluster in the discovery service.");
    addFlag(
        "discovery-request-timeout",
        Kind.DURATION,
        "5s",
        "Timeout for requests to the discovery service.");
    addFlag(
        "discovery-cacert", Kind.FILE, "", "CA certificate for verifying the discovery service.");
    addFlag(
        "discovery-cert", Kind.FILE, "", "Client certificate to present to the discovery service.");
    addFlag("discovery-key", Kind.FILE, "", "Private key for discovery-cert.");
    addFlag(
        "discovery-insecure-skip-tls-verify",
        Kind.SWITCH,
        "false",
        "Skip verification of the discovery service's certificate. This is insecure.");
    addFlag(
        "discovery-user",
        Kind.SECRET,
        "",
        "User name for the discovery service, or NAME:PASSWORD if discovery-password is not set.");
    addFlag("discovery-password", Kind.SECRET, "", "Password of discovery-user.");
    String connection = "Discovery uses a single connection, which is closed after bootstrap.";
    addIgnoredFlag("discovery-dial-timeout", Kind.DURATION, "2s", connection);
    addIgnoredFlag("discovery-keepalive-time", Kind.DURATION, "2s", connection);
    addIgnoredFlag("discovery-keepalive-timeout", Kind.DURATION, "6s", connection);
    addIgnoredFlag(
        "discovery-insecure-transport",
        Kind.SWITCH,
        "true",
        "Discovery uses TLS for https endpoints.");
    addIgnoredFlag(
        "discovery-fallback", Kind.TEXT, "exit", "A new member never starts if discovery fails.");
  }

  private void addLimitFlags() {
    currentGroup = Group.LIMITS;
    addFlag(
        "max-request-bytes",
        Kind.BYTES,
        "1572864",
        "Maximum size of a client request. Values above 64 MiB are lowered to 64 MiB.");
    addFlag("max-txn-ops", Kind.NUMBER, "128", "Maximum number of operations in a transaction.");
    addFlag(
        "max-concurrent-streams",
        Kind.NUMBER,
        "10000",
        "Maximum number of concurrent streams per client connection. 0 means no limit.");
    addFlag(
        "max-connections",
        Kind.NUMBER,
        "20000",
        "Maximum number of client connections to this member. The open file limit may lower it.");
    addFlag(
        "max-held-log-bytes",
        Kind.BYTES,
        "1073741824",
        "Maximum size of the Raft log retained for lagging members. A member that falls further"
            + " behind receives a Raft snapshot. 0 retains none.");
    addFlag(
        "snapshot-send-rate-bytes",
        Kind.BYTES,
        "67108864",
        "Maximum rate at which the leader sends Raft snapshots to all members, in bytes per second"
            + " (at least 1 MiB). Keep it well above the write rate.");
    addFlag(
        "instance-expiry-guard",
        Kind.SWITCH,
        "true",
        "Defer the expiry of registered instances when more than half of a service stops renewing"
            + " or responding together. Other leases expire on time. Use the same value on all"
            + " members.");
    addFlag(
        "lease-expiry-guard",
        Kind.NUMBER,
        "0",
        "Defer lease expiry when more than this percentage of regularly renewed leases, and more"
            + " than 1,000, stop being renewed together. 0 disables this guard. Use the same value"
            + " on all members.");
    addFlag(
        "lease-expiry-guard-prefixes",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Defer lease expiry under a key prefix when more than a percentage (1 to 99) of its leases"
            + " stop being renewed together. /pay/=30 guards one prefix, and /services/*=50 guards"
            + " each directory separately. Use the same value on all members.");
    addFlag(
        "watch-progress-notify-interval",
        Kind.DURATION,
        "10m",
        "Time between progress notifications on idle watches (at least 100ms).");
    addFlag(
        "grpc-keepalive-min-time",
        Kind.DURATION,
        "5s",
        "Minimum time between a client's pings. Clients that ping more often are disconnected.");
    addFlag(
        "grpc-keepalive-interval",
        Kind.DURATION,
        "2h0m0s",
        "Idle time after which the server pings a client. 0 disables pings.");
    addFlag(
        "grpc-keepalive-timeout",
        Kind.DURATION,
        "20s",
        "Time to wait for a ping response before disconnecting the client. 0 disables pings.");
    addIgnoredFlag(
        "socket-reuse-port", Kind.SWITCH, "false", "Socket options are set automatically.");
    addIgnoredFlag(
        "socket-reuse-address", Kind.SWITCH, "false", "Socket options are set automatically.");
  }

  private void addCompactionFlags() {
    currentGroup = Group.COMPACTION;
    addFlag(
        "auto-compaction-mode",
        Kind.TEXT,
        "periodic",
        "Unit of auto-compaction-retention: periodic for time, or revision for a number of"
            + " revisions.");
    addFlag(
        "auto-compaction-retention",
        Kind.TEXT,
        Disclosure.SINGLE_VALUE,
        "0",
        "History to keep: hours or a duration such as 30m in periodic mode, or a number of"
            + " revisions in revision mode. 0 keeps all history that fits.");
    addFlag(
        "auto-compaction-by-space",
        Kind.SWITCH,
        "true",
        "Compact the oldest history before new writes fill any member's quota, heap or disk. If"
            + " false, a store that is full of history rejects writes, as in etcd.");
    addIgnoredFlag(
        "compaction-batch-limit", Kind.NUMBER, "0", "Compaction runs in time-limited batches.");
    addIgnoredFlag(
        "compaction-sleep-interval",
        Kind.DURATION,
        "0s",
        "Compaction runs in time-limited batches.");
    addIgnoredFlag(
        "corrupt-check-time", Kind.DURATION, "0s", "Members compare state hashes continuously.");
    addIgnoredFlag(
        "compact-hash-check-time",
        Kind.DURATION,
        "1m0s",
        "Members compare state hashes continuously.");
  }

  private void addCatalogueFlags() {
    currentGroup = Group.CATALOGUE;
    addFlag(
        "catalogue",
        Kind.SWITCH,
        "true",
        "Maintain the service catalog and serve it at /catalogue/v1/. DNS, health checks, and the"
            + " Consul and Eureka APIs require it.");
    addFlag(
        "catalogue-prefixes",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Additional key prefixes to read into the service catalog, as LAYOUT=PREFIX, such as"
            + " go-zero=user.rpc or grpc=/rpc.");
    addFlag(
        "catalogue-max-bytes",
        Kind.BYTES,
        "0",
        "Maximum heap for the service catalog (at least 64 KiB). 0 means one eighth of the heap.");
    addFlag(
        "orphaned-control-retention",
        Kind.DURATION,
        "0s",
        "Time after which a drain or weight override is removed once its instance is gone. 0 keeps"
            + " overrides indefinitely.");
    addFlag(
        "health-check-networks",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Networks that health checks may connect to, such as 10.0.0.0/8. If empty, HTTP, TCP and"
            + " gRPC checks are disabled. Set it on every member.");
  }

  private void addLoggingFlags() {
    currentGroup = Group.LOGGING;
    addFlag(
        "log-level",
        Kind.TEXT,
        "info",
        "Log level: debug, info, warn, error, dpanic, panic or fatal. A change in the configuration"
            + " file takes effect within seconds, without a restart.");
    addFlag(
        "log-format",
        Kind.TEXT,
        "auto",
        "Log format: json, console or auto. auto selects console on a terminal and json"
            + " otherwise.");
    addFlag(
        "log-outputs",
        Kind.LIST,
        Disclosure.SINGLE_VALUE,
        "default",
        "Log destinations: default (stderr), stderr, stdout or file paths. Startup fails if a file"
            + " is not writable.");
    addFlag(
        "logger",
        Kind.TEXT,
        "zap",
        "Accepted for compatibility with etcd. The only valid value is zap.");
    addFlag(
        "enable-log-rotation",
        Kind.SWITCH,
        "false",
        "Rotate the files in log-outputs according to log-rotation-config-json.");
    addFlag(
        "log-rotation-config-json",
        Kind.TEXT,
        Disclosure.ALL,
        LogRotation.DEFAULT,
        "Log rotation settings as JSON. maxsize is the file size in megabytes. maxage (days) and"
            + " maxbackups limit the old files; 0 keeps all. localtime uses local time in file"
            + " names, and compress enables gzip.");
    addFlag(
        "audit-log",
        Kind.TEXT,
        Disclosure.SINGLE_VALUE,
        "",
        "Path to the audit log, which records who changed what and when. If empty, auditing is"
            + " disabled.");
    addFlag(
        "audit-log-leased-keys",
        Kind.SWITCH,
        "false",
        "Also record leases and leased keys, such as instances and locks, in the audit log.");
    addFlag(
        "warning-apply-duration",
        Kind.DURATION,
        "100ms",
        "Log a warning if applying a write or executing a read takes longer than this.");
    addFlag(
        "warning-unary-request-duration",
        Kind.DURATION,
        "300ms",
        "Log a warning, with the cause, if a unary request takes longer than this.");
    addFlag(
        "metrics",
        Kind.TEXT,
        "basic",
        "Level of detail for metrics: basic, or extensive to add gRPC latency histograms.");
    addFlag(
        "listen-metrics-urls",
        Kind.URLS,
        "",
        "Additional URLs that serve only metrics and health endpoints.");
    addIgnoredFlag("enable-pprof", Kind.SWITCH, "false", "Use JDK Flight Recorder for profiling.");
    addIgnoredFlag("enable-distributed-tracing", Kind.SWITCH, "false", "Tracing is not supported.");
    addIgnoredFlag(
        "distributed-tracing-address", Kind.TEXT, "localhost:4317", "Tracing is not supported.");
    addIgnoredFlag(
        "distributed-tracing-service-name", Kind.TEXT, "etcd", "Tracing is not supported.");
    addIgnoredFlag("distributed-tracing-instance-id", Kind.TEXT, "", "Tracing is not supported.");
    addIgnoredFlag(
        "distributed-tracing-sampling-rate", Kind.NUMBER, "0", "Tracing is not supported.");
  }

  private void addSecurityFlags() {
    currentGroup = Group.SECURITY;
    addFlag(
        "certs-dir",
        Kind.FILE,
        "",
        "This member's certificate directory, as created by mooring cert. It sets the client and"
            + " peer TLS flags; flags that you set explicitly take precedence.");
    addFlag(
        "cert-file",
        Kind.FILE,
        "",
        "Server certificate for https client URLs. Requires key-file. Changed files are reloaded"
            + " automatically.");
    addFlag("key-file", Kind.FILE, "", "Private key for cert-file, as unencrypted PEM.");
    addFlag(
        "trusted-ca-file",
        Kind.FILE,
        "",
        "CA certificates for verifying clients. If set, every TLS client must present a"
            + " certificate.");
    addFlag(
        "client-cert-auth",
        Kind.SWITCH,
        "false",
        "Require client certificates, and use the common name as the user name. Requires"
            + " trusted-ca-file.");
    addFlag(
        "client-cert-file",
        Kind.FILE,
        "",
        "Accepted for compatibility with etcd. The certificate is validated but not used, because"
            + " members do not connect to client URLs.");
    addFlag("client-key-file", Kind.FILE, "", "Private key for client-cert-file.");
    addFlag(
        "client-crl-file", Kind.FILE, "", "Certificate revocation list for client certificates.");
    addFlag(
        "client-cert-allowed-cn",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Common names allowed in client certificates. Cannot be combined with"
            + " client-cert-allowed-hostname.");
    addFlag(
        "client-cert-allowed-hostname",
        Kind.LIST,
        "",
        "Host names allowed in client certificates. Cannot be combined with"
            + " client-cert-allowed-cn.");
    addFlag(
        "auto-tls",
        Kind.SWITCH,
        "false",
        "Generate a self-signed certificate for client URLs if cert-file is not set.");
    addFlag(
        "peer-cert-file",
        Kind.FILE,
        "",
        "Certificate for https peer URLs. Requires peer-key-file. Changed files are reloaded"
            + " automatically.");
    addFlag("peer-key-file", Kind.FILE, "", "Private key for peer-cert-file, as unencrypted PEM.");
    addFlag(
        "peer-trusted-ca-file",
        Kind.FILE,
        "",
        "CA certificates for verifying other members. If set, every member must present a"
            + " certificate.");
    addFlag(
        "peer-client-cert-auth",
        Kind.SWITCH,
        "false",
        "Require certificates from other members. Requires peer-trusted-ca-file, which also"
            + " implies this.");
    addFlag(
        "peer-client-cert-file",
        Kind.FILE,
        "",
        "Certificate to present when connecting to other members. Defaults to peer-cert-file.");
    addFlag("peer-client-key-file", Kind.FILE, "", "Private key for peer-client-cert-file.");
    addFlag("peer-crl-file", Kind.FILE, "", "Certificate revocation list for peer certificates.");
    addFlag(
        "peer-auto-tls",
        Kind.SWITCH,
        "false",
        "Generate a self-signed certificate for peer URLs if peer-cert-file is not set.");
    addFlag(
        "peer-cert-allowed-cn",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Common names allowed in peer certificates. Cannot be combined with"
            + " peer-cert-allowed-hostname.");
    addFlag(
        "peer-cert-allowed-hostname",
        Kind.LIST,
        "",
        "Host names allowed in peer certificates. Cannot be combined with peer-cert-allowed-cn.");
    addIgnoredFlag(
        "peer-skip-client-san-verification",
        Kind.SWITCH,
        "false",
        "A connecting member's address is never compared with its certificate.");
    addFlag(
        "self-signed-cert-validity",
        Kind.NUMBER,
        "1",
        "Validity of the certificates generated by auto-tls and peer-auto-tls, in years (at most"
            + " 100).");
    addFlag(
        "cipher-suites",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "TLS 1.2 cipher suites to allow, by their Go names. Cannot be set if tls-min-version is"
            + " TLS1.3.");
    addFlag("tls-min-version", Kind.TEXT, "TLS1.2", "Minimum TLS version: TLS1.2 or TLS1.3.");
    addFlag(
        "tls-max-version",
        Kind.TEXT,
        "",
        "Maximum TLS version: TLS1.2 or TLS1.3. If empty, both are allowed.");
    addFlag(
        "tls-provider",
        Kind.TEXT,
        "auto",
        "TLS provider for listeners: auto, jdk or boringssl. A listener that cannot use BoringSSL"
            + " falls back to the JDK and logs the reason.");
    addFlag(
        "cors",
        Kind.LIST,
        "",
        "Origins whose web pages may call this member, such as https://console.example. * allows"
            + " all origins. By default, none are allowed.");
    addFlag(
        "host-whitelist",
        Kind.LIST,
        "*",
        "Host names accepted from any client in HTTP requests without TLS. * allows all names, but"
            + " browsers are still limited by browser-hosts.");
    addFlag(
        "browser-hosts",
        Kind.LIST,
        "",
        "Host names that browsers may use without TLS, as protection against DNS rebinding. IP"
            + " addresses, localhost and the names in advertise-client-urls and host-whitelist are"
            + " always allowed. * allows all names.");
    addFlag(
        "auth-token",
        Kind.TEXT,
        Disclosure.PUBLIC_OPTIONS,
        "simple",
        "Authentication token type: simple, or jwt followed by the options sign-method, pub-key,"
            + " priv-key and ttl, as in jwt,sign-method=RS256,priv-key=FILE. For HS256, HS384 and"
            + " HS512, the secret is every byte of the priv-key file.");
    addFlag(
        "auth-token-ttl",
        Kind.NUMBER,
        "300",
        "Idle time after which a simple token expires, in seconds.");
    addFlag(
        "bcrypt-cost",
        Kind.NUMBER,
        "10",
        "Cost factor for hashing passwords with bcrypt (4 to 31). Each step doubles the work.");
  }

  List<DialectFlags> dialects() {
    return dialects;
  }

  private void addDialectFlags(DialectFlags dialect) {
    currentGroup = Group.DIALECTS;
    String name = dialect.name();
    String api = Character.toUpperCase(name.charAt(0)) + name.substring(1) + " API";
    addFlag(
        "listen-" + name,
        Kind.TEXT,
        "",
        "IP address and port, or an https URL, on which to serve the "
            + api
            + ". If empty, the API is disabled.");
    addFlag(name + "-namespace", Kind.TEXT, "default", "Namespace of the " + api + " listener.");
    for (DialectFlags.Option option : dialect.options()) {
      addFlag(name + "-" + option.name(), option.kind(), option.defaultValue(), option.help());
    }
  }

  private void addDnsFlags() {
    currentGroup = Group.DNS;
    addFlag(
        "listen-dns",
        Kind.TEXT,
        "",
        "IP address and port on which to serve DNS over UDP and TCP, such as 127.0.0.1:8600. If"
            + " empty, DNS is disabled.");
    addFlag(
        "dns-domain",
        Kind.TEXT,
        "mooring",
        "DNS domain. Services resolve as <name>.service.<domain>.");
    addFlag(
        "dns-datacenter",
        Kind.TEXT,
        "dc1",
        "Datacenter label. Services also resolve as <name>.service.<datacenter>.<domain>.");
    addFlag(
        "dns-ttl",
        Kind.DURATION,
        "1s",
        "TTL of DNS responses, including negative ones, in whole seconds from 0s to 24h.");
    addFlag(
        "dns-prefixes",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Key prefixes of the instances to serve over DNS. If empty, all instances are served, or"
            + " none when authentication is enabled.");
    addFlag(
        "dns-rate-limit",
        Kind.NUMBER,
        String.valueOf(Limits.DNS_RATE),
        "Maximum number of UDP responses per second to one address. 0 means no limit.");
    addFlag(
        "dns-max-udp-bytes",
        Kind.BYTES,
        "1232",
        "Maximum size of a UDP response with EDNS (512 to 16384).");
    addFlag(
        "dns-max-records",
        Kind.NUMBER,
        "0",
        "Maximum number of records in a DNS response. 0 returns all that fit. BIND accepts at most"
            + " 100.");
    addFlag(
        "dns-label-owners",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "Services that keep their DNS label when other service names map to the same label. Use the"
            + " same value on all members.");
  }

  private void addOtherFlags() {
    currentGroup = Group.OTHER;
    addFlag(
        "feature-gates",
        Kind.LIST,
        Disclosure.ALL,
        "",
        "etcd feature gates as Name=true or Name=false. The names are validated but have no"
            + " effect.");
    addFlag(
        "enable-grpc-gateway",
        Kind.SWITCH,
        "true",
        "Serve the etcd API as JSON under /v3/. Also enables mooring top, du and quota.");
    addFlag(
        "console",
        Kind.SWITCH,
        "true",
        "Serve the web console at /console/. Requires enable-grpc-gateway.");
  }

  /** Adds the flags that etcd itself accepts and ignores. */
  private void addLegacyFlags() {
    for (String name :
        List.of(
            "cluster-active-size",
            "cluster-remove-delay",
            "cluster-sync-interval",
            "config",
            "max-result-buffer",
            "max-retry-attempts",
            "peer-heartbeat-interval",
            "peer-election-timeout",
            "retry-interval",
            "force",
            "snapshot",
            "v",
            "vv")) {
      addIgnoredFlag(name, Kind.OPTIONAL, "", "etcd also ignores this flag.");
    }
  }

  private void addFlag(String name, Kind kind, String defaultValue, String help) {
    addFlag(name, kind, Disclosure.of(kind), defaultValue, help);
  }

  private void addFlag(
      String name, Kind kind, Disclosure disclosure, String defaultValue, String help) {
    add(new Flag(name, kind, defaultValue, currentGroup, Treatment.SUPPORTED, disclosure, help));
  }

  private void addIgnoredFlag(String name, Kind kind, String defaultValue, String help) {
    add(
        new Flag(
            name, kind, defaultValue, currentGroup, Treatment.IGNORED, Disclosure.of(kind), help));
  }

  private void add(Flag flag) {
    byName.put(flag.name(), flag);
  }
}
