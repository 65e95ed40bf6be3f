package io.mooring.cli.admin;

import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.DiagnosticsHttp;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Namespaces;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.Leases;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.quota.QuotaScope;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds and removes the keys, leases and quotas of a namespace. It works in pages, because one
 * request can delete only so many keys. A lease that has a key outside the namespace is shared, and
 * is never revoked. All methods block.
 */
final class NamespaceData {

  /** Few enough that a member deletes them in the foreground. */
  private static final int PAGE_KEYS = 4_000;

  /** A key and its lease, or 0. Copied from the response, so that the values can be freed. */
  private record Entry(Bytes key, long lease) {}

  private final RemoteCluster cluster;
  private final Invocation invocation;
  private final Namespace namespace;
  private final BlockingClient store;
  private final Leases leases;
  private final KeyRange keys;
  private final Set<Long> ownLeases = new HashSet<>();
  private final Set<Long> sharedLeases = new HashSet<>();
  private long keyCount;

  NamespaceData(RemoteCluster cluster, Namespace namespace, Invocation invocation) {
    this.cluster = cluster;
    this.invocation = invocation;
    this.namespace = namespace;
    this.store = cluster.client().blocking();
    this.leases = cluster.client().leases();
    this.keys = Namespaces.keys(namespace);
  }

  /** Counts the keys and their leases. */
  void countKeys() {
    forEachPage(page -> {
      keyCount += page.size();
      countLeases(leasesOf(page));
    });
  }

  /** Also counts the leases that these users granted, with or without keys. */
  void countLeasesOf(List<String> users) {
    forEachLeasePage(users, this::countLeases);
  }

  private void countLeases(List<Long> ids) {
    List<Long> unseen = unshared(ids).stream().filter(id -> !ownLeases.contains(id)).toList();
    Batches.call(unseen, this::isShared)
        .forEach((id, shared) -> (shared ? sharedLeases : ownLeases).add(id));
  }

  long keyCount() {
    return keyCount;
  }

  int leaseCount() {
    return ownLeases.size();
  }

  int sharedLeaseCount() {
    return sharedLeases.size();
  }

  /** Returns the namespace's quota, and those of the prefixes in it. */
  List<QuotaScope> quotas() {
    List<QuotaScope> quotas = new ArrayList<>();
    QuotaScope own = QuotaScope.ofNamespace(namespace.name());
    store.get(own.key()).ifPresent(found -> quotas.add(own));
    String directory = new QuotaScope(false, own.prefix()).key();
    store
        .scan(Get.prefix(directory).keysOnly())
        .map(found -> own.prefix() + found.key().toString().substring(directory.length()))
        .forEach(prefix -> quotas.add(new QuotaScope(false, prefix)));
    return quotas;
  }

  /** Revokes the leases that these users granted. */
  void revokeLeasesOf(List<String> users) {
    forEachLeasePage(users, this::revoke);
  }

  /**
   * Deletes the keys, and returns whether none is left. A page's leases go first, because only
   * their keys identify them if the command is interrupted.
   */
  boolean deleteKeys() {
    forEachPage(page -> {
      revoke(leasesOf(page));
      store.execute(Delete.of(KeyRange.between(page.getFirst().key(), keyAfter(page))));
    });
    return store.execute(Get.of(keys).countOnly()).count() == 0;
  }

  /** Checks each lease again just before revoking it, because it may have gained a key. */
  private void revoke(List<Long> ids) {
    Batches.call(
            unshared(ids),
            id ->
                isShared(id)
                    .thenCompose(shared ->
                        shared
                            ? CompletableFuture.completedFuture(true)
                            : leases.revoke(id).thenApply(revoked -> false)))
        .forEach((id, shared) -> (shared ? sharedLeases : ownLeases).add(id));
  }

  private List<Long> unshared(List<Long> ids) {
    return ids.stream().filter(Predicate.not(sharedLeases::contains)).toList();
  }

  private CompletableFuture<Boolean> isShared(long id) {
    return leases
        .getWithKeys(id)
        .thenApply(
            lease -> lease.isPresent() && !lease.get().keys().stream().allMatch(keys::contains));
  }

  /** Reads the values too, because a keys-only read omits leases. */
  private void forEachPage(Consumer<List<Entry>> action) {
    Bytes from = keys.start();
    while (true) {
      List<Entry> page =
          store
              .scan(Get.of(KeyRange.between(from, keys.end())).limit(PAGE_KEYS))
              .map(found -> new Entry(Bytes.of(found.key().toArray()), found.lease()))
              .toList();
      if (!page.isEmpty()) {
        action.accept(page);
      }
      if (page.size() < PAGE_KEYS) {
        return;
      }
      from = keyAfter(page);
    }
  }

  private static Bytes keyAfter(List<Entry> page) {
    return page.getLast().key().concat(Bytes.of(new byte[1]));
  }

  private static List<Long> leasesOf(List<Entry> page) {
    return page.stream().map(Entry::lease).filter(id -> id != 0).distinct().toList();
  }

  private void forEachLeasePage(List<String> users, Consumer<List<Long>> action) {
    JsonObject query = JsonObject.of("users", new JsonArray(users));
    boolean more = !users.isEmpty();
    while (more) {
      JsonObject page = DiagnosticsHttp.call(cluster, invocation, "leases", query, none -> {});
      action.accept(
          page.getJsonArray("ids").stream().map(id -> ((Number) id).longValue()).toList());
      more = page.containsKey("next");
      query.put("from", page.getValue("next"));
    }
  }
}
