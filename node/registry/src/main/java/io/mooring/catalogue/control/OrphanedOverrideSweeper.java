package io.mooring.catalogue.control;

import io.mooring.api.registry.OverrideValue;
import io.mooring.base.TimeoutPolicy;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Retention;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes overrides whose instance has been absent for the retention period.
 *
 * <pre>
 *             a sweep finds no instance          still no instance, and the mark has expired
 *  unmarked ────────────────────────────► marked ──────────────────────────────────────► deleted
 *           ◄────────────────────────────
 *             the {@link Reconciler} sees the instance, however briefly
 * </pre>
 *
 * <p>The mark is a timestamp in the override's value, so it survives restarts. {@link Retention}
 * decides when the mark has expired. Every member that has a retention period configured runs
 * sweeps. The writes are conditional, so it does not matter which member goes first or which is the
 * leader. Overrides that are malformed or attached to a lease are left alone.
 *
 * <p>One instance per member, confined to one event loop.
 */
public final class OrphanedOverrideSweeper {

  private static final Logger LOG = LoggerFactory.getLogger(OrphanedOverrideSweeper.class);

  /** With a retention period of one week, this is one sweep per hour. */
  private static final int SWEEPS_PER_RETENTION = 168;

  private static final long MIN_INTERVAL_MS = 1_000;

  /** The maximum delay before a failed sweep is retried. */
  private static final long MAX_RETRY_DELAY_MS = TimeUnit.MINUTES.toMillis(1);

  private static final int KEYS_PER_PAGE = 256;

  private final Loop loop;
  private final Clock clock;
  private final Catalogue catalogue;
  private final InstanceRegistrar registrar;
  private final long retentionMs;
  private final long intervalMs;
  private final Retention retention;

  private Future<Void> lastSweep = Future.succeededFuture();
  private long nextSweepNs;
  private Loop.@Nullable Timer timer;

  /** Creates a sweeper with the catalog's retention period. A period of 0 disables it. */
  public OrphanedOverrideSweeper(
      Loop loop, Clock clock, Catalogue catalogue, InstanceRegistrar registrar) {
    this.loop = loop;
    this.clock = clock;
    this.catalogue = catalogue;
    this.registrar = registrar;
    this.retentionMs = TimeUnit.NANOSECONDS.toMillis(catalogue.orphanRetentionNs());
    this.intervalMs = Math.max(MIN_INTERVAL_MS, retentionMs / SWEEPS_PER_RETENTION);
    this.retention = new Retention(catalogue.orphanRetentionNs(), clock::nowNs, clock::unixMs);
    this.nextSweepNs = clock.nowNs();
  }

  public void start() {
    if (retentionMs > 0) {
      long pauseNs = TimeUnit.MILLISECONDS.toNanos(Math.min(intervalMs, MAX_RETRY_DELAY_MS));
      timer = loop.alignedTimer(pauseNs, this::tick);
    }
  }

  public void stop() {
    if (timer != null) {
      timer.cancel();
    }
  }

  private void tick() {
    if (lastSweep.isComplete()) {
      var _ = sweepIfDue();
    }
    start();
  }

  /** Waits for any sweep in progress, and then sweeps if one is due. Never fails. */
  public Future<Void> sweepIfDue() {
    lastSweep = lastSweep.compose(done -> isDue() ? sweep() : Future.succeededFuture());
    return lastSweep;
  }

  private boolean isDue() {
    return retentionMs > 0 && catalogue.view().loaded() && clock.nowNs() - nextSweepNs >= 0;
  }

