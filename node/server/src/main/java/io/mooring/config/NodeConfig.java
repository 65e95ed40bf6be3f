package io.mooring.config;

import io.mooring.api.registry.Regions;
import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import io.mooring.outage.GuardedPrefix;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of one member, with explicit units. Each group of settings is a record
 * that also reads itself from the flags; longer readers are separate classes, such as {@link
 * UrlSettings}. To add a setting, add an entry to {@link FlagCatalogue} and a component here, then
 * use it. All collections are immutable.
 *
 * @param name the member name
 * @param region the region of this process; empty if it has none
 * @param dataDir the data directory
 * @param engine the storage engine name
 * @param urls listen and advertise URLs
 * @param cluster the cluster to bootstrap or join at first startup
 * @param rules rules for elections and membership changes
 * @param limits client limits
 * @param keepalive keepalive pings between clients and the server
 * @param timing Raft and watch intervals
 * @param compaction automatic compaction
 * @param catalogue the service catalog
 * @param http the JSON gateway, the console and browser access
 * @param auth user passwords and tokens
 * @param logs logging and metrics
 * @param audit the audit log
 * @param tls this member's certificates, and which certificates it accepts
 * @param disk the Raft log's location, and whether it is synced
 * @param dns the DNS server
 * @param dialects the enabled compatibility APIs
 * @param warnings server log messages about settings that are ignored or not applied as written
 * @param unknownSettings the subset of warnings that concern unknown names
 */
