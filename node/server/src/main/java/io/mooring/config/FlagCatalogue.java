package io.mooring.config;

import io.mooring.config.Flag.Group;
import io.mooring.config.Flag.Kind;
import io.mooring.config.Flag.Treatment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * All flags: those of etcd 3.7's server, and a few of Mooring. The help, the documentation, the
 * environment variables and the keys of the configuration file are derived from this table.
 */
public final class FlagCatalogue {

  private static final FlagCatalogue INSTANCE = new FlagCatalogue();

  private final Map<String, Flag> byName = new LinkedHashMap<>();
  private Group group = Group.MEMBER;
  private final List<DialectFlags> dialects =
      ServiceLoader.load(DialectFlags.class, FlagCatalogue.class.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .sorted(Comparator.comparing(DialectFlags::name))
          .toList();

  private FlagCatalogue() {
    member();
    storage();
    cluster();
    discovery();
    limits();
    compaction();
    catalogue();
    logging();
    security();
    dns();
    dialects.forEach(this::dialect);
    other();
    legacy();
  }

  /** The catalogue. */
  public static FlagCatalogue instance() {
    return INSTANCE;
  }

  /** All flags in the order of the help. */
  public List<Flag> all() {
    return List.copyOf(byName.values());
  }

  /** Returns the flag with a name, which has no leading dashes; null when there is none. */
  public @Nullable Flag find(String name) {
    return byName.get(name);
  }

  /** Names of all flags, in the order of the help. */
  public List<String> names() {
    return new ArrayList<>(Collections.unmodifiableMap(byName).keySet());
  }

  private void member() {
    group = Group.MEMBER;
    honoured("name", Kind.TEXT, "default", "name of this member");
    honoured("data-dir", Kind.FILE, "", "data directory (default <name>.mooring)");
    honoured("config-file", Kind.FILE, "", "YAML or JSON file of settings; flags win over it");
    honoured(
        "preset",
        Kind.TEXT,
        "",
        "registry: defaults for history, expiry guard and control keys of a registry");
    honoured(
        "listen-client-urls",
        Kind.URLS,
        "http://localhost:2379",
        "where clients are served; also unix:///path");
    honoured(
        "advertise-client-urls",
        Kind.URLS,
        "http://localhost:2379",
        "client URLs told to others; required with listen-client-urls");
    honoured("listen-peer-urls", Kind.URLS, "http://localhost:2380", "where members are served");
    honoured(
        "listen-client-http-urls",
        Kind.URLS,
        "",
        "where HTTP is served; listen-client-urls then serve gRPC alone");
    honoured("heartbeat-interval", Kind.MILLISECONDS, "100", "milliseconds between heartbeats");
    honoured(
        "election-timeout",
        Kind.MILLISECONDS,
        "1000",
        "milliseconds without a leader before an election; at least 5 heartbeats");
    noted("initial-election-tick-advance", Kind.SWITCH, "true", "no member waits longer for it");
  }

  private void storage() {
    group = Group.STORAGE;
    honoured(
        "storage-engine",
        Kind.TEXT,
        "lmdb",
        "lmdb, rocksdb, memory or a plug-in; if it is set, the store of another engine is"
            + " converted");
    honoured(
        "engine-option",
        Kind.PAIRS,
        "",
        "a setting of the engine, such as cache-bytes=1GiB; may be repeated");
    honoured(
        "quota-backend-bytes",
        Kind.BYTES,
        "0",
        "bytes of data at which writes are refused; 0: none (engine memory: by its heap)");
    noted("snapshot-count", Kind.NUMBER, "10000", "the log is cut as engines sync, by bytes");
    honoured("wal-dir", Kind.FILE, "", "directory for the log, on a disk of its own");
    honoured(
        "unsafe-no-fsync",
        Kind.SWITCH,
        "false",
        "for tests only: a power failure may lose answered writes and end the member for good");
    noted("snapshot-catchup-entries", Kind.NUMBER, "5000", "the log is bounded in bytes");
    noted("max-snapshots", Kind.NUMBER, "5", "old snapshots are removed when not needed");
    noted("max-wals", Kind.NUMBER, "5", "old segments are removed when not needed");
    noted("backend-bbolt-freelist-type", Kind.TEXT, "map", "no bbolt here");
    noted("backend-batch-interval", Kind.DURATION, "0s", "engines batch by themselves");
    noted("backend-batch-limit", Kind.NUMBER, "0", "engines batch by themselves");
    noted("bootstrap-defrag-threshold-megabytes", Kind.NUMBER, "0", "never needed");
    noted("memory-mlock", Kind.SWITCH, "false", "not applicable to Mooring");
  }

  private void cluster() {
    group = Group.CLUSTER;
    honoured(
        "initial-advertise-peer-urls",
        Kind.URLS,
        "http://localhost:2380",
        "peer URLs of this member; its id is computed from them");
    honoured("initial-cluster", Kind.TEXT, "", "name=url[,...] (default: this member alone)");
    honoured(
        "initial-cluster-state",
        Kind.TEXT,
        "new",
        "new; existing after member add; join to join or replace as needed, after mooring init;"
            + " auto to found, too");
    honoured(
        "initial-cluster-token",
        Kind.SECRET,
        "etcd-cluster",
        "the ids of cluster and members are computed from it");
    honoured(
        "strict-reconfig-check",
        Kind.SWITCH,
        "true",
        "refuse changes of members that may cost the quorum");
    honoured("pre-vote", Kind.SWITCH, "true", "ask before an election whether it can be won");
    honoured("max-learners", Kind.NUMBER, "1", "learners that a cluster may have at once");
    honoured(
        "force-new-cluster",
        Kind.SWITCH,
        "false",
        "as mooring recover, at a start; ignored if the previous start had it, too");
    honoured(
        "moved-from",
        Kind.TEXT,
        "",
        "former name of a member whose data directory has moved to a new name and address");
    noted("raft-read-timeout", Kind.DURATION, "5s", "links have timeouts of their own");
    noted("raft-write-timeout", Kind.DURATION, "5s", "links have timeouts of their own");
    noted("v2-deprecation", Kind.TEXT, "write-only", "there is no v2 store");
    noted("downgrade-check-time", Kind.DURATION, "5s", "there is nothing to downgrade to");
  }

  private void discovery() {
    honoured(
        "discovery-srv",
        Kind.TEXT,
        "",
        "DNS domain whose records _etcd-server-ssl._tcp and _etcd-server._tcp name the members");
    honoured("discovery-srv-name", Kind.TEXT, "", "x to use the records _etcd-server-x instead");
    honoured(
        "discovery-endpoints", Kind.LIST, "", "a running cluster in which new members register");
    honoured("discovery-token", Kind.SECRET, "", "name of the new cluster there");
    honoured("discovery-request-timeout", Kind.DURATION, "5s", "time for a request there");
    honoured("discovery-cacert", Kind.FILE, "", "CA of its certificate");
    honoured("discovery-cert", Kind.FILE, "", "certificate for it");
    honoured("discovery-key", Kind.FILE, "", "its private key");
    honoured("discovery-insecure-skip-tls-verify", Kind.SWITCH, "false", "accept any certificate");
    honoured("discovery-user", Kind.SECRET, "", "user there");
    honoured("discovery-password", Kind.SECRET, "", "the user's password");
    String connection = "one connection is made, and closed after the first start";
    noted("discovery-dial-timeout", Kind.DURATION, "2s", connection);
    noted("discovery-keepalive-time", Kind.DURATION, "2s", connection);
    noted("discovery-keepalive-timeout", Kind.DURATION, "6s", connection);
    noted("discovery-insecure-transport", Kind.SWITCH, "true", "endpoints with https use TLS");
    noted("discovery-fallback", Kind.TEXT, "exit", "without discovery a new member never starts");
  }

  private void limits() {
    group = Group.LIMITS;
    honoured(
        "max-request-bytes", Kind.BYTES, "1572864", "largest request of a client, up to 64 MiB");
    honoured("max-txn-ops", Kind.NUMBER, "128", "operations in one transaction");
    honoured(
        "max-concurrent-streams",
        Kind.NUMBER,
        "10000",
        "streams of one client connection; 0: any number");
    honoured("max-connections", Kind.NUMBER, "20000", "client connections of this member");
    honoured(
        "max-held-log-bytes",
        Kind.BYTES,
        "1073741824",
        "log kept for lagging members; 0: they get a snapshot");
    honoured(
        "snapshot-send-rate-bytes",
        Kind.BYTES,
        "67108864",
        "bytes a second at which a leader sends its whole state to other members");
    honoured(
        "lease-expiry-guard",
        Kind.NUMBER,
        "0",
        "percentage of leases (above 1000) that run out together before expiry is held; 0: never");
    honoured(
        "lease-expiry-guard-prefixes",
        Kind.LIST,
        "",
        "the same for the keys under a prefix: /pay/=30, or /services/*=50 for each directory");
    honoured(
        "watch-progress-notify-interval",
        Kind.DURATION,
        "10m",
        "pause between progress notices on idle watches; at least 100ms");
    honoured(
        "grpc-keepalive-min-time",
        Kind.DURATION,
        "5s",
        "clients that ping more often are disconnected");
    honoured(
        "grpc-keepalive-interval",
        Kind.DURATION,
        "2h0m0s",
        "ping a client from which nothing has come for this time; 0: never");
    honoured(
        "grpc-keepalive-timeout",
        Kind.DURATION,
        "20s",
        "disconnect a client that has not answered a ping in this time; 0: never");
    noted("socket-reuse-port", Kind.SWITCH, "false", "decided by the server");
    noted("socket-reuse-address", Kind.SWITCH, "false", "decided by the server");
  }

  private void compaction() {
    group = Group.COMPACTION;
    honoured("auto-compaction-mode", Kind.TEXT, "periodic", "periodic or revision");
    honoured(
        "auto-compaction-retention",
        Kind.TEXT,
        "0",
        "history kept: hours or a duration (periodic), revisions (revision); 0: all");
    honoured(
        "auto-compaction-by-space",
        Kind.SWITCH,
        "false",
        "drop the oldest history before a member's quota, heap or disk is full");
    noted("compaction-batch-limit", Kind.NUMBER, "0", "slices are bounded by time");
    noted("compaction-sleep-interval", Kind.DURATION, "0s", "slices are bounded by time");
    noted("corrupt-check-time", Kind.DURATION, "0s", "members always check each other");
    noted("compact-hash-check-time", Kind.DURATION, "1m0s", "members always check each other");
  }

  private void catalogue() {
    group = Group.CATALOGUE;
    honoured("catalogue", Kind.SWITCH, "true", "decode registered services, see /catalogue/v1/");
    honoured(
        "catalogue-prefixes",
        Kind.LIST,
        "",
        "further prefixes as LAYOUT=PREFIX, such as go-zero=user.rpc or grpc=/rpc");
    honoured("catalogue-max-bytes", Kind.BYTES, "0", "heap for the catalogue; 0: 1/8 of the heap");
    honoured(
        "orphaned-control-retention",
        Kind.DURATION,
        "0s",
        "remove a drain or weight whose instance has been gone for so long; 0: never");
    honoured(
        "health-check-networks",
        Kind.LIST,
        "",
        "networks in which instances may be probed, such as 10.0.0.0/8");
  }

  private void logging() {
    group = Group.LOGGING;
    honoured(
        "log-level",
        Kind.TEXT,
        "info",
        "debug, info, warn, error, dpanic, panic or fatal; changes take effect within seconds");
    honoured(
        "log-format",
        Kind.TEXT,
        "auto",
        "json, console, or auto: console on a terminal, and json elsewhere");
    honoured("log-outputs", Kind.LIST, "default", "default, stderr, stdout or file paths");
    honoured("logger", Kind.TEXT, "zap", "only zap, as a name");
    honoured(
        "enable-log-rotation", Kind.SWITCH, "false", "begin new log files as the old ones grow");
    honoured(
        "log-rotation-config-json",
        Kind.TEXT,
        LogRotation.DEFAULT,
        "megabytes of a file, days and number of old files to keep (0: all)");
    honoured("audit-log", Kind.TEXT, "", "file that gets a line for each change: who, what, when");
    honoured(
        "audit-log-leased-keys",
        Kind.SWITCH,
        "false",
        "also record leases and their keys, such as instances and locks");
    honoured(
        "warning-apply-duration",
        Kind.DURATION,
        "100ms",
        "log writes that take longer to apply, and reads that take longer to read");
    honoured(
        "warning-unary-request-duration",
        Kind.DURATION,
        "300ms",
        "log requests that take longer, and what made them slow");
    honoured("metrics", Kind.TEXT, "basic", "basic or extensive");
    honoured("listen-metrics-urls", Kind.URLS, "", "more URLs for /metrics and /health alone");
    noted("enable-pprof", Kind.SWITCH, "false", "use the JVM's flight recorder");
    noted("enable-distributed-tracing", Kind.SWITCH, "false", "there is no tracing");
    noted("distributed-tracing-address", Kind.TEXT, "localhost:4317", "there is no tracing");
    noted("distributed-tracing-service-name", Kind.TEXT, "etcd", "there is no tracing");
    noted("distributed-tracing-instance-id", Kind.TEXT, "", "there is no tracing");
    noted("distributed-tracing-sampling-rate", Kind.NUMBER, "0", "there is no tracing");
  }

  private void security() {
    group = Group.SECURITY;
    honoured(
        "certs-dir", Kind.FILE, "", "a member's directory of mooring cert; sets the flags of TLS");
    honoured("cert-file", Kind.FILE, "", "certificate of client URLs with https");
    honoured("key-file", Kind.FILE, "", "its private key");
    honoured(
        "trusted-ca-file", Kind.FILE, "", "CAs of client certificates, which are then required");
    honoured(
        "client-cert-auth", Kind.SWITCH, "false", "clients log in as their certificate's name");
    honoured("client-cert-file", Kind.FILE, "", "only checked: nothing connects to client URLs");
    honoured("client-key-file", Kind.FILE, "", "its private key");
    honoured("client-crl-file", Kind.FILE, "", "revoked client certificates");
    honoured("client-cert-allowed-cn", Kind.LIST, "", "common names that clients may have");
    honoured("client-cert-allowed-hostname", Kind.LIST, "", "host names that clients may have");
    honoured("auto-tls", Kind.SWITCH, "false", "make a certificate for client URLs");
    honoured("peer-cert-file", Kind.FILE, "", "certificate of peer URLs with https");
    honoured("peer-key-file", Kind.FILE, "", "its private key");
    honoured(
        "peer-trusted-ca-file", Kind.FILE, "", "CAs of peer certificates, which are then required");
    honoured("peer-client-cert-auth", Kind.SWITCH, "false", "same effect as peer-trusted-ca-file");
    honoured(
        "peer-client-cert-file",
        Kind.FILE,
        "",
        "certificate for connections to members, if not peer-cert-file");
    honoured("peer-client-key-file", Kind.FILE, "", "its private key");
    honoured("peer-crl-file", Kind.FILE, "", "revoked peer certificates");
    honoured("peer-auto-tls", Kind.SWITCH, "false", "make a certificate for peer URLs");
    honoured("peer-cert-allowed-cn", Kind.LIST, "", "common names that peers may have");
    honoured("peer-cert-allowed-hostname", Kind.LIST, "", "host names that peers may have");
    noted(
        "peer-skip-client-san-verification",
        Kind.SWITCH,
        "false",
        "addresses of peers are not compared with their certificates");
    honoured(
        "self-signed-cert-validity", Kind.NUMBER, "1", "years, for auto-tls and peer-auto-tls");
    honoured("cipher-suites", Kind.LIST, "", "cipher suites of TLS 1.2, by their names in Go");
    honoured("tls-min-version", Kind.TEXT, "TLS1.2", "TLS1.2 or TLS1.3");
    honoured("tls-max-version", Kind.TEXT, "", "TLS1.2 or TLS1.3");
    honoured("tls-provider", Kind.TEXT, "auto", "TLS of the listeners: auto, jdk or boringssl");
    honoured("cors", Kind.LIST, "", "web sites whose pages may call this server; *: all");
    honoured("host-whitelist", Kind.LIST, "*", "host names in HTTP requests without TLS; *: all");
    honoured(
        "auth-token",
        Kind.TEXT,
        "simple",
        "simple, or jwt,sign-method=RS256,pub-key=F,priv-key=F,ttl=5m");
    honoured("auth-token-ttl", Kind.NUMBER, "300", "seconds without use that end a simple token");
    honoured("bcrypt-cost", Kind.NUMBER, "10", "work to hash a password, as a power of 2: 4 to 31");
  }

  List<DialectFlags> dialects() {
    return dialects;
  }

  private void dialect(DialectFlags dialect) {
    group = Group.DIALECTS;
    String name = dialect.name();
    honoured(
        "listen-" + name,
        Kind.TEXT,
        "",
        "HOST:PORT, or an https URL, where " + name + " clients are served");
    honoured(name + "-namespace", Kind.TEXT, "default", "the namespace that they see");
    for (DialectFlags.Option option : dialect.options()) {
      honoured(name + "-" + option.name(), option.kind(), option.defaultValue(), option.help());
    }
  }

  private void dns() {
    group = Group.DNS;
    honoured("listen-dns", Kind.TEXT, "", "HOST:PORT where services are answered over UDP and TCP");
    honoured("dns-domain", Kind.TEXT, "mooring", "services are <name>.service.<domain>");
    honoured(
        "dns-datacenter", Kind.TEXT, "dc1", "also answers <name>.service.<datacenter>.<domain>");
    honoured("dns-ttl", Kind.DURATION, "1s", "how long answers may be cached, also negative ones");
    honoured(
        "dns-prefixes",
        Kind.LIST,
        "",
        "key prefixes of the instances to serve (default all; with users, none)");
    honoured(
        "dns-rate-limit", Kind.NUMBER, "1000", "UDP answers a second to one address; 0: no limit");
    honoured("dns-max-udp-bytes", Kind.BYTES, "1232", "largest UDP answer with EDNS: 512 to 16384");
    honoured(
        "dns-max-records",
        Kind.NUMBER,
        "0",
        "records in an answer (BIND takes 100); 0: all that fit");
    honoured(
        "dns-label-owners",
        Kind.LIST,
        "",
        "services that get their DNS label, whichever others map to it");
  }

  private void other() {
    group = Group.OTHER;
    honoured("feature-gates", Kind.LIST, "", "Name=true,...; known names only, all noted");
    honoured("enable-grpc-gateway", Kind.SWITCH, "true", "serve the API as JSON below /v3/");
    honoured("console", Kind.SWITCH, "true", "serve the console at /console/; needs the gateway");
  }

  /** Adds the flags that etcd itself accepts and ignores. */
  private void legacy() {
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
      noted(name, Kind.OPTIONAL, "", "ignored, as etcd does");
    }
  }

  private void honoured(String name, Kind kind, String defaultValue, String help) {
    add(name, kind, defaultValue, Treatment.HONOURED, help);
  }

  private void noted(String name, Kind kind, String defaultValue, String help) {
    add(name, kind, defaultValue, Treatment.NOTED, help);
  }

  private void add(String name, Kind kind, String defaultValue, Treatment treatment, String help) {
    byName.put(name, new Flag(name, kind, defaultValue, group, treatment, help));
  }
}
