package io.mooring.config;

import io.mooring.base.Check;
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
 * All settings of one member, checked and with units. Each group has its own record, and beside it
 * the code that reads the group from the flags; longer ones have a class, such as {@link
 * UrlSettings}. A new setting needs a line in {@link FlagCatalogue}, a component here, and the
 * class that uses it. Collections are immutable.
 *
 * @param name name of the member
 * @param dataDir data directory
 * @param engine name of the storage engine
 * @param urls addresses
 * @param cluster the cluster that a first start creates or joins
 * @param rules rules for elections and for changes of members
 * @param limits limits for clients
 * @param keepalive pings between clients and the server
 * @param timing intervals of Raft and of watches
 * @param compaction automatic compaction
 * @param catalogue the catalogue of services
 * @param http the JSON gateway, the console, and what browsers may do
 * @param auth passwords and tokens of users
 * @param logs log output and metrics
 * @param audit the audit log
 * @param tls certificates, and which ones of others are accepted
 * @param disk where the log is, and whether it is synced
 * @param dns the DNS server
 * @param dialects the protocols of other registries that are turned on
 * @param warnings for the log: settings that are ignored, or used otherwise than they are written
 * @param unknownSettings those of the warnings that are about an unknown name
 */
public record NodeConfig(
    String name,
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
   * Reads and checks all settings. Changes no file and opens no socket.
   *
   * @param engines names of the available storage engines
   * @throws ConfigException names the first setting with an invalid value, and the rule
   */
  public static NodeConfig read(Settings settings, Set<String> engines) {
    String name = readName(settings.get("name"));
    Path dataDir = readDataDir(settings.get("data-dir"), name);
    ClusterSettings cluster = new ClusterSettings(settings, name, dataDir);
    Urls urls = cluster.withAdvertisedPeers(UrlSettings.read(settings));
    checkFeatureGates(settings.get("feature-gates"));
    List<DialectSettings> dialects = DialectSettings.read(settings);
    return new NodeConfig(
        name,
        dataDir,
        settings.get("storage-engine").oneOf(engines.stream().sorted().toList()),
        urls,
        cluster.read(urls),
        Rules.read(settings),
        Limits.read(settings),
        Keepalive.read(settings),
        Timing.read(settings),
        Compaction.read(settings),
        CatalogueSettings.read(settings),
        Http.read(settings),
        AuthSettings.read(settings),
        LogSettings.read(settings),
        Audit.read(settings),
        TlsSettings.read(settings, dataDir, urls, dialects),
        Disk.read(settings, engines),
        DnsSettings.read(settings),
        dialects,
        // These come last, since reading the others adds to them.
        settings.warnings(),
        settings.unknown());
  }

  private static String readName(Setting setting) {
    if (setting.value().isBlank()) {
      setting.warn("is empty; using " + setting.text());
    }
    // Clients print the name, and it is a part of the default path of the data directory.
    if (setting.text().chars().anyMatch(Character::isISOControl)) {
      throw setting.refuse("must not contain control characters");
    }
    return setting.text();
  }

  private static Path readDataDir(Setting setting, String name) {
    String path = setting.value().isEmpty() ? name + ".mooring" : setting.value();
    return Check.present(setting.path(path), "an empty path");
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

  /** Feature gates have no effect; they are checked so that a typing error is found. */
  private static void checkFeatureGates(Setting setting) {
    for (String part : setting.list()) {
      String[] pair = part.split("=", -1);
      if (!FEATURE_GATES.contains(pair[0].strip())) {
        throw setting.refuse("unrecognized feature gate: " + ConfigException.quote(pair[0]));
      }
      if (pair.length != 2 || Spellings.bool(pair[1]) == null) {
        throw setting.refuse("must be Name=true or Name=false, comma separated");
      }
    }
  }

  /**
   * Addresses. Listen URLs have an IP address or {@code localhost} and a port, which may be 0.
   *
   * @param listenClient gRPC for clients, one or more; also HTTP when {@code listenHttp} is empty
   * @param listenHttp HTTP for clients, may be empty
   * @param advertiseClient the client URLs that the cluster publishes, one or more
   * @param listenPeer for other members, one or more
   * @param advertisePeer the URLs at which other members connect, one or more
   * @param listenMetrics metrics and health alone, may be empty
   */
  public record Urls(
      List<URI> listenClient,
      List<URI> listenHttp,
      List<URI> advertiseClient,
      List<URI> listenPeer,
      List<URI> advertisePeer,
      List<URI> listenMetrics) {}

  /**
   * The cluster at the first start of this member. Later starts need it only to let newcomers in.
   *
   * @param members peer URLs by member name
   * @param token distinguishes clusters with the same URLs: the ids are hashes of both
   * @param srv where DNS names the members, which then replace {@code members}; null for nowhere
   */
  public record Cluster(
      Map<String, List<URI>> members,
      String token,
      State state,
      @Nullable Srv srv,
      @Nullable Discovery discovery) {

    /** What a member without data does: initial-cluster-state. */
    public enum State {
      NEW,
      EXISTING,
      AUTO,
      JOIN
    }

    /** Whether this member takes the place that "member add" has made for it. */
    public boolean existing() {
      return state == State.EXISTING;
    }

    /** Whether this member finds its place by itself, and lets others in while it leads. */
    public boolean auto() {
      return state == State.AUTO || state == State.JOIN;
    }

    /** Whether it finds its place by itself, but only {@code mooring init} founds its cluster. */
    public boolean needsInit() {
      return state == State.JOIN;
    }
  }

  /**
   * Service records of DNS.
   *
   * @param domain such as {@code example.com}
   * @param name distinguishes several clusters in one domain; may be empty
   */
  public record Srv(String domain, String name) {}

  /**
   * A running cluster in which the members of a new one register.
   *
   * @param token name of the new cluster there
   * @param options of the connection, by the names that etcdctl has for them
   * @param timeoutNs time for a request
   */
  public record Discovery(String token, Map<String, String> options, long timeoutNs) {}

  /** Returns these settings with other members at the first start. */
  public NodeConfig withMembers(Map<String, List<URI>> members) {
    return new NodeConfig(
        name,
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
   * How the member uses the disk.
   *
   * @param walDir directory of the log; null for one inside the data directory
   * @param syncs whether a write waits until the disk has it; without this, a power failure loses
   *     writes that were answered
   * @param engineGiven whether a setting names the engine; otherwise a data directory keeps its own
   * @param engineOptions the engine's own settings
   */
  public record Disk(
      @Nullable Path walDir, boolean syncs, boolean engineGiven, EngineOptions engineOptions) {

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
   * Rules for elections and for changes of members.
   *
   * @param forceNewCluster make this member the only one of its cluster, keeping its data
   * @param movedFrom name of the member whose data directory has moved here; empty for none
   * @param strictReconfigCheck refuse changes of members that may cost the quorum
   * @param preVote let a member ask whether it can win before it starts an election
   * @param maxLearners learners that the cluster may have at once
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
          (int) Math.max(0, Math.min(Integer.MAX_VALUE, settings.get("max-learners").number())));
    }
  }

  /**
   * Limits for clients.
   *
   * @param quotaBytes live bytes of the store at which writes are refused; 0 for the engine's
   *     default, negative for no quota
   * @param maxRequestBytes size of a request
   * @param maxTxnOps operations in a transaction
   * @param maxConcurrentStreams streams of one connection
   * @param maxConnections connections of all clients
   * @param maxHeldLogBytes log that a leader keeps for members that are behind
   * @param snapshotSendRateBytes bytes of snapshots that a leader sends to members in a second
   * @param leaseExpiryGuard share of the leases, in per cent, that may run out together before
   *     their expiry is held; 0 to never hold it
   * @param guardedPrefixes prefixes that have such a share of their own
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

    /** The largest {@link #maxRequestBytes} of any member, and so the largest log entry. */
    public static final int MAX_REQUEST_BYTES = 64 << 20;

    private static final long MAX_QUOTA_BYTES = 1L << 50;
    private static final long MAX_STREAMS = 4_294_967_295L;

    private static Limits read(Settings settings) {
      settings.get("snapshot-count").number(0, Long.MAX_VALUE); // checked, but without effect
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
          guardedPrefixes(settings.get("lease-expiry-guard-prefixes")));
    }

    private static List<GuardedPrefix> guardedPrefixes(Setting setting) {
      List<GuardedPrefix> prefixes = new ArrayList<>();
      for (String text : setting.list()) {
        GuardedPrefix prefix = GuardedPrefix.parse(text);
        if (prefix == null) {
          throw setting.refuse(
              "each entry must be PREFIX=PERCENT or PREFIX*=PERCENT with a percentage from 1 to 99,"
                  + " such as /services/*=50");
        }
        prefixes.add(prefix);
      }
      return prefixes.stream().distinct().toList();
    }
  }

  /**
   * Pings on client connections.
   *
   * @param minTimeNs clients may not ping more often; 0 for gRPC's default of 5 minutes
   * @param intervalNs time without data after which the server pings a client; 0 for never
   * @param timeoutNs time in which the client must answer; 0 for no pings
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
   * Intervals of Raft and of watches.
   *
   * @param heartbeatMs time between heartbeats of the leader
   * @param electionTimeoutMs time without a leader after which a member starts an election
   * @param progressNotifyNs time between progress notifications on idle watches
   */
  public record Timing(long heartbeatMs, long electionTimeoutMs, long progressNotifyNs) {

    /** Etcd raises shorter intervals to this one. */
    private static final long MIN_PROGRESS_NOTIFY_NS = 100_000_000;

    private static Timing read(Settings settings) {
      long heartbeatMs = settings.get("heartbeat-interval").number(1, 10_000);
      Setting election = settings.get("election-timeout");
      long electionTimeoutMs = election.number(1, 50_000);
      if (electionTimeoutMs < 5 * heartbeatMs) {
        throw election.refuse("must be at least 5 times heartbeat-interval (" + heartbeatMs + ")");
      }
      long progressNs = settings.get("watch-progress-notify-interval").durationOrDefaultNs();
      return new Timing(
          heartbeatMs, electionTimeoutMs, Math.max(MIN_PROGRESS_NOTIFY_NS, progressNs));
    }

    /** The election timeout in nanoseconds. */
    public long electionTimeoutNs() {
      return TimeUnit.MILLISECONDS.toNanos(electionTimeoutMs);
    }
  }

  /**
   * Automatic compaction.
   *
   * @param retention how much history is kept, in the unit of the mode
   * @param bySpace whether the oldest history is dropped when it does not fit, in any mode
   */
  public record Compaction(CompactionMode mode, long retention, boolean bySpace) {

    /** The revision is sampled ten times in a period, which must leave the loop some rest. */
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
      Long hours = count(setting);
      Long ns =
          hours == null ? GoDuration.parse(setting.text()) : (Long) TimeUnit.HOURS.toNanos(hours);
      if (ns == null) {
        throw setting.refuse("must be a non-negative number of hours, or a duration such as 10m");
      }
      if (ns < 0) {
        setting.warn("is negative; compaction is disabled");
      } else if (ns > 0 && ns < MIN_PERIOD_NS) {
        setting.warn("raised to the minimum of 10ms");
      }
      return ns <= 0 ? 0 : Math.max(MIN_PERIOD_NS, Math.min(ns, Setting.MAX_DURATION_NS));
    }

    private static long readRevisions(Setting setting) {
      Long revisions = count(setting);
      if (revisions != null) {
        return revisions;
      }
      // etcd keeps as many revisions as the duration has nanoseconds: all of them.
      if (GoDuration.parse(setting.text()) == null) {
        throw setting.refuse("must be a non-negative number of revisions");
      }
      setting.warn(
          "is not a number of revisions, which auto-compaction-mode requires; compaction is"
              + " disabled");
      return 0;
    }

    /** Returns a number of 0 or more, or null. In this setting etcd reads 010 as ten. */
    private static @Nullable Long count(Setting setting) {
      Long number = Spellings.wholeNumber(setting.text().replaceFirst("^\\+?0+(?=[0-9])", ""));
      return number == null || number < 0 ? null : number;
    }
  }

  /** Unit of {@link Compaction#retention}. */
  public enum CompactionMode {
    /** Nothing is compacted automatically. */
    OFF,
    /** Retention is in nanoseconds. */
    PERIODIC,
    /** Retention is a number of revisions. */
    REVISION
  }

  /**
   * What is served over HTTP, and to which web pages.
   *
   * @param gateway whether the API is served as JSON
   * @param console whether the console is served; its pages call the gateway
   * @param origins web sites whose pages may call this server, such as {@code
   *     https://console.example}; {@code *} for all
   * @param hosts host names that requests without TLS may have; {@code *} for all
   */
  public record Http(boolean gateway, boolean console, Set<String> origins, Set<String> hosts) {

    private static Http read(Settings settings) {
      Set<String> hosts = Set.copyOf(settings.get("host-whitelist").list());
      boolean gateway = settings.get("enable-grpc-gateway").isTrue();
      return new Http(
          gateway,
          settings.get("console").isTrue() && gateway,
          readOrigins(settings.get("cors")),
          hosts.isEmpty() ? Set.of("*") : hosts);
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
          throw setting.refuse(
              "must be * or a list of origins such as https://console.example:8443");
        }
      }
      return Set.copyOf(origins);
    }
  }

  /**
   * Passwords and tokens of users.
   *
   * @param bcryptCost work to hash a password, as a power of two; any value
   * @param tokenTtlNs how long a simple token lives without being used
   * @param jwt settings of signed tokens; null for simple ones
   */
  public record Auth(int bcryptCost, long tokenTtlNs, @Nullable Jwt jwt) {}

  /**
   * Signed tokens.
   *
   * @param algorithm such as RS256
   * @param publicKey file of the key that checks tokens
   * @param privateKey file of the key that signs tokens; null if this member only checks them
   * @param ttlNs how long a token is valid
   */
  public record Jwt(
      String algorithm, @Nullable Path publicKey, @Nullable Path privateKey, long ttlNs) {}

  /**
   * The audit log.
   *
   * @param file null for none
   * @param leasedKeys whether leases, and puts with a lease, are recorded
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
   * Log output and metrics.
   *
   * @param level lowest level that is written, as Log4j names it
   * @param format of each line
   * @param outputs {@code stderr}, {@code stdout} or file paths
   * @param extensiveMetrics whether the durations of calls are measured
   * @param slow which requests are logged as slow
   * @param rotation when a log file is replaced by a new one; null for never
   */
  public record Logs(
      String level,
      Format format,
      List<String> outputs,
      boolean extensiveMetrics,
      Slow slow,
      @Nullable LogRotation rotation) {

    /** The forms of a line. */
    public enum Format {
      /** {@link #CONSOLE} for an output that is a terminal, and {@link #JSON} for any other. */
      AUTO,
      /** An object like those of zap. */
      JSON,
      /** Text for people. */
      CONSOLE
    }

    /** Returns these settings with another lowest level. */
    public Logs withLevel(String other) {
      return new Logs(other, format, outputs, extensiveMetrics, slow, rotation);
    }

    /**
     * Durations above which something is logged, in nanoseconds.
     *
     * @param requestNs of a request, from arrival to answer
     * @param applyNs of applying one command, or of reading for one request
     */
    public record Slow(long requestNs, long applyNs) {}
  }
}
