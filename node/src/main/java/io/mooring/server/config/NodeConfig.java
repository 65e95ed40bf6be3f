package io.mooring.server.config;

import io.mooring.base.Check;
import io.mooring.lease.GuardedPrefix;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All settings of one member, checked and with units. Each group has its own record, and beside it
 * the code that reads the group from the flags. A new setting needs a line in {@link
 * FlagCatalogue}, a component here, and the class that uses it. Collections are immutable.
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
 * @param http the JSON gateway, and what browsers may do
 * @param auth passwords and tokens of users
 * @param logs log output and metrics
 * @param tls certificates, and which ones of others are accepted
 * @param disk where the log is, and whether it is synced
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
    Http http,
    Auth auth,
    Logs logs,
    TlsSettings tls,
    Disk disk) {

  /**
   * Reads and checks all settings. Touches neither disk nor network.
   *
   * @param engines names of the available storage engines
   * @throws ConfigException names the first setting with an invalid value, and the rule
   */
  public static NodeConfig read(Settings settings, Set<String> engines) {
    String name = readName(settings.get("name"));
    Path dataDir = readDataDir(settings.get("data-dir"), name);
    Urls urls = Urls.read(settings);
    checkFeatureGates(settings.get("feature-gates"));
    return new NodeConfig(
        name,
        dataDir,
        readEngine(settings.get("storage-engine"), engines),
        urls,
        Cluster.read(settings, name, urls),
        Rules.read(settings),
        Limits.read(settings),
        Keepalive.read(settings),
        Timing.read(settings),
        Compaction.read(settings),
        Http.read(settings),
        Auth.read(settings),
        Logs.read(settings),
        TlsSettings.read(settings, dataDir, urls),
        Disk.read(settings));
  }

  private static String readName(Setting setting) {
    if (!setting.value().matches("[^\\s=,/\\p{Cntrl}]+")) {
      throw setting.refuse("must not be empty nor contain space, '=', ',' or '/'");
    }
    return setting.value();
  }

  private static Path readDataDir(Setting setting, String name) {
    String path = setting.value().isEmpty() ? name + ".mooring" : setting.value();
    return Check.present(setting.path(path), "an empty path");
  }

  private static String readEngine(Setting setting, Set<String> engines) {
    if (!engines.contains(setting.value())) {
      String known = String.join(", ", engines.stream().sorted().toList());
      throw setting.refuse("must be one of " + known + Nearest.hint(setting.value(), engines, ""));
    }
    return setting.value();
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
    if (setting.value().isEmpty()) {
      return;
    }
    for (String part : setting.value().split(",", -1)) {
      String[] pair = part.strip().split("=", -1);
      if (!FEATURE_GATES.contains(pair[0])) {
        throw setting.refuse("unrecognized feature gate: " + pair[0]);
      }
      if (pair.length != 2 || !Set.of("true", "false").contains(pair[1])) {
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
      List<URI> listenMetrics) {

    private static Urls read(Settings settings) {
      List<URI> listenClient = settings.get("listen-client-urls").listenUrls();
      if (settings.isSet("listen-client-urls") && !settings.isSet("advertise-client-urls")) {
        throw ConfigException.of(
            "--advertise-client-urls is required when --listen-client-urls is set explicitly");
      }
      return new Urls(
          listenClient,
          optional(settings.get("listen-client-http-urls")),
          settings.get("advertise-client-urls").urls(),
          settings.get("listen-peer-urls").listenUrls(),
          settings.get("initial-advertise-peer-urls").urls(),
          optional(settings.get("listen-metrics-urls")));
    }

    private static List<URI> optional(Setting setting) {
      return setting.value().isEmpty() ? List.of() : setting.listenUrls();
    }
  }

  /**
   * The cluster at the first start of this member; later starts ignore it.
   *
   * @param members peer URLs by member name
   * @param token distinguishes clusters with the same URLs: the ids are hashes of both
   * @param existing whether this member joins a running cluster instead of creating one
   * @param srv where DNS names the members, which then replace {@code members}; null for nowhere
   */
  public record Cluster(
      Map<String, List<URI>> members,
      String token,
      boolean existing,
      @Nullable Srv srv,
      @Nullable Registry registry) {

    private static Cluster read(Settings settings, String name, NodeConfig.Urls urls) {
      String state = settings.get("initial-cluster-state").value();
      if (!Set.of("new", "existing").contains(state)) {
        throw settings.get("initial-cluster-state").refuse("must be new or existing");
      }
      Setting members = settings.get("initial-cluster");
      Registry registry = Registry.read(settings);
      return new Cluster(
          members.value().isEmpty() ? Map.of(name, urls.advertisePeer) : readMembers(members),
          registry == null ? settings.get("initial-cluster-token").value() : registry.token,
          state.equals("existing"),
          readSrv(settings, members),
          registry);
    }

    private static @Nullable Srv readSrv(Settings settings, Setting members) {
      Setting domain = settings.get("discovery-srv");
      if (domain.value().isEmpty()) {
        return null;
      }
      if (!members.value().isEmpty()) {
        throw domain.refuse("cannot be set together with initial-cluster");
      }
      if (!domain.value().matches("[A-Za-z0-9_.-]+")) {
        throw domain.refuse("must be a domain such as example.com");
      }
      return new Srv(domain.value(), settings.get("discovery-srv-name").value());
    }

    private static Map<String, List<URI>> readMembers(Setting setting) {
      Map<String, List<URI>> members = new LinkedHashMap<>();
      Set<URI> seen = new HashSet<>();
      for (String part : setting.value().split(",", -1)) {
        int equals = part.indexOf('=');
        if (equals <= 0) {
          throw setting.refuse("must be name=url[,name=url...]");
        }
        URI url = setting.url(part.substring(equals + 1).strip());
        if (!seen.add(url)) {
          throw setting.refuse("initial cluster " + setting.value() + " has duplicate url");
        }
        // A member with several URLs has its name several times.
        members.computeIfAbsent(part.substring(0, equals).strip(), n -> new ArrayList<>()).add(url);
      }
      members.replaceAll((memberName, urls) -> List.copyOf(urls));
      return Map.copyOf(members);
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
  public record Registry(String token, Map<String, String> options, long timeoutNs) {

    private static @Nullable Registry read(Settings settings) {
      Setting endpoints = settings.get("discovery-endpoints");
      Setting token = settings.get("discovery-token");
      if (endpoints.value().isEmpty() && token.value().isEmpty()) {
        return null;
      }
      if (endpoints.value().isEmpty()) {
        throw token.refuse("needs discovery-endpoints, too");
      }
      if (token.value().isEmpty()) {
        throw endpoints.refuse("needs discovery-token, too");
      }
      for (String other : List.of("initial-cluster", "discovery-srv")) {
        if (!settings.get(other).value().isEmpty()) {
          throw endpoints.refuse("cannot be set together with " + other);
        }
      }
      if (endpoints.value().contains("@")) {
        throw endpoints.refuse("must not contain a user: set discovery-user");
      }
      Map<String, String> options = new HashMap<>();
      for (String option :
          List.of(
              "endpoints",
              "cacert",
              "cert",
              "key",
              "insecure-skip-tls-verify",
              "user",
              "password")) {
        String value = settings.get("discovery-" + option).value();
        if (!value.isEmpty()) {
          options.put(option, value);
        }
      }
      return new Registry(
          token.value(),
          Map.copyOf(options),
          settings.get("discovery-request-timeout").durationNs());
    }
  }

  /** Returns these settings with other members at the first start. */
  public NodeConfig withMembers(Map<String, List<URI>> members) {
    return new NodeConfig(
        name,
        dataDir,
        engine,
        urls,
        new Cluster(Map.copyOf(members), cluster.token, cluster.existing, null, null),
        rules,
        limits,
        keepalive,
        timing,
        compaction,
        http,
        auth,
        logs,
        tls,
        disk);
  }

  /**
   * How the member uses the disk.
   *
   * @param walDir directory of the log; null for one inside the data directory
   * @param syncs whether a write waits until the disk has it; without this, a power failure loses
   *     writes that were answered
   * @param engineGiven whether a setting names the engine; otherwise a data directory keeps its own
   */
  public record Disk(@Nullable Path walDir, boolean syncs, boolean engineGiven) {

    private static Disk read(Settings settings) {
      Setting walDir = settings.get("wal-dir");
      return new Disk(
          walDir.path(walDir.value()),
          !settings.get("unsafe-no-fsync").isTrue(),
          settings.isSet("storage-engine"));
    }
  }

  /**
   * Rules for elections and for changes of members.
   *
   * @param forceNewCluster make this member the only one of its cluster, keeping its data
   * @param strictReconfigCheck refuse changes of members that may cost the quorum
   * @param preVote let a member ask whether it can win before it starts an election
   * @param maxLearners learners that the cluster may have at once
   */
  public record Rules(
      boolean forceNewCluster, boolean strictReconfigCheck, boolean preVote, int maxLearners) {

    private static Rules read(Settings settings) {
      return new Rules(
          settings.get("force-new-cluster").isTrue(),
          settings.get("strict-reconfig-check").isTrue(),
          settings.get("pre-vote").isTrue(),
          (int) settings.get("max-learners").number(0, 1_000));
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

    private static Limits read(Settings settings) {
      settings.get("snapshot-count").number(0, Long.MAX_VALUE); // checked, but without effect
      return new Limits(
          settings.get("quota-backend-bytes").number(Long.MIN_VALUE, 1L << 50),
          (int) settings.get("max-request-bytes").number(1, 64 << 20),
          (int) settings.get("max-txn-ops").number(1, 1 << 20),
          settings.get("max-concurrent-streams").number(1, 4_294_967_295L),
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
              "each entry must be PREFIX=PERCENT or PREFIX*=PERCENT with 1 to 99 per cent,"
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

    /** Etcd uses this interval when the setting is 0. */
    private static final long DEFAULT_PROGRESS_NOTIFY_NS = 600_000_000_000L;

    private static Timing read(Settings settings) {
      long heartbeatMs = settings.get("heartbeat-interval").number(1, 10_000);
      Setting election = settings.get("election-timeout");
      long electionTimeoutMs = election.number(1, 50_000);
      if (electionTimeoutMs < 5 * heartbeatMs) {
        throw election.refuse("must be at least 5 times heartbeat-interval (" + heartbeatMs + ")");
      }
      long progressNs = settings.get("watch-progress-notify-interval").durationNs();
      return new Timing(
          heartbeatMs,
          electionTimeoutMs,
          progressNs == 0
              ? DEFAULT_PROGRESS_NOTIFY_NS
              : Math.max(MIN_PROGRESS_NOTIFY_NS, progressNs));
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
   */
  public record Compaction(CompactionMode mode, long retention) {

    private static final long MAX_HOURS = 2_000_000;

    private static Compaction read(Settings settings) {
      Setting mode = settings.get("auto-compaction-mode");
      Setting retention = settings.get("auto-compaction-retention");
      return switch (mode.value()) {
        case "periodic" -> of(CompactionMode.PERIODIC, readPeriodNs(retention));
        case "revision" -> of(CompactionMode.REVISION, readRevisions(retention));
        default -> throw mode.refuse("must be periodic or revision");
      };
    }

    private static Compaction of(CompactionMode mode, long retention) {
      return new Compaction(retention == 0 ? CompactionMode.OFF : mode, retention);
    }

    /** A number without a unit means hours. */
    private static long readPeriodNs(Setting setting) {
      Long ns;
      if (isWholeNumber(setting.value())) {
        long hours = Long.parseLong(setting.value());
        ns = hours > MAX_HOURS ? null : (Long) TimeUnit.HOURS.toNanos(hours);
      } else {
        ns = GoDuration.parse(setting.value());
      }
      if (ns == null || ns < 0) {
        throw setting.refuse("must be hours or a duration such as 10m, not negative");
      }
      return ns;
    }

    private static long readRevisions(Setting setting) {
      if (!isWholeNumber(setting.value())) {
        throw setting.refuse("must be a number of revisions, not negative");
      }
      return Long.parseLong(setting.value());
    }

    private static boolean isWholeNumber(String text) {
      return text.matches("[0-9]{1,18}");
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
   * @param origins web sites whose pages may call this server, such as {@code
   *     https://console.example}; {@code *} for all
   * @param hosts host names that requests without TLS may have; {@code *} for all
   */
  public record Http(boolean gateway, Set<String> origins, Set<String> hosts) {

    private static Http read(Settings settings) {
      Setting origins = settings.get("cors");
      Set<String> allowed = Set.copyOf(origins.list());
      for (String origin : allowed) {
        if (!origin.matches("\\*|https?://[^/?#@\\s]+")) {
          throw origins.refuse("must be * or web sites such as https://console.example:8443");
        }
      }
      Set<String> hosts = Set.copyOf(settings.get("host-whitelist").list());
      return new Http(
          settings.get("enable-grpc-gateway").isTrue(),
          allowed,
          hosts.isEmpty() ? Set.of("*") : hosts);
    }
  }

  /**
   * Passwords and tokens of users.
   *
   * @param bcryptCost work to hash a password, as a power of two; any value
   * @param tokenTtlNs how long a simple token lives without being used
   * @param jwt settings of signed tokens; null for simple ones
   */
  public record Auth(int bcryptCost, long tokenTtlNs, @Nullable Jwt jwt) {

    /** Etcd uses this number when the setting is 0. */
    private static final long DEFAULT_TTL_SECONDS = 300;

    private static Auth read(Settings settings) {
      long ttlSeconds = settings.get("auth-token-ttl").number(0, 4_294_967_295L);
      return new Auth(
          (int) settings.get("bcrypt-cost").number(0, Integer.MAX_VALUE),
          TimeUnit.SECONDS.toNanos(ttlSeconds == 0 ? DEFAULT_TTL_SECONDS : ttlSeconds),
          Jwt.read(settings.get("auth-token")));
    }
  }

  /**
   * Signed tokens.
   *
   * @param algorithm such as RS256
   * @param publicKey file of the key that checks tokens
   * @param privateKey file of the key that signs tokens; null if this member only checks them
   * @param ttlNs how long a token is valid
   */
  public record Jwt(
      String algorithm, @Nullable Path publicKey, @Nullable Path privateKey, long ttlNs) {

    private static final List<String> ALGORITHMS =
        Stream.concat(
                Stream.of("RS", "PS", "ES", "HS")
                    .flatMap(family -> Stream.of(family + 256, family + 384, family + 512)),
                Stream.of("EdDSA"))
            .toList();

    private static final Set<String> OPTIONS = Set.of("sign-method", "pub-key", "priv-key", "ttl");

    private static @Nullable Jwt read(Setting setting) {
      String[] parts = setting.value().split(",", -1);
      if (setting.value().equals("simple")) {
        return null;
      }
      if (!parts[0].equals("jwt")) {
        throw setting.refuse("must be simple, or jwt with options such as jwt,sign-method=RS256");
      }
      Map<String, String> options = new HashMap<>();
      for (String part : List.of(parts).subList(1, parts.length)) {
        String[] pair = part.split("=", -1);
        if (pair.length != 2) {
          throw setting.refuse("options of jwt must be name=value, comma separated");
        }
        if (!OPTIONS.contains(pair[0])) {
          throw setting.refuse("jwt has no option " + pair[0] + Nearest.hint(pair[0], OPTIONS, ""));
        }
        if (options.put(pair[0], pair[1]) != null) {
          throw setting.refuse("option " + pair[0] + " is given twice");
        }
      }
      String algorithm = options.getOrDefault("sign-method", "");
      if (!ALGORITHMS.contains(algorithm)) {
        throw setting.refuse("sign-method must be one of " + String.join(", ", ALGORITHMS));
      }
      Long ttlNs = GoDuration.parse(options.getOrDefault("ttl", "5m"));
      if (ttlNs == null || ttlNs < TimeUnit.SECONDS.toNanos(1)) {
        throw setting.refuse("ttl must be a duration such as 5m, and at least 1s");
      }
      return new Jwt(
          algorithm,
          setting.path(options.getOrDefault("pub-key", "")),
          setting.path(options.getOrDefault("priv-key", "")),
          ttlNs);
    }
  }

  /**
   * Log output and metrics.
   *
   * @param level lowest level that is written, as Log4j names it
   * @param json JSON lines like those of zap, instead of text
   * @param outputs {@code stderr}, {@code stdout} or file paths
   * @param extensiveMetrics whether the durations of calls are measured
   * @param slow which requests are logged as slow
   * @param rotation when a log file is replaced by a new one; null for never
   */
  public record Logs(
      String level,
      boolean json,
      List<String> outputs,
      boolean extensiveMetrics,
      Slow slow,
      @Nullable LogRotation rotation) {

    /** Returns these settings with another lowest level. */
    public Logs withLevel(String other) {
      return new Logs(other, json, outputs, extensiveMetrics, slow, rotation);
    }

    /**
     * Durations above which something is logged, in nanoseconds.
     *
     * @param requestNs of a request, from arrival to answer
     * @param applyNs of applying one command, or of reading for one request
     */
    public record Slow(long requestNs, long applyNs) {

      private static Slow read(Settings settings) {
        return new Slow(
            orDefault(settings.get("warning-unary-request-duration")),
            orDefault(settings.get("warning-apply-duration")));
      }

      /** As in etcd, 0 stands for the default. */
      private static long orDefault(Setting setting) {
        long ns = setting.durationNs();
        return ns == 0
            ? Check.present(GoDuration.parse(setting.flag().defaultValue()), "no duration")
            : ns;
      }
    }

    private static Logs read(Settings settings) {
      settings.get("logger").oneOf(List.of("zap"));
      String level =
          settings
              .get("log-level")
              .oneOf(List.of("debug", "info", "warn", "error", "dpanic", "panic", "fatal"));
      String format = settings.get("log-format").oneOf(List.of("json", "console"));
      String metrics = settings.get("metrics").oneOf(List.of("basic", "extensive"));
      Setting outputs = settings.get("log-outputs");
      List<String> places = new ArrayList<>();
      for (String place : outputs.value().split(",", -1)) {
        switch (place) {
          case "" -> throw outputs.refuse("must be default, stderr, stdout or file paths");
          // systemd writes the standard error of a service to its journal.
          case "default", "stderr", "systemd/journal" -> places.add("stderr");
          // Under systemd these are sockets, which cannot be opened as files.
          case "/dev/stderr" -> places.add("stderr");
          case "/dev/stdout" -> places.add("stdout");
          default -> places.add(place);
        }
      }
      // Log4j has a single level above ERROR, where zap has three.
      String known = Set.of("dpanic", "panic").contains(level) ? "fatal" : level;
      return new Logs(
          known.toUpperCase(Locale.ROOT),
          format.equals("json"),
          places.stream().distinct().toList(),
          metrics.equals("extensive"),
          Slow.read(settings),
          LogRotation.read(settings, places));
    }
  }
}
