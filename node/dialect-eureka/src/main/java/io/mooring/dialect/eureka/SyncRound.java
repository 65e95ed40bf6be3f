package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.eureka.PeerList.Entry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One pass that reconciles the catalog with the Eureka servers' lists.
 *
 * <pre>
 *   an instance that the servers list is       action
 *   absent here, or newer than the one here    copy it
 *   owned by a peer, in a different state      copy it, if the servers agree on that state
 *   owned by a peer, in the same state         renew its lease
 *   registered here, through any API           none
 *   registered here, but since removed         none, until the server has had time to evict it
 * </pre>
 *
 * <p>A server caches its lists for 30 s, so a list may contain an instance that has since been
 * canceled. Single-instance lookups are not cached, so each instance is fetched individually before
 * it is written. An instance whose name cannot be used in a URL path is taken from the list
 * instead, once the list is newer than the instance's last change here.
 *
 * <p>A restarted server may return an empty list. An instance is therefore removed only if a delta
 * reports it as deleted; otherwise its lease expires. Confined to its event loop.
 */
final class SyncRound {

  /**
   * A copied instance must outlive a restart of the Eureka server, which then syncs it back from
   * Mooring.
   */
  private static final long MIN_TTL_SECONDS = TimeUnit.MINUTES.toSeconds(5);

  private static final long WRITE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
  private static final int MAX_CONCURRENT_INSTANCES = 32;

  /** The full list and delta that one server returned. */
  record ServerLists(PeerClient server, List<Entry> list, List<Entry> delta) {}

  /**
   * The newest entry for an instance across all servers.
   *
   * @param conflicting whether another server lists the instance with the same timestamp but a
   *     different state
   */
  private record Candidate(PeerClient server, Entry entry, boolean conflicting) {

    Candidate merge(Candidate other) {
      if (entry.dirtyMs() != other.entry.dirtyMs()) {
        return entry.dirtyMs() > other.entry.dirtyMs() ? this : other;
      }
      return new Candidate(
          server, entry, conflicting || !entry.state().equals(other.entry.state()));
    }
  }

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final InstanceOperations instances;
  private final PeerRejectionLog rejections;
  private final StaleEntries stale;

  SyncRound(
      RegistryAccess registry,
      DialectLoop loop,
      InstanceOperations instances,
      PeerRejectionLog rejections) {
    this.registry = registry;
    this.loop = loop;
    this.instances = instances;
    this.rejections = rejections;
    this.stale = new StaleEntries(registry, instances.namespace());
  }

  /** Completes when all instances have been processed. Fails if a retry could copy more. */
  Future<?> run(List<ServerLists> responses) {
    Iterator<Candidate> remaining = candidatesOf(responses).iterator();
    List<Future<Void>> workers = new ArrayList<>();
    for (int i = 0; i < MAX_CONCURRENT_INSTANCES; i++) {
      Promise<Void> done = Promise.promise();
      processNext(remaining, done);
      workers.add(done.future());
    }
    return Future.join(workers);
  }

  private static Iterable<Candidate> candidatesOf(List<ServerLists> responses) {
    Map<List<String>, Candidate> byName = new LinkedHashMap<>();
    for (ServerLists response : responses) {
      for (Entry entry : response.list) {
        byName.merge(
            List.of(entry.app(), entry.id()),
            new Candidate(response.server, entry, false),
            Candidate::merge);
      }
    }
    for (ServerLists response : responses) {
      for (Entry entry : response.delta) {
        if (entry.deleted()) {
          byName.putIfAbsent(
              List.of(entry.app(), entry.id()), new Candidate(response.server, entry, false));
        }
      }
    }
    return byName.values();
  }

  /** Processes candidates one at a time, until none remain or one fails. */
  private void processNext(Iterator<Candidate> remaining, Promise<Void> done) {
    if (!remaining.hasNext()) {
      done.complete();
      return;
    }
    Candidate next = remaining.next();
    Future.succeededFuture(next)
        .compose(this::reconcile)
        .recover(cause -> skipIfRejected(next.entry, cause))
        .onFailure(done::fail)
        .onSuccess(
            ended -> loop.timer(0, () -> processNext(remaining, done))); // avoids deep recursion
  }

  private Future<Void> skipIfRejected(Entry entry, Throwable cause) {
    if (cause instanceof EtcdException rejection
        && ErrorResponses.isInstanceSpecific(rejection.error())) {
      rejections.add(entry.app() + "/" + entry.id(), rejection.error());
      return Future.succeededFuture();
    }
    return Future.failedFuture(cause);
  }

  private Future<Void> reconcile(Candidate candidate) {
    if (!candidate.entry.deleted() && stale.belongsToOtherApi(candidate.entry)) {
      return Future.succeededFuture();
    }
    InstanceName name = instances.nameOf(candidate.entry.app(), candidate.entry.id());
    return registry
        .instances()
        .resolve(root(), name)
        .compose(stored -> reconcile(candidate, name, registry.view().instance(stored)).mapEmpty());
  }

  private Future<?> reconcile(
      Candidate candidate, InstanceName name, @Nullable Instance localInstance) {
    Entry listed = candidate.entry;
    if (localInstance == null) {
      return listed.deleted() ? Future.succeededFuture() : copy(candidate);
    }
    InstanceDetails.Summary stored = InstanceDetails.Summary.of(localInstance);
    if (stored == null) {
      return Future.succeededFuture();
    }
    if (!listed.deleted() && listed.dirtyMs() > stored.dirtyMs()) {
      return copy(candidate);
    }
    if (stored.sender() == Sender.CLIENT) {
      return Future.succeededFuture();
    }
    if (listed.deleted()) {
      return listed.dirtyMs() < stored.dirtyMs()
          ? Future.succeededFuture()
          : remove(candidate, name);
    }
    boolean differs =
        stored.unconfirmed() || !listed.state().equals(PeerList.State.of(localInstance, stored));
    if (differs && !candidate.conflicting && listed.dirtyMs() == stored.dirtyMs()) {
      return copy(candidate);
    }
    return registry.instances().renewLease(root(), localInstance.leaseId());
  }

  private Future<?> copy(Candidate candidate) {
    Entry entry = candidate.entry;
    if (entry.document() != null && stale.mayBeOutdated(entry)) {
      return Future.succeededFuture();
    }
    return currentDocument(candidate)
        .compose(found ->
            found.isEmpty() || stale.wasRemovedLocally(entry)
                ? Future.succeededFuture()
                : instances.register(root(), found.get(), Sender.PEER, MIN_TTL_SECONDS));
  }

  private Future<?> remove(Candidate candidate, InstanceName name) {
    return currentDocument(candidate)
        .compose(found ->
            found.isEmpty()
                ? instances.cancel(root(), name, Sender.PEER)
                : Future.succeededFuture());
  }

  /**
   * Returns the server's current document, or empty if the server no longer has the instance or
   * received it from Mooring.
   */
  private static Future<Optional<EurekaRegistration>> currentDocument(Candidate candidate) {
    Entry entry = candidate.entry;
    if (entry.document() != null) {
      return Future.succeededFuture(
          entry.deleted() ? Optional.empty() : Optional.of(entry.document()));
    }
    Future<Optional<JsonObject>> fetched = candidate.server.fetchInstance(entry.app(), entry.id());
    return fetched.map(found ->
        found
            .filter(document -> !PeerQueue.isSentByMooring(document))
            .map(EurekaRegistration::parse));
  }

  private Requester root() {
    return registry.store().root().withTimeout(WRITE_TIMEOUT_NS);
  }
}
