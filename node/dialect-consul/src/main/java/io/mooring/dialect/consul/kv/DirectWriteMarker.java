package io.mooring.dialect.consul.kv;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.KeyWatch;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Transactions;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.registry.json.Fields;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances the Consul KV indexes for writes made through the etcd API, such as edits in the
 * console. It watches all KV values and adds the {@link IndexMarks} that the Consul routes would
 * have written. It also notifies the {@code OrphanCollector} of deletes made through any API.
 * Confined to its event loop.
 */
public final class DirectWriteMarker implements LeaderTask.Job, KeyWatch.Listener {

  /** Removes the {@link ConsulKeys} that deletes leave behind. */
  public interface OrphanListener {
    /** Scans all keys, because deletes may have been missed. */
    void scanAll();

    void onAnchorDeleted();

    void onValuesDeleted();
  }

  private static final Logger LOG = LoggerFactory.getLogger(DirectWriteMarker.class);

  private static final int MAX_PENDING = 1_000;

  /** Maximum number of past revisions that a new leader searches for unmarked writes. */
  private static final int MAX_REPLAYED_REVISIONS = 10_000;

  private static final String REVISION = "revision";

  /** Either the puts or the deletes of one revision in one directory. */
  private record Write(long revision, String directory, boolean deleted) {}

  private final DialectLoop loop;
  private final RegistryAccess registry;
  private final StoreAccess store;
  private final Transactions transactions;
  private final OrphanListener orphans;

  /** Writes through any API that may still be missing their marks, oldest first. */
  private final Set<Write> pending = new LinkedHashSet<>();

  private final List<KeyWatch> watches = new ArrayList<>();
  private boolean running;
  private boolean marking;

  /** Whether a watch has been paused because {@link #pending} is full. */
  private boolean paused;

  public DirectWriteMarker(DialectLoop loop, RegistryAccess registry, OrphanListener orphans) {
    this.loop = loop;
    this.registry = registry;
    this.store = registry.store();
    this.transactions = store.transactions();
    this.orphans = orphans;
  }

  @Override
  public void start() {
    running = true;
  }

  /** Opens the watches if they are closed, and retries a failed mark. */
  @Override
  public Future<?> tick() {
    if (!watches.isEmpty()) {
      markNext();
      return Future.succeededFuture();
    }
    RevisionGaps gaps = registry.revisionGaps();
    long oldest =
        Math.max(
            registry.compactRevision(), gaps.minus(registry.revision(), MAX_REPLAYED_REVISIONS));
    return lastMarkedRevision()
        .compose(marked -> watchValues(gaps.firstUsedFrom(Math.max(marked, oldest) + 1)))
        .andThen(opened -> {
          if (opened.failed() || !running) {
            closeWatches();
          } else {
            orphans.scanAll();
          }
        });
  }

  @Override
  public void stop() {
    running = false;
    closeWatches();
    pending.clear();
  }

  private Future<Long> lastMarkedRevision() {
    Read last = Read.key(ConsulKeys.LAST_DIRECT_WRITE);
    return transactions
        .read(store.root(), Consistency.LOCAL, last)
        .map(found -> Fields.tolerant(found.one(last).json()).number(REVISION, 0));
  }

  private Future<?> watchValues(long fromRevision) {
    return watch(ConsulKeys.kvRoot(Namespace.DEFAULT), fromRevision)
        .compose(opened -> watch(Namespace.DIRECTORY, fromRevision));
  }

  private Future<?> watch(String prefix, long fromRevision) {
    return store.watch(store.root(), Keys.prefix(prefix), fromRevision, this).map(watches::add);
  }

  private void closeWatches() {
    watches.forEach(KeyWatch::close);
    watches.clear();
  }

  @Override
  public boolean isFull() {
    boolean full = pending.size() >= MAX_PENDING;
    paused |= full;
    return full;
  }

  @Override
  public void onChanges(long revision, List<KeyWatch.Change> changes) {
    for (KeyWatch.Change change : changes) {
      if (ConsulKeys.isValue(change.key())) {
        String directory = ConsulKeys.directoryOf(change.key());
        pending.add(new Write(change.revision(), directory, change.deleted()));
      } else if (change.key().equals(ConsulKeys.anchorOf(Namespace.ofKey(change.key())))
          && change.deleted()) {
        orphans.onAnchorDeleted();
      }
    }
    loop.execute(this::markNext);
  }