  private Future<Void> sweep() {
    long startNs = clock.nowNs();
    Retention.Cutoff cutoff = retention.observe(catalogue.view().revision());
    Deque<Page> pages = new ArrayDeque<>();
    for (Namespace namespace : catalogue.view().namespacesWithOverrides()) {
      pages.add(new Page(namespace, Keys.prefix(namespace.keys().overrides())));
    }
    Promise<Void> swept = loop.promise();
    sweep(pages, cutoff, swept);
    return swept
        .future()
        .compose(done -> catalogue.current(loop))
        .onSuccess(view -> {
          retention.observe(view.revision());
          nextSweepNs = startNs + TimeUnit.MILLISECONDS.toNanos(intervalMs);
        })
        .<Void>mapEmpty()
        .onFailure(cause -> LOG.debug("failed to delete orphaned overrides; will retry", cause))
        .otherwiseEmpty();
  }

  /** The range of a namespace's override keys that remains to be swept. */
  private record Page(Namespace namespace, Keys keys) {}

  private void sweep(Deque<Page> pages, Retention.Cutoff cutoff, Promise<Void> swept) {
    Page page = pages.poll();
    if (page == null) {
      swept.complete();
      return;
    }
    Read read = Read.of(page.keys).limit(KEYS_PER_PAGE);
    registrar
        .transactions()
        .read(memberRequester(), Consistency.LINEARIZABLE, read)
        .compose(found -> {
          List<StoredKey> keys = found.all(read);
          if (found.hasMore(read)) {
            pages.push(new Page(page.namespace, page.keys.after(keys.getLast())));
          }
          return catalogue.current(loop).compose(view -> sweep(view, page.namespace, keys, cutoff));
        })
        .onComplete(done -> loop.execute(() -> sweep(pages, cutoff, swept)), swept::fail);
  }

  private Future<?> sweep(
      CatalogueView view, Namespace namespace, List<StoredKey> keys, Retention.Cutoff cutoff) {
    List<Future<?>> writes = new ArrayList<>();
    for (StoredKey key : keys) {
      TxnBuilder write = writeFor(view, namespace, key, cutoff);
      if (write != null) {
        // A full store rejects a mark, which must not prevent deletions on later pages.
        writes.add(registrar.transactions().commit(memberRequester(), write).otherwiseEmpty());
      }
    }
    return Future.all(writes);
  }

  private @Nullable TxnBuilder writeFor(
      CatalogueView view, Namespace namespace, StoredKey key, Retention.Cutoff cutoff) {
    InstanceName name = instanceOf(namespace, key);
    if (name == null
        || key.leaseId() != 0
        || !OverrideValue.isWellFormed(key.text())
        || mayExist(view, name)) {
      return null;
    }
    TxnBuilder write =
        new TxnBuilder()
            .ifUnchanged(key)
            .ifAbsent(Keys.key(name.servingKey()))
            .ifAbsent(Keys.key(name.standbyKey()));
    Instant now = Instant.ofEpochMilli(clock.unixMs());
    Instant since = OverrideValue.orphanedSince(key.text());
    if (since == null) {
      return write.put(key.key(), OverrideValue.withOrphanMark(key.text(), now));
    }
    return cutoff.hasExpired(key.modRevision(), since) ? write.delete(key.key()) : null;
  }

  /** Returns the instance that an override key refers to, or null if the key is malformed. */
  private static @Nullable InstanceName instanceOf(Namespace namespace, StoredKey key) {
    String path = key.key().substring(namespace.keys().overrides().length());
    int slash = path.lastIndexOf('/');
    if (slash <= 0 || slash == path.length() - 1 || !key.keyBytes().isValidUtf8()) {
      return null;
    }
    ServiceName service = new ServiceName(namespace, path.substring(0, slash));
    return new InstanceName(service, path.substring(slash + 1));
  }

  private static boolean mayExist(CatalogueView view, InstanceName name) {
    Service service = view.service(name.service());
    return view.isIncomplete(name.service().namespace())
        || (service != null && !service.withId(name.id()).isEmpty());
  }

  private Requester memberRequester() {
    return registrar.memberRequester().withTimeout(TimeoutPolicy.DEFAULT_REQUEST_TIMEOUT_NS);
  }
}
