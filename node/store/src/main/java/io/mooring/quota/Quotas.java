package io.mooring.quota;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.EventBatch;
import io.mooring.apply.EventSink;
import io.mooring.apply.RevisionEvents;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.read.ReaderPool;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's quotas and their usage. It has no quotas until its {@link Tracker} runs, so startup
 * never waits for them. Thread-safe.
 */
public final class Quotas {

  private static final Logger LOG = LoggerFactory.getLogger(Quotas.class);

  private static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long SAMPLE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  // Fair shares are measured once the store is half full, and until it falls below a third.
  private static final int SHARES_START_DIVISOR = 2;
  private static final int SHARES_STOP_DIVISOR = 3;

  private volatile QuotaTable table = QuotaTable.EMPTY;
  private volatile @Nullable Tracker tracker;

  /** Returns the current quotas. Never blocks. */
  public QuotaTable table() {
    return table;
  }

  /** Returns whether history counts toward fair shares, in which case an overwrite is growth. */
  public boolean countsHistory() {
    Tracker current = tracker;
    return current != null && current.countsHistory;
  }

  /** Returns whether the measurement is too far behind for {@link #catchUp} to complete it. */
  public boolean isScanning() {
    Tracker current = tracker;
    return current == null || current.scanning;
  }

  /** Brings the usage up to date, if that takes only a few milliseconds. Blocks. */
  public void catchUp() {
    Tracker current = tracker;
    if (current != null && !current.scanning) {
      current.measure();
    }
  }

  /**
   * Creates the tracker, which must be added as an event sink and then started.
   *
   * @param view the apply thread's latest view
   * @param limitBytes the size at which the store is full; never blocks
   * @param countsHistory false if history is compacted automatically when space is needed
   */
  public Tracker newTracker(
      Loop loop,
      ReaderPool readers,
      Supplier<View> view,
      PinRegistry pins,
      LongSupplier limitBytes,
      boolean countsHistory) {
    return new Tracker(loop, readers, view, pins, limitBytes, countsHistory);
  }

  /**
   * Keeps the quotas and their usage up to date. On the apply thread, it counts each put and
   * reloads the quotas when one changes, so both take effect before the write is acknowledged.
   * Everything else runs periodically on a reader thread. Without quotas, and in a store that is
   * less than half full, it reads nothing.
   */
  public final class Tracker extends Periodic implements EventSink {
    private final Loop loop;
    private final ReaderPool readers;
    private final Supplier<View> view;
    private final LongSupplier limitBytes;
    private final boolean countsHistory;

    /** Guarded by itself. */
    private final UsageMeter meter;

    private final Object loadLock = new Object();

    /** The engine that the table was loaded from, or null if the table is outdated. */
    private volatile @Nullable MvccEngine loadedFrom;

    private volatile boolean scanning;
    private volatile boolean closed;

    // Confined to the loop.
    private boolean checking;
    private boolean wasTracking;
    private long sampledNs;

    private Tracker(
        Loop loop,
        ReaderPool readers,
        Supplier<View> view,
        PinRegistry pins,
        LongSupplier limitBytes,
        boolean countsHistory) {
      super(loop, CHECK_INTERVAL_NS);
      this.loop = loop;
      this.readers = readers;
      this.view = view;
      this.limitBytes = limitBytes;
      this.countsHistory = countsHistory;
      this.meter = new UsageMeter(pins, countsHistory);
      this.sampledNs = loop.nowNs();
    }

    @Override
    public void start() {
      tracker = this;
      super.start();
    }

    /** Stops the tracker. No measurement starts afterward. */
    public void close() {
      closed = true;
      stop();
    }

    @Override
    public boolean wantsPrevKv() {
      return false;
    }

