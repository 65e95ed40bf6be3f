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
 * Brings the catalogue up to date with the lists of the Eureka servers, once.
 *
 * <pre>
 *   the servers list an instance that is       it is
 *   not here, or here with an older document   copied
 *   a peer's, and in another state there       copied, if the servers agree on that state
 *   a peer's, and the same                     renewed
 *   registered here, by any protocol           left alone
 *   gone, and was registered here              left alone, until the server must have evicted it
 * </pre>
 *
 * <p>A server caches its lists for 30 s, so a list may have an instance that was cancelled since.
 * It does not cache single instances, and so each is fetched singly before it is written. One whose
 * name fits no path is taken from the list, once that is newer than its last change here.
 *
 * <p>A server that has restarted may have an empty list. So an instance is removed only if a delta
 * says that it was deleted, and otherwise expires. Confined to its loop.
 */
final class CopyRound {

  /** A copy must outlast the restart of an Eureka server, which then takes it back. */
  private static final long MIN_TTL_SECONDS = TimeUnit.MINUTES.toSeconds(5);

  private static final long WRITE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
  private static final int CONCURRENT_INSTANCES = 32;

  /** What a server has answered. */
  record Answer(PeerClient server, List<Entry> list, List<Entry> delta) {}

  /**
   * The newest entry of an instance.
   *
   * @param disputed whether another server has it in another state
   */
  private record Candidate(PeerClient server, Entry entry, boolean disputed) {

    Candidate or(Candidate other) {
      if (entry.dirtyMs() != other.entry.dirtyMs()) {
        return entry.dirtyMs() > other.entry.dirtyMs() ? this : other;
      }
      return new Candidate(server, entry, disputed || !entry.state().equals(other.entry.state()));
    }
  }

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final Instances instances;
  private final PeerRefusals refusals;
  private final StaleEntries stale;

  CopyRound(RegistryAccess registry, DialectLoop loop, Instances instances, PeerRefusals refusals) {
    this.registry = registry;
    this.loop = loop;
    this.instances = instances;
    this.refusals = refusals;
    this.stale = new StaleEntries(registry, instances.namespace());
  }

  /** Completes when all instances have been tried, and fails if a repetition could copy more. */
  Future<?> run(List<Answer> answers) {
    Iterator<Candidate> remaining = candidatesOf(answers).iterator();
    List<Future<Void>> workers = new ArrayList<>();
    for (int i = 0; i < CONCURRENT_INSTANCES; i++) {
      Promise<Void> done = Promise.promise();
      work(remaining, done);
      workers.add(done.future());
    }
    return Future.join(workers);
  }

  private static Iterable<Candidate> candidatesOf(List<Answer> answers) {
    Map<List<String>, Candidate> byName = new LinkedHashMap<>();
    for (Answer answer : answers) {
      for (Entry entry : answer.list) {
        byName.merge(
            List.of(entry.app(), entry.id()),
            new Candidate(answer.server, entry, false),
            Candidate::or);
      }
    }
    for (Answer answer : answers) {
      for (Entry entry : answer.delta) {
        if (entry.deleted()) {
          byName.putIfAbsent(
              List.of(entry.app(), entry.id()), new Candidate(answer.server, entry, false));
        }
      }
    }
    return byName.values();
  }

  /** Takes one candidate after the other, until none is left or one fails. */
  private void work(Iterator<Candidate> remaining, Promise<Void> done) {
    if (!remaining.hasNext()) {
      done.complete();
      return;
    }
    Candidate next = remaining.next();
    Future.succeededFuture(next)
        .compose(this::reconcile)
        .recover(cause -> skipIfRefused(next.entry, cause))
        .onFailure(done::fail)
        .onSuccess(ended -> loop.timer(0, () -> work(remaining, done))); // keeps the stack flat
  }

  private Future<Void> skipIfRefused(Entry entry, Throwable cause) {
    if (cause instanceof EtcdException refusal && Refusals.isAboutInstance(refusal.error())) {
      refusals.add(entry.app() + "/" + entry.id(), refusal.error());
      return Future.succeededFuture();
    }
    return Future.failedFuture(cause);
  }

  private Future<Void> reconcile(Candidate candidate) {
    if (!candidate.entry.deleted() && stale.isOfOtherProtocol(candidate.entry)) {
      return Future.succeededFuture();
    }
    InstanceName name = instances.nameOf(candidate.entry.app(), candidate.entry.id());
    return registry
        .instances()
        .resolve(root(), name)
        .compose(stored -> reconcile(candidate, name, registry.view().instance(stored)).mapEmpty());
  }

  private Future<?> reconcile(Candidate candidate, InstanceName name, @Nullable Instance here) {
    Entry listed = candidate.entry;
    if (here == null) {
      return listed.deleted() ? Future.succeededFuture() : copy(candidate);
    }
    InstanceDetails.Summary stored = InstanceDetails.Summary.of(here);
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
        stored.unconfirmed() || !listed.state().equals(PeerList.State.of(here, stored));
    if (differs && !candidate.disputed && listed.dirtyMs() == stored.dirtyMs()) {
      return copy(candidate);
    }
    return registry.instances().renewLease(root(), here.leaseId());
  }

  private Future<?> copy(Candidate candidate) {
    Entry entry = candidate.entry;
    if (entry.document() != null && stale.mayBeOutdated(entry)) {
      return Future.succeededFuture();
    }
    return currentDocument(candidate)
        .compose(
            found ->
                found.isEmpty() || stale.hasLeftHere(entry)
                    ? Future.succeededFuture()
                    : instances.register(root(), found.get(), Sender.PEER, MIN_TTL_SECONDS));
  }

  private Future<?> remove(Candidate candidate, InstanceName name) {
    return currentDocument(candidate)
        .compose(
            found ->
                found.isEmpty()
                    ? instances.cancel(root(), name, Sender.PEER)
                    : Future.succeededFuture());
  }

  /** Returns nothing if the server no longer has the instance as one of its own. */
  private static Future<Optional<Registration>> currentDocument(Candidate candidate) {
    Entry entry = candidate.entry;
    if (entry.document() != null) {
      return Future.succeededFuture(
          entry.deleted() ? Optional.empty() : Optional.of(entry.document()));
    }
    Future<Optional<JsonObject>> fetched = candidate.server.instance(entry.app(), entry.id());
    return fetched.map(
        found ->
            found
                .filter(document -> !PeerQueue.isSentByMooring(document))
                .map(Registration::parse));
  }

  private Requester root() {
    return registry.store().root().withTimeout(WRITE_TIMEOUT_NS);
  }
}
