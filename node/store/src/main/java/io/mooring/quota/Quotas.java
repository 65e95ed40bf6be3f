package io.mooring.quota;

import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.EventBatch;
import io.mooring.apply.EventSink;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.LogThrottle;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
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

  // Fair shares are measured once the store may be half full, and until it is below a third.
  // Without quotas, history that is compacted on demand doesn't count, or a busy store would always
  // be measured.
  private static final int SHARES_START_DIVISOR = 2;
  private static final int SHARES_STOP_DIVISOR = 3;

  private final AtomicReference<QuotaTable> table = new AtomicReference<>(QuotaTable.EMPTY);
  private volatile @Nullable Tracker tracker;

  /** The size of the live keys. Adding all later puts gives an upper bound. */
  private record LiveSize(long bytes, long atPutBytes) {}

  /** Returns the current quotas. Never blocks. */
  public QuotaTable table() {
    return Objects.requireNonNull(table.get());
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

  /**
   * Brings the usage up to date, if that takes only a few milliseconds. Concurrent callers share
   * one measurement. The future never fails.
   */
  public Future<Void> catchUp(Loop caller) {
    Tracker current = tracker;
    if (current == null || current.scanning || current.closed) {
      return Future.succeededFuture();
    }
    Promise<Void> done = caller.promise();
    current.loop.execute(() -> {
      current.waiting.add(done);
      current.check();
    });
    return done.future();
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

    /** Used by one reader thread at a time, while {@link #checking} is set. */
    private final UsageMeter meter;

    /** Used like {@link #meter}. Looking for claimants may visit every role and namespace. */
    private Claimants claimants = Claimants.NONE;

    private final LogThrottle claimantsThrottle = new LogThrottle(SAMPLE_INTERVAL_NS);

    private volatile KeyLayout layout = KeyLayout.NONE;

    /** The engine that a check last loaded the quotas from. */
    private volatile @Nullable MvccEngine loadedFrom;

    /** Whether the apply thread failed to load a change to the quotas. */
    private volatile boolean outdated;

    /** The stored size of all puts so far. Written by the apply thread. */
    private final AtomicLong putBytes = new AtomicLong();

    /** Null until this engine's whole store has been measured. */
    private volatile @Nullable LiveSize lastLiveSize;

    private volatile boolean scanning;
    private volatile boolean closed;

    // Confined to the loop.
    private final List<Promise<Void>> waiting = new ArrayList<>();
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

    /** Must be called before {@link #start}. */
    public void setLayout(KeyLayout keys) {
      layout = keys;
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
      QuotaTable current = table();
      boolean quotasChanged = false;
      long batchBytes = 0;
      long nowNs = current.isEmpty() ? 0 : loop.nowNs();
      for (RevisionEvents revision : batch.revisions()) {
        long revisionCost = 0;
        for (ChangeEvent event : revision.events()) {
          byte[] key = event.key();
          batchBytes += event.delete() ? 0 : key.length + event.kv().length;
          List<QuotaAccount> accounts = current.isEmpty() ? List.of() : current.accountsOf(key);
          if (accounts.isEmpty()) {
            quotasChanged |= QuotaScope.isQuotaKey(key);
          } else if (event.delete()) {
            accounts.forEach(QuotaAccount::recordChange);
          } else {
            long cost = QuotaAccount.writesFor(key.length + KeyValueCodec.value(event.kv()).size());
            boolean creates = KeyValueCodec.version(event.kv()) == 1;
            revisionCost += cost;
            for (QuotaAccount account : accounts) {
              account.recordPut(key.length + event.kv().length, creates, cost, revisionCost, nowNs);
            }
          }
        }
      }
      KeyRange unlisted = batch.unlisted();
      // An unlisted batch may have filled the store.
      putBytes.addAndGet(
          unlisted == null ? batchBytes : batch.view().engine().state().logicalBytes());
      if (unlisted != null) {
        current.accounts().forEach(QuotaAccount::recordChange);
        quotasChanged |= QuotaScope.QUOTA_KEYS.stream().anyMatch(unlisted::overlaps);
      }
      if (quotasChanged) {
        try {
          reload(QuotaTable::hasShares);
        } catch (EngineException e) {
          outdated = true;
          LOG.debug("cannot load the quotas now; the next check will retry", e);
        }
      }
      return true;
    }

    /** Loads the quotas. If another thread does so concurrently, the later one starts over. */
    private void reload(Predicate<QuotaTable> withShares) {
      QuotaTable old;
      QuotaTable loaded;
      do {
        old = table();
        try (Snapshot snapshot = view.get().engine().snapshot()) {
          loaded = old.reload(snapshot, layout, withShares.test(old), loop.nowNs());
        }
      } while (!table.compareAndSet(old, loaded));
      if (!loaded.invalid().equals(old.invalid())) {
        loaded.invalid().forEach((key, why) -> LOG.warn("ignoring the quota {}: {}", key, why));
      }
    }

    @Override
    protected void tick() {
      long elapsedNs = loop.nowNs() - sampledNs;
      if (elapsedNs >= SAMPLE_INTERVAL_NS) {
        sampledNs += elapsedNs;
        table().accounts().forEach(account -> account.sampleWriteRate(elapsedNs));
      }
      check();
    }

    private void check() {
      if (checking) {
        return;
      }
      List<Promise<Void>> callers = List.copyOf(waiting);
      waiting.clear();
      MvccEngine engine = view.get().engine().base();
      boolean tracking = !table().isEmpty();
      if (closed || !(tracking || wasTracking || mustLoad(engine) || isFillingUp(engine))) {
        callers.forEach(Promise::complete);
        return;
      }
      checking = true;
      wasTracking = tracking; // one more step releases the meter's pin
      readers
          .submit(loop, () -> update(engine), EtcdError.TOO_MANY_REQUESTS)
          .onComplete(done -> {
            checking = false;
            wasTracking |= done.failed() || !table().isEmpty();
            if (done.failed()) {
              readers.reportFailure(engine, done.cause());
            } else {
              scanning = !done.result();
            }
            callers.forEach(Promise::complete);
            if ((scanning && done.succeeded()) || !waiting.isEmpty()) {
              loop.execute(this::check);
            }
          });
    }

    private boolean mustLoad(MvccEngine engine) {
      return outdated || !engine.equals(loadedFrom);
    }

    private boolean isFillingUp(MvccEngine engine) {
      int divisor = table().hasShares() ? SHARES_STOP_DIVISOR : SHARES_START_DIVISOR;
      long usedBytes = engine.state().logicalBytes();
      LiveSize last = lastLiveSize;
      // Each start or stop of the shares rescans the keys, which delays writes that near a quota.
      if (last != null && !table().hasQuotas()) {
        usedBytes = Math.min(usedBytes, last.bytes + putBytes.get() - last.atPutBytes);
      }
      return usedBytes >= limitBytes.getAsLong() / divisor;
    }

    /** Runs on a reader thread, and returns whether the usage is up to date. */
    private boolean update(MvccEngine engine) {
      if (!engine.equals(loadedFrom)) {
        lastLiveSize = null;
      }
      if (mustLoad(engine)) {
        loadedFrom = null;
        outdated = false;
        reload(QuotaTable::hasShares);
        loadedFrom = engine;
      }
      boolean withShares = isFillingUp(engine) && hasShareholders(engine);
      if (withShares != table().hasShares()) {
        reload(old -> withShares);
      }
      QuotaTable current = table();
      long atPutBytes = putBytes.get();
      boolean complete =
          meter.step(current, claimants, engine, limitBytes.getAsLong(), loop.nowNs());
      if (complete && current.hasShares() && !countsHistory) {
        lastLiveSize = new LiveSize(meter.liveBytes(), atPutBytes);
      }
      return complete;
    }

    /** Returns whether any account has a fair share. */
    private boolean hasShareholders(MvccEngine engine) {
      long nowNs = loop.nowNs();
      if (claimantsThrottle.tryAcquire(nowNs)) {
        try (Snapshot snapshot = engine.snapshot()) {
          Claimants found = Claimants.find(table(), view.get().auth(), layout, snapshot);
          if (found.limitAny() && !found.equals(claimants)) {
            LOG.info(
                "the store is filling up; keeping room for the namespaces that have an instance, a"
                    + " quota or a role, including {}",
                found.some());
          }
          claimants = found;
        }
      }
      return claimants.limitAny() || (countsHistory && table().hasSizeLimit());
    }
  }
}