    @Override
    public boolean offer(EventBatch batch) {
      QuotaTable current = table;
      boolean quotasChanged = false;
      long nowNs = current.isEmpty() ? 0 : loop.nowNs();
      for (RevisionEvents revision : batch.revisions()) {
        long revisionCost = 0;
        for (ChangeEvent event : revision.events()) {
          byte[] key = event.key();
          QuotaAccount account = current.isEmpty() ? null : current.accountOf(key);
          if (account == null) {
            quotasChanged |= QuotaScope.isQuotaKey(key);
          } else if (event.delete()) {
            account.recordChange();
          } else {
            long cost = QuotaAccount.writesFor(key.length + KeyValueCodec.value(event.kv()).size());
            revisionCost += cost;
            account.recordPut(key.length + event.kv().length, cost, revisionCost, nowNs);
          }
        }
      }
      KeyRange unlisted = batch.unlisted();
      if (unlisted != null) {
        current.accounts().forEach(QuotaAccount::recordChange);
        quotasChanged |= QuotaScope.QUOTA_KEYS.stream().anyMatch(unlisted::overlaps);
      }
      if (quotasChanged) {
        try {
          reload(null);
        } catch (EngineException e) {
          LOG.debug("cannot load the quotas now; the next check will retry", e);
        }
      }
      return true;
    }

    /** Loads the quotas. {@code withShares} is null to leave that setting unchanged. */
    private void reload(@Nullable Boolean withShares) {
      synchronized (loadLock) {
        loadedFrom = null;
        MvccEngine engine = view.get().engine();
        QuotaTable old = table;
        try (Snapshot snapshot = engine.snapshot()) {
          table =
              old.reload(snapshot, withShares == null ? old.hasShares() : withShares, loop.nowNs());
        }
        loadedFrom = engine.base();
        if (!table.invalid().equals(old.invalid())) {
          table.invalid().forEach((key, why) -> LOG.warn("ignoring the quota {}: {}", key, why));
        }
      }
    }

    @Override
    protected void tick() {
      long elapsedNs = loop.nowNs() - sampledNs;
      if (elapsedNs >= SAMPLE_INTERVAL_NS) {
        sampledNs += elapsedNs;
        table.accounts().forEach(account -> account.sampleWriteRate(elapsedNs));
      }
      check();
    }

    private void check() {
      MvccEngine engine = view.get().engine().base();
      boolean tracking = !table.isEmpty();
      boolean idle = !tracking && !wasTracking && engine.equals(loadedFrom) && !isFillingUp(engine);
      if (checking || closed || idle) {
        return;
      }
      checking = true;
      wasTracking = tracking; // one more step releases the meter's pin
      readers
          .submit(loop, () -> update(engine), EtcdError.TOO_MANY_REQUESTS)
          .onComplete(
              done -> {
                checking = false;
                wasTracking |= done.failed() || !table.isEmpty();
                if (done.failed()) {
                  readers.reportFailure(engine, done.cause());
                } else if (!done.result()) {
                  loop.execute(this::check);
                }
              });
    }

    private boolean isFillingUp(MvccEngine engine) {
      int divisor = table.hasShares() ? SHARES_STOP_DIVISOR : SHARES_START_DIVISOR;
      return engine.state().logicalBytes() >= limitBytes.getAsLong() / divisor;
    }

    /** Runs on a reader thread, and returns whether the usage is up to date. */
    private boolean update(MvccEngine engine) {
      if (closed) {
        return true;
      }
      boolean withShares = isFillingUp(engine) && (table.hasShares() || hasNamespaces(engine));
      if (withShares != table.hasShares() || !engine.equals(loadedFrom)) {
        reload(withShares);
      }
      return measure();
    }

    private static boolean hasNamespaces(MvccEngine engine) {
      KeyRange keys = QuotaScope.NAMESPACE_KEYS;
      try (Snapshot snapshot = engine.snapshot();
          VersionCursor cursor = snapshot.range(keys.from(), keys.to(), Long.MAX_VALUE)) {
        return cursor.next();
      }
    }

    private boolean measure() {
      synchronized (meter) {
        boolean complete =
            closed
                || meter.step(
                    table, view.get().engine().base(), limitBytes.getAsLong(), loop.nowNs());
        scanning = !complete;
        return complete;
      }
    }
  }
}