public record NodeConfig(
    String name,
    String region,
    Path dataDir,
    String engine,
    Urls urls,
    Cluster cluster,
    Rules rules,
    Limits limits,
    Keepalive keepalive,
    Timing timing,
    Compaction compaction,
    CatalogueSettings catalogue,
    Http http,
    Auth auth,
    Logs logs,
    Audit audit,
    TlsSettings tls,
    Disk disk,
    DnsSettings dns,
    List<DialectSettings> dialects,
    List<String> warnings,
    List<UnknownSetting> unknownSettings) {

  /**
   * Reads and validates all settings without modifying any file or opening any socket.
   *
   * @param engines the names of the available storage engines
   * @throws ConfigException if a value is invalid; the message names the first such setting and the
   *     problem
   */
  public static NodeConfig read(Settings settings, Set<String> engines) {
    return read(settings, engines, /* withTls= */ true);
  }

  /**
   * Like {@link #read}, but without TLS, for a command that only works on the data directory. Such
   * a command may see the member's certificates, in a file or in variables, but not the flags with
   * its URLs.
   */
  public static NodeConfig readOffline(Settings settings, Set<String> engines) {
    return read(settings, engines, /* withTls= */ false);
  }

  private static NodeConfig read(Settings settings, Set<String> engines, boolean withTls) {
    String name = readName(settings.get("name"));
    Path dataDir = readDataDir(settings.get("data-dir"), name);
    ClusterSettings cluster = new ClusterSettings(settings, name, dataDir);
    Urls urls = cluster.withPeerUrls(UrlSettings.read(settings));
    checkFeatureGates(settings.get("feature-gates"));
    Cluster initialCluster = cluster.read(urls);
    List<DialectSettings> dialects = DialectSettings.read(settings);
    NodeConfig config =
        new NodeConfig(
            name,
            readRegion(settings.get("region")),
            dataDir,
            settings.get("storage-engine").oneOf(engines.stream().sorted().toList()),
            urls,
            initialCluster,
            Rules.read(settings),
            Limits.read(settings),
            Keepalive.read(settings),
            Timing.read(settings),
            Compaction.read(settings),
            CatalogueSettings.read(settings),
            Http.read(settings, urls),
            AuthSettings.read(settings),
            LogSettings.read(settings),
            Audit.read(settings),
            withTls
                ? TlsSettings.read(settings, dataDir, urls, initialCluster, dialects)
                : TlsSettings.NONE,
            Disk.read(settings, engines),
            DnsSettings.read(settings),
            dialects,
            // These must come last, because reading the other settings adds to them.
            settings.warnings(),
            settings.unknown());
    settings.failIfRejected(); // Values such as auth-token contain names of their own.
    return config;
  }

  private static String readName(Setting setting) {
    if (setting.value().isBlank()) {
      setting.warn("is empty; using " + setting.text());
    }
    // Clients print the name, and it is part of the default data directory path.
    if (setting.text().chars().anyMatch(Character::isISOControl)) {
      throw setting.invalid("must not contain control characters");
    }
    return setting.text();
  }

  private static String readRegion(Setting setting) {
    if (!setting.value().isEmpty() && !Regions.isValidName(setting.value())) {
      throw setting.invalid(Regions.NAME_RULE);
    }
    return setting.value();
  }

  private static Path readDataDir(Setting setting, String name) {
    String path = setting.value().isEmpty() ? name + ".mooring" : setting.value();
    return Check.present(setting.path(path), "the data directory path is empty");
  }

  private static final Set<String> FEATURE_GATES =
      Set.of(
          "AllAlpha",
          "AllBeta",
          "CompactHashCheck",
          "FastLeaseKeepAlive",
          "InitialCorruptCheck",
          "LeaseCheckpoint",
          "LeaseCheckpointPersist",
          "PriorityRequest",
          "SetMemberLocalAddr",
          "StopGRPCServiceOnDefrag",
          "TxnModeWriteWithSharedBuffer");

  /** Feature gates have no effect, and are validated only to catch typos. */
  private static void checkFeatureGates(Setting setting) {
    for (String part : setting.list()) {
      String[] pair = part.split("=", -1);
      if (!FEATURE_GATES.contains(pair[0].strip())) {
        throw setting.invalid("unrecognized feature gate: " + ConfigException.quote(pair[0]));
      }
      if (pair.length != 2 || ValueParser.bool(pair[1]) == null) {
        throw setting.invalid("must be Name=true or Name=false, comma separated");
      }
    }
  }

  /**
   * Listen and advertise URLs. A listen URL has an IP address or {@code localhost}, and a port,
   * which may be 0.
   *
   * @param listenClient one or more URLs for gRPC clients, which also serve HTTP if {@code
   *     listenHttp} is empty
   * @param listenHttp URLs for HTTP clients; may be empty
   * @param advertiseClient one or more client URLs that the cluster publishes
   * @param listenPeer URLs for traffic from other members; empty only for a read replica
   * @param advertisePeer URLs that other members connect to; empty only for a read replica
   * @param listenMetrics URLs that serve only metrics and health endpoints; may be empty
   */
  public record Urls(
      List<URI> listenClient,
      List<URI> listenHttp,
      List<URI> advertiseClient,
      List<URI> listenPeer,
      List<URI> advertisePeer,
      List<URI> listenMetrics) {}

  /**
   * The initial cluster, used at this member's first startup. After a restart, these settings are
   * needed only to admit joining members.
   *
   * @param members peer URLs by member name
   * @param token distinguishes clusters that have the same URLs, because IDs are hashes of the
   *     token and the URLs
   * @param srv the DNS records that list the members, replacing {@code members}; null if unused
   */
  public record Cluster(
      Map<String, List<URI>> members,
      String token,
      State state,
      @Nullable Srv srv,
      @Nullable Discovery discovery) {

    /** The value of {@code initial-cluster-state}: what a member without data does. */
    public enum State {
      NEW,
      EXISTING,
      AUTO,
      JOIN,

      /** Set by {@code read-replica}, which overrides the value. */
      READ_REPLICA
    }

    /** Returns whether this process is a read replica rather than a member. */
    public boolean isReadReplica() {
      return state == State.READ_REPLICA;
    }

    /** Returns whether this member joins after being added with {@code member add}. */
    public boolean joinsExisting() {
      return state == State.EXISTING;
    }

    /**
     * Returns whether this member joins automatically, and admits other members while it is the
     * leader.
     */
    public boolean joinsAutomatically() {
      return state == State.AUTO || state == State.JOIN;
    }

    /**
     * Returns whether this member joins automatically, but only {@code mooring init} can bootstrap
     * the cluster.
     */
    public boolean needsInit() {
      return state == State.JOIN;
    }
  }

  /**
   * DNS SRV discovery.
   *
   * @param domain a domain such as {@code example.com}
   * @param name distinguishes multiple clusters in one domain; may be empty
   */
  public record Srv(String domain, String name) {}

  /**
   * The discovery service: a running cluster in which the members of a new cluster register.
   *
   * @param token identifies the new cluster in the discovery service
   * @param options connection options, keyed by their etcdctl flag names
   * @param timeoutNs the request timeout
   */
  public record Discovery(String token, Map<String, String> options, long timeoutNs) {}

  /** Returns a copy of these settings with different initial members. */
  public NodeConfig withMembers(Map<String, List<URI>> members) {
    return new NodeConfig(
        name,
        region,
        dataDir,
        engine,
        urls,
        new Cluster(Map.copyOf(members), cluster.token, cluster.state, null, null),
        rules,
        limits,
        keepalive,
        timing,
        compaction,
        catalogue,
        http,
        auth,
        logs,
        audit,
        tls,
        disk,
        dns,
        dialects,
        warnings,
        unknownSettings);
  }

  /**
   * Disk settings.
   *
   * @param walDir the Raft log directory; null to keep the log in the data directory
   * @param syncs whether writes wait for fsync; if not, a power failure loses acknowledged writes
   * @param engineExplicit whether the engine is set explicitly; if not, an existing data directory
   *     keeps its engine
   * @param engineOptions engine-specific settings
   */
  public record Disk(
      @Nullable Path walDir, boolean syncs, boolean engineExplicit, EngineOptions engineOptions) {

    private static Disk read(Settings settings, Set<String> engines) {
      Setting walDir = settings.get("wal-dir");
      return new Disk(
          walDir.path(walDir.value()),
          !settings.get("unsafe-no-fsync").isTrue(),
          settings.isSet("storage-engine") && !settings.get("storage-engine").value().isBlank(),
          EngineOptions.read(settings, engines));
    }
  }

  /**
   * Rules for elections and membership changes.
   *
   * @param forceNewCluster whether to turn this member into a single-member cluster, keeping its
   *     data
   * @param movedFrom the name of the member whose data directory was moved here; empty if none
   * @param strictReconfigCheck whether to reject membership changes that could cause a loss of
   *     quorum
   * @param preVote whether a member checks that it can win before it starts an election
   * @param maxLearners the maximum number of learners in the cluster
   */
  public record Rules(
      boolean forceNewCluster,
      String movedFrom,
      boolean strictReconfigCheck,
      boolean preVote,
      int maxLearners) {

    private static Rules read(Settings settings) {
      return new Rules(
          settings.get("force-new-cluster").isTrue(),
          settings.get("moved-from").value(),
          settings.get("strict-reconfig-check").isTrue(),
          settings.get("pre-vote").isTrue(),
          Math.clamp(settings.get("max-learners").number(), 0, Integer.MAX_VALUE));
    }
  }

  /**
   * Client limits.
   *
   * @param quotaBytes the store's live size at which writes are rejected; 0 or negative for no
   *     quota. An engine's own heap limit applies regardless
   * @param maxRequestBytes the maximum request size
   * @param maxTxnOps the maximum number of operations in a transaction
   * @param maxConcurrentStreams the maximum number of streams per connection
   * @param maxConnections the maximum total number of client connections
   * @param maxHeldLogBytes the maximum size of the Raft log that a leader retains for lagging
   *     members
   * @param snapshotSendRateBytes the maximum rate at which a leader sends Raft snapshots, in bytes
   *     per second
   * @param leaseExpiryGuard the percentage of leases that may stop being renewed together before
   *     their expiry is deferred; 0 to never defer it
   * @param guardedPrefixes key prefixes that have their own percentage, including the default rules
   *     for instances
   */
  public record Limits(
      long quotaBytes,
      int maxRequestBytes,
      int maxTxnOps,
      long maxConcurrentStreams,
      int maxConnections,
      long maxHeldLogBytes,
      long snapshotSendRateBytes,
      int leaseExpiryGuard,
      List<GuardedPrefix> guardedPrefixes) {

    /**
     * The upper bound of {@link #maxRequestBytes} on any member, and therefore of a Raft log entry.
     */
    public static final int MAX_REQUEST_BYTES = 64 << 20;

    private static final long MAX_QUOTA_BYTES = 1L << 50;
    private static final long MAX_STREAMS = 4_294_967_295L;

    private static Limits read(Settings settings) {
      settings.get("snapshot-count").number(0, Long.MAX_VALUE); // Validated, but has no effect.
      long streams = settings.get("max-concurrent-streams").number(0, Long.MAX_VALUE);
      return new Limits(
          settings.get("quota-backend-bytes").capped(Long.MIN_VALUE, MAX_QUOTA_BYTES),
          (int) settings.get("max-request-bytes").capped(1, MAX_REQUEST_BYTES),
          settings.get("max-txn-ops").count(),
          streams == 0 ? MAX_STREAMS : Math.min(streams, MAX_STREAMS),
          (int) settings.get("max-connections").number(1, 1 << 24),
          settings.get("max-held-log-bytes").number(0, 1L << 50),
          settings.get("snapshot-send-rate-bytes").number(1 << 20, 1L << 40),
          (int) settings.get("lease-expiry-guard").number(0, 100),
          guardedPrefixes(settings));
    }

    private static List<GuardedPrefix> guardedPrefixes(Settings settings) {
      Setting setting = settings.get("lease-expiry-guard-prefixes");
      List<GuardedPrefix> prefixes = new ArrayList<>();
      for (String text : setting.list()) {
        GuardedPrefix prefix = GuardedPrefix.parse(text);
        if (prefix == null) {
          throw setting.invalid(
              "each entry must be PREFIX=PERCENT or PREFIX*=PERCENT with a percentage from 1 to 99,"
                  + " such as /services/*=50");
        }
        prefixes.add(prefix);
      }
      if (settings.get("instance-expiry-guard").isTrue()) {
        prefixes.addAll(GuardedPrefix.INSTANCES);
      }
      return prefixes.stream().distinct().toList();
    }
  }

  /**
   * Keepalive pings on client connections.
   *
   * @param minTimeNs the minimum time between a client's pings; 0 for gRPC's default of 5 minutes
   * @param intervalNs the idle time after which the server pings a client; 0 disables pings
   * @param timeoutNs the time within which the client must respond; 0 disables pings
   */
  public record Keepalive(long minTimeNs, long intervalNs, long timeoutNs) {

    private static Keepalive read(Settings settings) {
      return new Keepalive(
          settings.get("grpc-keepalive-min-time").durationNs(),
          settings.get("grpc-keepalive-interval").durationNs(),
          settings.get("grpc-keepalive-timeout").durationNs());
    }
  }

  /**
   * Raft and watch intervals.
   *
   * @param heartbeatMs the time between the leader's heartbeats
   * @param electionTimeoutMs the time without a leader after which a member starts an election
   * @param progressNotifyNs the time between progress notifications on idle watches
   */
  public record Timing(long heartbeatMs, long electionTimeoutMs, long progressNotifyNs) {

    /** As in etcd, shorter intervals are raised to this minimum. */
    private static final long MIN_PROGRESS_NOTIFY_NS = 100_000_000;

    private static Timing read(Settings settings) {
      long heartbeatMs = settings.get("heartbeat-interval").number(1, 10_000);
      Setting election = settings.get("election-timeout");
      long electionTimeoutMs = election.number(1, 50_000);
      if (electionTimeoutMs < 5 * heartbeatMs) {
        throw election.invalid("must be at least 5 times heartbeat-interval (" + heartbeatMs + ")");
      }
      long progressNs = settings.get("watch-progress-notify-interval").durationOrDefaultNs();
      return new Timing(
          heartbeatMs, electionTimeoutMs, Math.max(MIN_PROGRESS_NOTIFY_NS, progressNs));
    }

    public long electionTimeoutNs() {
      return TimeUnit.MILLISECONDS.toNanos(electionTimeoutMs);
    }
  }

  /**
   * Automatic compaction.
   *
   * @param retention how much history to keep, in the unit that the mode defines
   * @param bySpace whether to compact the oldest history when space runs low, in any mode
   */
  public record Compaction(CompactionMode mode, long retention, boolean bySpace) {

    /**
     * The revision is sampled ten times per period, so a shorter period would keep the event loop
     * busy.
     */
    private static final long MIN_PERIOD_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private static Compaction read(Settings settings) {
      String mode = settings.get("auto-compaction-mode").oneOf(List.of("periodic", "revision"));
      Setting retention = settings.get("auto-compaction-retention");
      boolean bySpace = settings.get("auto-compaction-by-space").isTrue();
      return mode.equals("periodic")
          ? of(CompactionMode.PERIODIC, readPeriodNs(retention), bySpace)
          : of(CompactionMode.REVISION, readRevisions(retention), bySpace);
    }

    private static Compaction of(CompactionMode mode, long retention, boolean bySpace) {
      return new Compaction(retention == 0 ? CompactionMode.OFF : mode, retention, bySpace);
    }

    /** A number without a unit means hours. */
    private static long readPeriodNs(Setting setting) {
      Long hours = parseCount(setting);
      Long ns =
          hours == null ? GoDuration.parse(setting.text()) : (Long) TimeUnit.HOURS.toNanos(hours);
      if (ns == null) {
        throw setting.invalid("must be a non-negative number of hours, or a duration such as 10m");
      }
      if (ns < 0) {
        setting.warn("is negative; periodic compaction is disabled");
      } else if (ns > 0 && ns < MIN_PERIOD_NS) {
        setting.warn("raised to the minimum of 10ms");
      }
      return ns <= 0 ? 0 : Math.clamp(ns, MIN_PERIOD_NS, Setting.MAX_DURATION_NS);
    }

    private static long readRevisions(Setting setting) {
      Long revisions = parseCount(setting);
      if (revisions != null) {
        return revisions;
      }
      // For a duration, etcd keeps one revision per nanosecond, which in effect is all of them.
      if (GoDuration.parse(setting.text()) == null) {
        throw setting.invalid("must be a non-negative number of revisions");
      }
      setting.warn(
          "is not a number of revisions, which auto-compaction-mode requires; compaction is"
              + " disabled");
      return 0;
    }

    /**
     * Parses a non-negative number, or returns null. For this setting, etcd reads 010 as decimal.
     */
    private static @Nullable Long parseCount(Setting setting) {
      Long number = ValueParser.wholeNumber(setting.text().replaceFirst("^\\+?0+(?=[0-9])", ""));
      return number == null || number < 0 ? null : number;
    }
  }

  /** The unit of {@link Compaction#retention}. */
  public enum CompactionMode {
    /** Nothing is compacted automatically. */
    OFF,
    /** Retention is in nanoseconds. */
    PERIODIC,
    /** Retention is a number of revisions. */
    REVISION
  }

  /**
   * What is served over HTTP, and which web pages may access it.
   *
   * @param gateway whether the JSON gateway is enabled
   * @param console whether the console is served; its pages call the gateway
   * @param origins the origins whose pages may call this server, such as {@code
   *     https://console.example}; {@code *} for all
   * @param hosts the host names accepted in requests without TLS; {@code *} for all
   * @param browserHosts the host names that browsers may use without TLS; {@code *} for all
   */
  public record Http(
      boolean gateway,
      boolean console,
      Set<String> origins,
      Set<String> hosts,
      Set<String> browserHosts) {

    private static Http read(Settings settings, Urls urls) {
      Set<String> hosts = Set.copyOf(settings.get("host-whitelist").list());
      boolean gateway = settings.get("enable-grpc-gateway").isTrue();
      return new Http(
          gateway,
          settings.get("console").isTrue() && gateway,
          readOrigins(settings.get("cors")),
          hosts.isEmpty() ? Set.of("*") : hosts,
          readBrowserHosts(settings.get("browser-hosts"), hosts, urls));
    }

    /** Adds the names that other settings already declare to be this member's. */
    private static Set<String> readBrowserHosts(Setting setting, Set<String> whitelist, Urls urls) {
      Set<String> names = new HashSet<>(whitelist);
      names.remove("*");
      for (URI url : urls.advertiseClient()) {
        if (MemberUrl.socketPath(url) == null) {
          names.add(MemberUrl.host(url));
        }
      }
      for (String name : setting.list()) {
        if (!name.matches("\\*|[\\w.-]+")) {
          throw setting.invalid("must be * or a list of host names, without schemes or ports");
        }
        names.add(name);
      }
      return Set.copyOf(names);
    }

    private static Set<String> readOrigins(Setting setting) {
      Set<String> origins = new HashSet<>();
      for (String text : setting.list()) {
        String origin = UrlSettings.origin(setting, text);
        if (origin.matches("\\*|https?://[^/?#@\\s]+")) {
          origins.add(origin);
        } else if (origin.matches("unixs?:.*")) {
          setting.warn("a Unix socket is not an origin and is ignored");
        } else {
          throw setting.invalid(
              "must be * or a list of origins such as https://console.example:8443");
        }
      }
      return Set.copyOf(origins);
    }
  }

  /**
   * Password and token settings.
   *
   * @param bcryptCost the base-2 logarithm of the work to hash a password; not range-checked here
   * @param tokenTtlNs the idle time after which a simple token expires
   * @param jwt the settings for signed tokens; null for simple tokens
   */
  public record Auth(int bcryptCost, long tokenTtlNs, @Nullable Jwt jwt) {}

  /**
   * Settings for signed tokens.
   *
   * @param algorithm a name such as RS256
   * @param publicKey the key file for verifying tokens
   * @param privateKey the key file for signing tokens; null if this member only verifies them
   * @param ttlNs how long a token is valid
   */
  public record Jwt(
      String algorithm, @Nullable Path publicKey, @Nullable Path privateKey, long ttlNs) {}

  /**
   * Audit log settings.
   *
   * @param file null if auditing is disabled
   * @param leasedKeys whether to record leases, and puts with a lease
   */
  public record Audit(@Nullable Path file, boolean leasedKeys) {

    static Audit read(Settings settings) {
      Setting log = settings.get("audit-log");
      Path file = log.path(log.text());
      Setting leasedKeys = settings.get("audit-log-leased-keys");
      if (file == null && leasedKeys.isTrue()) {
        leasedKeys.warn("has no effect without audit-log");
      }
      return new Audit(file, leasedKeys.isTrue());
    }
  }

  /**
   * Logging and metrics settings.
   *
   * @param level the minimum level to log, by its Log4j name
   * @param format the line format
   * @param outputs {@code stderr}, {@code stdout} or file paths
   * @param extensiveMetrics whether call durations are measured
   * @param slow the thresholds for logging slow requests
   * @param rotation when log files are rotated; null if rotation is disabled
   */
  public record Logs(
      String level,
      Format format,
      List<String> outputs,
      boolean extensiveMetrics,
      SlowThresholds slow,
      @Nullable LogRotation rotation) {

    /** Line formats. */
    public enum Format {
      /** {@link #CONSOLE} if the output is a terminal, and {@link #JSON} otherwise. */
      AUTO,
      /** One JSON object per line, in zap's format. */
      JSON,
      /** Human-readable text. */
      CONSOLE
    }

    /** Returns a copy of these settings with a different minimum level. */
    public Logs withLevel(String other) {
      return new Logs(other, format, outputs, extensiveMetrics, slow, rotation);
    }

    /**
     * Thresholds above which an operation is logged as slow, in nanoseconds.
     *
     * @param requestNs for a whole request, from arrival to response
     * @param applyNs for applying one command, or executing one read
     */
    public record SlowThresholds(long requestNs, long applyNs) {}
  }
}
