package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import io.mooring.registry.web.ApiCall;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Finds out who granted the cluster's leases. Owners are not stored: a member knows only those of
 * the grants that it has applied since it started or installed a Raft snapshot. Each query
 * therefore combines the knowledge of all members that respond. Thread-safe.
 */
public final class LeaseOwners {

  private static final String COUNTS_TOPIC = "lease-owners";
  private static final String IDS_TOPIC = "leases-of-users";
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final int MAX_USERS = 1_000;
  private static final int PAGE_LEASES = 2_000;

  private final Consensus consensus;
  private final ReaderPool readers;

  public LeaseOwners(Consensus consensus, ReaderPool readers) {
    this.consensus = consensus;
    this.readers = readers;
  }

  /** Registers the peer query handlers. */
  void addTo(PeerQueries peerQueries) {
    register(peerQueries, COUNTS_TOPIC, (leases, query) -> localCounts(leases));
    register(peerQueries, IDS_TOPIC, LeaseOwners::localIds);
  }

  private void register(
      PeerQueries peerQueries, String topic, BiFunction<LeaseTable, JsonObject, JsonObject> scan) {
    peerQueries.register(
        topic,
        Privilege.ROOT,
        (context, query) -> {
          LeaseTable leases = consensus.view().leases();
          return readers.submit(
              context.loop(), () -> scan.apply(leases, query), EtcdError.TOO_MANY_REQUESTS);
        });
  }

  /**
   * Returns the {@code owners} with the most leases. The leases of unknown owners are counted for
   * the empty user name.
   */
  Future<JsonObject> largest(ApiCall call, SharedClusterState cluster) {
    long limit = call.arguments().number("limit", 1, MAX_USERS, MAX_USERS);
    return queryAll(call, cluster, COUNTS_TOPIC, new JsonObject())
        .map(reports -> {
          // The member that has been running longest knows every grant that the others know.
          Map<String, Long> counts = new HashMap<>();
          for (JsonObject report : reports) {
            report.forEach(it -> counts.merge(it.getKey(), toLong(it.getValue()), Math::max));
          }
          long known = counts.values().stream().mapToLong(Long::longValue).sum();
          long unknown = consensus.view().leases().size() - known;
          if (unknown > 0) {
            counts.put("", unknown);
          }
          JsonArray rows = new JsonArray();
          largestFirst(counts, limit)
              .forEach(it -> rows.add(JsonObject.of("user", it.getKey(), "leases", it.getValue())));
          return JsonObject.of("owners", rows);
        });
  }

  private static JsonObject localCounts(LeaseTable leases) {
    JsonObject report = new JsonObject();
    largestFirst(leases.countsByOwner(), MAX_USERS)
        .forEach(it -> report.put(it.getKey(), it.getValue()));
    return report;
  }

  private static Stream<Map.Entry<String, Long>> largestFirst(
      Map<String, Long> counts, long limit) {
    return counts.entrySet().stream()
        .sorted(
            Map.Entry.<String, Long>comparingByValue()
                .reversed()
                .thenComparing(Map.Entry.comparingByKey()))
        .limit(limit);
  }

  /**
   * Returns a page of the {@code ids} of the leases that some {@code users} granted, in ascending
   * order. If there are more, {@code next} is the value of {@code from} for the next page.
   */
  Future<JsonObject> idsOfUsers(ApiCall call, SharedClusterState cluster) {
    JsonObject query =
        JsonObject.of(
            "users",
            new JsonArray(call.arguments().texts("users")),
            "from",
            call.arguments().number("from", Long.MIN_VALUE));
    return queryAll(call, cluster, IDS_TOPIC, query)
        .map(reports -> {
          List<Long> ids =
              reports.stream()
                  .flatMap(report -> report.getJsonArray("ids").stream())
                  .map(LeaseOwners::toLong)
                  .distinct()
                  .sorted()
                  .toList();
          return ids.size() <= PAGE_LEASES
              ? JsonObject.of("ids", ids)
              : JsonObject.of("ids", ids.subList(0, PAGE_LEASES), "next", ids.get(PAGE_LEASES));
        });
  }

  /** Reports one lease more than a page, which is where the next page starts. */
  private static JsonObject localIds(LeaseTable leases, JsonObject query) {
    Set<Object> users = Set.copyOf(query.getJsonArray("users").stream().toList());
    JsonArray ids = new JsonArray();
    TreeCursor<Lease> cursor = leases.cursorFrom(query.getLong("from"));
    while (ids.size() <= PAGE_LEASES && cursor.next()) {
      Lease lease = cursor.value();
      if (!lease.owner().isEmpty() && users.contains(lease.owner())) {
        ids.add(lease.id());
      }
    }
    return JsonObject.of("ids", ids);
  }

  private Future<Collection<JsonObject>> queryAll(
      ApiCall call, SharedClusterState cluster, String topic, JsonObject query) {
    return cluster
        .queryAllMembers(call.context(), consensus.view().members(), topic, query, TIMEOUT_NS)
        .map(responses -> {
          if (responses.isEmpty()) {
            throw EtcdError.TOO_MANY_REQUESTS.exception(); // even this member's readers are busy
          }
          return responses.values();
        });
  }

  private static long toLong(Object number) {
    return ((Number) number).longValue();
  }
}
