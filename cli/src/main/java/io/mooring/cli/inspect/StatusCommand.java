package io.mooring.cli.inspect;

import io.mooring.base.LimitWarnings;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.cli.inspect.PublicPages.Build;
import io.mooring.cli.inspect.PublicPages.History;
import io.mooring.cli.inspect.PublicPages.Integrity;
import io.mooring.cli.inspect.PublicPages.Metrics;
import io.mooring.cli.inspect.PublicPages.Quota;
import io.mooring.cli.inspect.PublicPages.Topology;
import io.mooring.client.BlockingClient;
import io.mooring.client.Member;
import io.mooring.client.MemberStatus;
import io.mooring.client.MooringException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.raft.FailureTolerance;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** The {@code mooring status} command. */
@CommandLine.Command(
    name = "status",
    description = {
      "Show the role, version, revision, size and storage engine of each member.",
      "",
      "Queries the given endpoints, then the remaining members at their client URLs. The summary"
          + " shows how much of the quota is used, how much history is retained, the health"
          + " warnings, and how many member failures the cluster can tolerate. Exits with 1 if any"
          + " member is unreachable, has no leader, has an active alarm, or has the share-reached"
          + " warning.",
      "",
      "Read replicas are listed separately, with their lag in Raft entries. They affect the exit"
          + " status only if they are among the given endpoints. Regions are listed last."
    })
public final class StatusCommand extends ClientCommand {

  /**
   * Matches an alarm in the errors of a status response, in etcd's format. Every member lists every
   * alarm.
   */
  private static final Pattern ALARM = Pattern.compile("memberID:(\\d+) +alarm:(\\w+)$");

