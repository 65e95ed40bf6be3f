package io.mooring.cli.inspect;

import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.MemberHttp;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the HTTP pages that a member serves without authentication. If the member uses {@code
 * --listen-client-http-urls}, its client endpoint serves only gRPC and has no such pages. All
 * methods block.
 *
 * <p>Some values come from {@code /metrics}, because neither the previous release nor etcd has a
 * JSON route that reports them to a user without permissions.
 */
record PublicPages(RemoteCluster cluster, String url) {

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final Pattern CORRUPT_MEMBER =
      samplePattern("mooring_member_damaged\\{member=\"(\\w+)\",state=\"(\\w+)\"} 1");

  private static final Pattern WARNING = samplePattern("mooring_danger\\{danger=\"([\\w-]+)\"} 1");

  /** A member's release and storage engine. Each string is empty if unknown. */
  record Build(String release, String engine) {
    static final Build UNKNOWN = new Build("", "");
  }

  /**
   * A member's view of store verification and corruption.
   *
   * @param verifiedAt when its last complete store verification finished, or null if there was none
   * @param corruptMembers the state of each corrupt member, keyed by hexadecimal member ID
   */
  record Integrity(@Nullable Instant verifiedAt, Map<String, String> corruptMembers) {
    static final Integrity UNKNOWN = new Integrity(null, Map.of());
  }

  /**
   * How much history a member retains.
   *
   * @param seconds a lower bound on the age of the history
   */
  record History(long oldestRevision, long seconds) {}

  /** How much of its storage quota a member uses. */
  record Quota(long usedBytes, long limitBytes) {
    double usedFraction() {
      return (double) usedBytes / Math.max(1, limitBytes);
    }
  }

  /**
   * The metrics that supplement a member's status.
   *
   * @param history null if the member does not report it
   * @param quota null if the member does not report it
   * @param warnings the IDs of the active health warnings
   */
  record Metrics(
      Integrity integrity,
      @Nullable History history,
      @Nullable Quota quota,
      List<String> warnings) {
    static final Metrics UNKNOWN = new Metrics(Integrity.UNKNOWN, null, null, List.of());
  }

  Metrics readMetrics() {
    try {
      String metrics = read("/metrics").text();
      return new Metrics(
          integrity(metrics),
          history(metrics),
          quota(metrics),
          WARNING.matcher(metrics).results().map(line -> line.group(1)).toList());
    } catch (IOException e) {
      return Metrics.UNKNOWN;
    }
  }

  private static @Nullable History history(String metrics) {
    try {
      return new History(
          Math.max(1, gauge(metrics, "etcd_debugging_mvcc_compact_revision")),
          gauge(metrics, "mooring_history_reach_seconds"));
    } catch (IOException | NumberFormatException e) {
      return null;
    }
  }

  private static @Nullable Quota quota(String metrics) {
    try {
      return new Quota(
          gauge(metrics, "mooring_quota_used_bytes"),
          gauge(metrics, "etcd_server_quota_backend_bytes"));
    } catch (IOException | NumberFormatException e) {
      return null;
    }
  }

  private static Integrity integrity(String metrics) {
    try {
      long verifiedAt = gauge(metrics, "mooring_store_verified_timestamp_seconds");
      Map<String, String> corrupt = new HashMap<>();
      CORRUPT_MEMBER
          .matcher(metrics)
          .results()
          .forEach(line -> corrupt.put(line.group(1), line.group(2)));
      return new Integrity(verifiedAt == 0 ? null : Instant.ofEpochSecond(verifiedAt), corrupt);
    } catch (IOException | NumberFormatException e) {
      return Integrity.UNKNOWN;
    }
  }

  /**
   * Reads {@code /version}. The status response contains only the etcd API version, which many
   * releases share.
   */
  Build readBuild() {
    try {
      JsonObject page = read("/version").json();
      if (page.getValue("mooring") instanceof String release) {
        return new Build(release, text(page, "engine"));
      }
      return page.getValue("etcdserver") instanceof String release
          ? new Build("etcd-" + release, "")
          : Build.UNKNOWN;
    } catch (IOException e) {
      return Build.UNKNOWN;
    }
  }

  /**
   * Returns the state of a member that has no leader. An operator needs it to compare the surviving
   * members, but with authentication enabled the status call fails without credentials.
   *
   * @return null if the member has a leader, or the pages cannot be read
   */
  @Nullable MemberState readLeaderlessState() {
    try {
      if (!(read("/debug/vars").json().getValue("raft.status") instanceof JsonObject raft)
          || !text(raft, "lead").equals("0")) {
        return null;
      }
      String metrics = read("/metrics").text();
      long id = Long.parseUnsignedLong(text(raft, "id"), 16);
      return new MemberState(
          id,
          OptionalLong.empty(),
          false,
          MemberFormat.role(id, gauge(metrics, "etcd_server_is_learner") == 1, 0),
          text(read("/version").json(), "etcdserver"),
          Long.parseLong(text(raft, "term")),
          Long.parseLong(text(raft, "commit")),
          Long.parseLong(text(raft, "applied")),
          gauge(metrics, "etcd_debugging_mvcc_current_revision"),
          gauge(metrics, "etcd_mvcc_db_total_size_in_bytes"),
          List.of());
    } catch (IOException | NumberFormatException e) {
      return null;
    }
  }

  /** The parts of a cluster that its member list omits. */
  record Topology(List<ReplicaRow> replicas, List<RegionRow> regions) {
    static final Topology UNKNOWN = new Topology(List.of(), List.of());
  }

  /** Returns the read replicas and regions in {@code /debug/vars}, or none if it cannot be read. */
  Topology readTopology() {
    try {
      JsonObject page = read("/debug/vars").json();
      return new Topology(
          page.getJsonArray("mooring.readReplicas", new JsonArray()).stream()
              .map(replica -> new ReplicaRow((JsonObject) replica))
              .sorted(Comparator.comparing(ReplicaRow::name))
              .toList(),
          page.getJsonArray("mooring.regions", new JsonArray()).stream()
              .map(region -> new RegionRow((JsonObject) region))
              .toList());
    } catch (IOException e) {
      return Topology.UNKNOWN;
    }
  }

  private MemberHttp.Response read(String path) throws IOException {
    if (!url.startsWith("http")) {
      throw new IOException(url + " is not an HTTP URL");
    }
    return MemberHttp.get(url + path, cluster.tls(), TIMEOUT);
  }

  private static String text(JsonObject page, String field) {
    return String.valueOf(page.getValue(field, ""));
  }

  /**
   * Matches the start of a sample, which always follows its metric's comment lines. A literal
   * newline lets the matcher skip ahead, whereas {@code ^} is tried at every character of the page.
   */
  private static Pattern samplePattern(String regex) {
    return Pattern.compile("\n" + regex);
  }

  private static long gauge(String metrics, String name) throws IOException {
    Matcher line = samplePattern(name + " (\\S+)").matcher(metrics);
    if (!line.find()) {
      throw new IOException("missing metric " + name);
    }
    return (long) Double.parseDouble(line.group(1));
  }
}