  @Override
  public void onCanceled() {
    loop.execute(this::closeWatches);
  }

  private void markNext() {
    if (marking || pending.isEmpty()) {
      return;
    }
    marking = true;
    Write write = pending.iterator().next();
    needsMarks(write)
        .compose(needed -> needed ? mark(write) : Future.succeededFuture())
        .andThen(ended -> marking = false)
        .onFailure(cause -> LOG.debug("failed to mark a direct KV write; will retry", cause))
        .onSuccess(marked -> onMarked(write));
  }

  private void onMarked(Write write) {
    pending.remove(write);
    if (write.deleted()) {
      orphans.onValuesDeleted();
    }
    if (paused && pending.size() < MAX_PENDING) {
      paused = false;
      List.copyOf(watches).forEach(KeyWatch::resume);
    }
    loop.execute(this::markNext);
  }

  /**
   * Returns whether the write still needs marks. A put only has to advance {@link
   * ConsulKeys#LAST_WRITE}. Any later update of that mark also covers the put, so one read settles
   * all pending puts up to the mark's revision.
   */
  private Future<Boolean> needsMarks(Write write) {
    if (write.deleted()) {
      return hasMarks(write).map(marked -> !marked);
    }
    Read lastWrite = Read.key(ConsulKeys.LAST_WRITE);
    return transactions
        .read(store.root(), Consistency.LOCAL, lastWrite)
        .compose(found -> {
          long markedRevision = found.one(lastWrite).modRevision();
          pending.removeIf(other -> !other.deleted() && other.revision() <= markedRevision);
          return markedRevision >= write.revision()
              ? Future.succeededFuture(false)
              : hasMarks(write).map(marked -> !marked);
        });
  }

  /**
   * Returns whether the write was marked in its own revision, as the Consul routes do. If that
   * revision has been compacted, checks the current marks instead.
   */
  private Future<Boolean> hasMarks(Write write) {
    Read lastWrite = Read.key(ConsulKeys.LAST_WRITE).atRevision(write.revision());
    return transactions
        .read(store.root(), Consistency.LOCAL, lastWrite)
        .map(found -> found.one(lastWrite).modRevision() == write.revision())
        .recover(cause ->
            EtcdException.is(cause, EtcdError.COMPACTED)
                ? isMarkedSince(write.revision(), write.directory())
                : Future.failedFuture(cause));
  }

  /**
   * Returns whether the current marks cover the revision. An empty directory is covered by the mark
   * of an ancestor.
   */
  private Future<Boolean> isMarkedSince(long revision, String directory) {
    Read lastWrite = Read.key(ConsulKeys.LAST_WRITE);
    Read mark = Read.key(ConsulKeys.deleteMark(directory));
    Read values = Read.prefix(directory).countOnly();
    return transactions
        .read(store.root(), Consistency.LOCAL, lastWrite, mark, values)
        .compose(found -> {
          if (found.one(mark).modRevision() >= revision) {
            return Future.succeededFuture(found.one(lastWrite).modRevision() >= revision);
          }
          String parent = ConsulKeys.parentOf(directory);
          return found.count(values) == 0 && ConsulKeys.isValue(parent)
              ? isMarkedSince(revision, parent)
              : Future.succeededFuture(false);
        });
  }

  private Future<?> mark(Write write) {
    TxnBuilder marks =
        new TxnBuilder()
            .touch(ConsulKeys.LAST_WRITE)
            .put(ConsulKeys.LAST_DIRECT_WRITE, JsonObject.of(REVISION, write.revision()).encode());
    // Do not recreate marks in a store that has since been emptied.
    TxnBuilder unlessEmptied = new TxnBuilder();
    if (write.deleted()) {
      marks.onReserve();
      marks.nested(IndexMarks.forPastDeleteIn(write.directory()));
      unlessEmptied.ifAbsent(Keys.key(ConsulKeys.LAST_WRITE));
    } else {
      unlessEmptied.ifAbsent(Keys.prefix(write.directory()));
    }
    return transactions.commit(store.root(), unlessEmptied.otherwise(marks));
  }
}