  /** A member's state, or the reason why it is unavailable. */
  private record MemberReport(
      String url,
      @Nullable MemberState status,
      @Nullable RuntimeException failure,
      Metrics metrics) {

    Integrity integrity() {
      return metrics.integrity();
    }

    boolean isFrom(Member member) {
      return status == null ? member.clientUrls().contains(url) : status.id() == member.id();
    }

    boolean isFrom(ReplicaRow replica) {
      return status != null && replica.hasId(status.id());
    }

    boolean isLeader() {
      return status != null && status.role().equals("leader");
    }

    boolean hasLeader() {
      return status != null && status.hasLeader();
    }
  }

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    List<MemberReport> reports = new ArrayList<>(queryMembers(cluster, cluster.endpoints()));
    // Listing the members requires a leader. Without one, show only the given endpoints.
    List<Member> members =
        reports.stream().anyMatch(MemberReport::hasLeader)
            ? cluster.await(cluster.client().cluster().members())
            : List.of();
    List<String> otherUrls =
        members.stream()
            .filter(member -> reports.stream().noneMatch(report -> report.isFrom(member)))
            .flatMap(member -> member.clientUrls().stream().limit(1))
            .toList();
    reports.addAll(queryMembers(cluster, otherUrls));
    reports.sort(Comparator.comparing(report -> name(report, members)));
    Set<String> problems = new LinkedHashSet<>();
    Topology topology = readTopology(cluster, reports);
    List<ReplicaRow> replicas = topology.replicas();
    List<MemberReport> replicaEndpoints =
        reports.stream().filter(report -> replicas.stream().anyMatch(report::isFrom)).toList();
    replicaEndpoints.forEach(
        report -> errors(report, cluster).forEach(error -> problems.add(describe(error, members))));
    List<MemberReport> allReports = List.copyOf(reports);
    allReports.stream()
        .filter(report -> report.metrics.warnings().contains(LimitWarnings.Kind.SHARE.id()))
        .forEach(report ->
            problems.add(
                report.url
                    + ": a namespace or user has used up its share, and its writes are rejected;"
                    + " run mooring quota, or see the server log"));
    reports.removeAll(replicaEndpoints);
    TextTable table =
        new TextTable(
            "NAME", "ENDPOINT", "ID", "ROLE", "VERSION", "TERM", "REVISION", "SIZE", "ENGINE");
    FailureTolerance tolerance = members.isEmpty() ? null : tolerance(members, reports);
    // A corrupt member does not serve clients, but it reports its state to the other members.
    Map<String, String> corrupt = new TreeMap<>();
    reports.forEach(report -> corrupt.putAll(report.integrity().corruptMembers()));
    corrupt.forEach((id, state) ->
        problems.add("member %s has corrupt data (%s); see its server log".formatted(id, state)));
    for (MemberReport report : reports) {
      List<String> errors = errors(report, cluster);
      errors.forEach(error -> problems.add(describe(error, members)));
      String corruption =
          members.stream()
              .filter(report::isFrom)
              .findFirst()
              .map(member -> corrupt.get(Long.toHexString(member.id())))
              .orElse("");
      Build build =
          report.status == null ? Build.UNKNOWN : new PublicPages(cluster, report.url).readBuild();
      if (isJsonOutput()) {
        JsonObject object = toJson(report, members, build).put("errors", errors);
        if (!corruption.isEmpty()) {
          object.put("damage", corruption);
        }
        if (tolerance != null) {
          object.put("failure_tolerance", tolerance.toleratedFailures());
        }
        invocation.out().println(SafeText.json(object));
      } else {
        table.add(row(report, members, build, corruption));
      }
    }
    if (isJsonOutput()) {
      replicas.forEach(replica -> invocation.out().println(SafeText.json(replica.toJson())));
      topology.regions().forEach(it -> invocation.out().println(SafeText.json(it.toJson())));
    } else if (!replicas.isEmpty() || reports.stream().anyMatch(report -> report.status != null)) {
      StringJoiner tables = new StringJoiner("\n");
      if (!reports.isEmpty()) {
        tables.add(table.toString());
      }
      if (!replicas.isEmpty()) {
        tables.add(ReplicaRow.table(replicas).toString());
      }
      if (!topology.regions().isEmpty()) {
        tables.add(RegionRow.table(topology.regions()).toString());
      }
      invocation.out().print(tables);
      if (tolerance != null) {
        invocation
            .out()
            .println(
                "\n"
                    + quotaLine(reports)
                    + historyLine(reports)
                    + verificationLine(reports, members)
                    + warningLines(allReports, members)
                    + tolerance.describe());
      }
    }
    members.stream()
        .filter(member -> member.clientUrls().isEmpty())
        .forEach(member ->
            problems.add(String.format(Locale.ROOT, "member %x has not started yet", member.id())));
    problems.forEach(problem -> invocation.err().println("mooring: " + SafeText.of(problem)));
    return problems.isEmpty() ? 0 : 1;
  }

  /**
   * Prefers the leader's list, because the other members measure the lag against their own state.
   * Without a leader, a replica may list only itself, so every endpoint is asked.
   */
  private static Topology readTopology(RemoteCluster cluster, List<MemberReport> reports) {
    List<Topology> topologies =
        reports.stream()
            .filter(report -> report.status != null)
            .sorted(
                Comparator.comparing(MemberReport::isLeader)
                    .thenComparing(MemberReport::hasLeader)
                    .reversed())
            .limit(reports.stream().anyMatch(MemberReport::hasLeader) ? 1 : reports.size())
            .map(report -> new PublicPages(cluster, report.url).readTopology())
            .toList();
    if (topologies.isEmpty()) {
      return Topology.UNKNOWN;
    }
    Map<String, ReplicaRow> byId = new LinkedHashMap<>();
    topologies.forEach(each -> each.replicas().forEach(row -> byId.putIfAbsent(row.id(), row)));
    return new Topology(List.copyOf(byId.values()), topologies.getFirst().regions());
  }

  /** Queries the status of the members at these URLs concurrently. */
  private static List<MemberReport> queryMembers(RemoteCluster cluster, List<String> urls) {
    List<CompletableFuture<MemberStatus>> calls = new ArrayList<>();
    for (String url : urls) {
      try {
        calls.add(cluster.client().cluster().status(url));
      } catch (IllegalArgumentException unusable) {
        calls.add(CompletableFuture.failedFuture(unusable));
      }
    }
    List<MemberReport> reports = new ArrayList<>();
    for (int i = 0; i < urls.size(); i++) {
      PublicPages pages = new PublicPages(cluster, urls.get(i));
      MemberState state;
      RuntimeException failure = null;
      try {
        state = MemberState.of(BlockingClient.await(calls.get(i)));
      } catch (MooringException | IllegalArgumentException e) {
        state = pages.readLeaderlessState();
        failure = e;
      }
      reports.add(
          new MemberReport(
              urls.get(i), state, failure, state == null ? Metrics.UNKNOWN : pages.readMetrics()));
    }
    return reports;
  }

  /**
   * Rewrites an alarm to show its member's name and hexadecimal ID. Returns other errors unchanged.
   */
  private static String describe(String error, List<Member> members) {
    Matcher alarm = ALARM.matcher(error);
    if (!alarm.find()) {
      return error;
    }
    long id = Long.parseUnsignedLong(alarm.group(1));
    String hex = Long.toHexString(id);
    String member =
        members.stream()
            .filter(it -> it.id() == id)
            .map(it -> it.name() + " (" + hex + ")")
            .findFirst()
            .orElse(hex);
    return alarm.group(2) + " alarm on member " + member + "; for the fix, run: mooring alarm list";
  }

  /** Returns a line with the quota usage of the fullest member. */
  private static String quotaLine(List<MemberReport> reports) {
    return reports.stream()
        .flatMap(report -> Stream.ofNullable(report.metrics.quota()))
        .max(Comparator.comparingDouble(Quota::usedFraction))
        .map(it ->
            "Quota: %s of %s used (%s%%).\n"
                .formatted(
                    MemberFormat.size(it.usedBytes()),
                    MemberFormat.size(it.limitBytes()),
                    (long) (100 * it.usedFraction())))
        .orElse("");
  }

  /**
   * Returns a line that shows how much history is retained. It uses the highest compaction revision
   * and the longest age reported for it, because each member knows only a lower bound.
   */
  private static String historyLine(List<MemberReport> reports) {
    return reports.stream()
        .flatMap(report -> Stream.ofNullable(report.metrics.history()))
        .max(Comparator.comparingLong(History::oldestRevision).thenComparingLong(History::seconds))
        .map(it ->
            "History: from revision "
                + it.oldestRevision()
                + ", at least "
                + formatAge(it.seconds())
                + ".\n")
        .orElse("");
  }

  private static String formatAge(long seconds) {
    return seconds < 120 ? seconds + " s" : formatMinutes(seconds / 60);
  }

  private static String formatMinutes(long minutes) {
    return minutes < 120 ? minutes + " min" : minutes / 60 + " h";
  }

  /** Returns a line for each member that has health warnings. */
  private static String warningLines(List<MemberReport> reports, List<Member> members) {
    return reports.stream()
        .filter(report -> !report.metrics.warnings().isEmpty())
        .map(report -> {
          String name = name(report, members);
          return "Health warnings on %s: %s.\n"
              .formatted(
                  SafeText.of(name.isEmpty() ? report.url : name),
                  String.join(", ", report.metrics.warnings()));
        })
        .collect(Collectors.joining());
  }

  /** Returns a line with the age of each store's last verification, or "" if none is known. */
  private static String verificationLine(List<MemberReport> reports, List<Member> members) {
    StringJoiner line = new StringJoiner(", ", "Stores verified: ", ".\n").setEmptyValue("");
    for (MemberReport report : reports) {
      Instant verified = report.integrity().verifiedAt();
      if (verified != null) {
        long minutes = Math.max(0, Duration.between(verified, Instant.now()).toMinutes());
        line.add(SafeText.of(name(report, members)) + " " + formatMinutes(minutes) + " ago");
      }
    }
    return line.toString();
  }

  /**
   * Computes the failure tolerance. A voting member counts as up if it responds and has a leader.
   */
  private static FailureTolerance tolerance(List<Member> members, List<MemberReport> reports) {
    List<Member> voters = members.stream().filter(member -> !member.isLearner()).toList();
    long up =
        voters.stream()
            .filter(voter -> reports.stream().anyMatch(it -> it.hasLeader() && it.isFrom(voter)))
            .count();
    return new FailureTolerance(voters.size(), (int) up, members.size() - voters.size());
  }

  private static String name(MemberReport report, List<Member> members) {
    return members.stream().filter(report::isFrom).map(Member::name).findFirst().orElse("");
  }

  private static List<String> errors(MemberReport report, RemoteCluster cluster) {
    MemberState status = report.status;
    if (status == null) {
      RuntimeException failure =
          report.failure instanceof MooringException clientError
              ? cluster.explain(clientError, report.url)
              : report.failure;
      return List.of(
          Hints.withRemedy(String.valueOf(failure == null ? null : failure.getMessage())));
    }
    boolean leaderlessWithoutError = !report.hasLeader() && status.errors().isEmpty();
    return (leaderlessWithoutError ? Stream.of("no leader") : status.errors().stream())
        .map(error -> report.url + ": " + error.strip())
        .toList();
  }

  private static List<String> row(
      MemberReport report, List<Member> members, Build build, String corruption) {
    MemberState status = report.status;
    if (status == null) {
      String role =
          switch (corruption) {
            case "" -> "unreachable";
            case "repairing" -> corruption;
            default -> "corrupt";
          };
      return List.of(name(report, members), report.url, "", role);
    }
    return List.of(
        name(report, members),
        report.url,
        Long.toHexString(status.id()),
        status.role(),
        build.release(),
        Long.toString(status.term()),
        Long.toString(status.revision()),
        MemberFormat.size(status.sizeBytes()),
        build.engine());
  }

  private static JsonObject toJson(MemberReport report, List<Member> members, Build build) {
    JsonObject object =
        new JsonObject().put("name", name(report, members)).put("endpoint", report.url);
    MemberState status = report.status;
    if (status != null) {
      object.put("id", Long.toHexString(status.id()));
      status.clusterId().ifPresent(id -> object.put("cluster_id", Long.toHexString(id)));
      object
          .put("role", status.role())
          .put("version", status.version())
          .put("term", status.term())
          .put("index", status.commitIndex())
          .put("applied_index", status.appliedIndex())
          .put("revision", status.revision())
          .put("size_bytes", status.sizeBytes());
    }
    Instant verified = report.integrity().verifiedAt();
    if (verified != null) {
      object.put("verified", verified.toString());
    }
    History history = report.metrics.history();
    if (history != null) {
      object
          .put("oldest_revision", history.oldestRevision())
          .put("history_seconds", history.seconds());
    }
    if (!report.metrics.warnings().isEmpty()) {
      object.put("warnings", report.metrics.warnings());
    }
    Quota quota = report.metrics.quota();
    if (quota != null) {
      object.put("quota_used_bytes", quota.usedBytes()).put("quota_bytes", quota.limitBytes());
    }
    return object.put("release", build.release()).put("engine", build.engine());
  }
}
