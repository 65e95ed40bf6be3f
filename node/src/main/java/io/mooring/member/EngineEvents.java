package io.mooring.member;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.apply.ApplyDriver;
import io.mooring.base.Histogram;
import io.mooring.eventloop.FatalHandler;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the engine's background events to the apply driver. The driver is bound later, because
 * it restores its state from the already open engine.
 */
final class EngineEvents implements EngineListener {

  private static final Logger LOG = LoggerFactory.getLogger(EngineEvents.class);

  private final FatalHandler fatal;
  private final AtomicInteger loggedFormat = new AtomicInteger();
  private final Histogram writesNs = Histogram.doubling(1_000_000, 14);
  private volatile @Nullable ApplyDriver apply;
  private volatile LongConsumer makeRoom = heapBytes -> {};

  /** The engine opened at startup. Weak, because a replaced engine may retain an entire store. */
  private volatile WeakReference<@Nullable MvccEngine> initialEngine = new WeakReference<>(null);

  EngineEvents(FatalHandler fatal) {
    this.fatal = fatal;
  }

  /**
   * Sets the driver. Earlier events are not replayed, because the driver reads the resulting state.
   *
   * @param makeRoomForBatch receives {@link #batchGrew}
   */
  void bind(ApplyDriver driver, LongConsumer makeRoomForBatch) {
    makeRoom = makeRoomForBatch;
    initialEngine = new WeakReference<>(driver.view().engine().base());
    apply = driver;
  }

  /** Returns the durations of the engine's background write transactions. Thread-safe. */
  Histogram writesNs() {
    return writesNs;
  }

  /** Logs the store's format, unless that format has already been logged. Thread-safe. */
  void logFormat(MvccEngine engine) {
    int format = engine.format();
    int before = loggedFormat.getAndSet(format);
    if (format == before) {
      return;
    }
    if (before == 0) {
      LOG.info("storage engine {}: the store has format {}", engine.name(), format);
    } else {
      LOG.info(
          "storage engine {}: the store has changed from format {} to format {}; only releases that"
              + " support this format can open it (see docs/reference/engines.md)",
          engine.name(),
          before,
          format);
    }
  }

  @Override
  public void batchGrew(long heapBytes) {
    makeRoom.accept(heapBytes);
  }

  @Override
  public void wrote(long tookNs) {
    writesNs.record(tookNs);
    ApplyDriver driver = apply;
    if (driver != null) {
      driver.onEngineFlushed();
      logFormat(driver.view().engine());
    }
  }

  @Override
  public void reclaimed(long revision) {
    ApplyDriver driver = apply;
    if (driver != null) {
      driver.onReclaimed(revision);
    }
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // engines are compared by identity
  public void failed(EngineException cause) {
    ApplyDriver driver = apply;
    if (driver == null || driver.view().engine().base() == initialEngine.get()) {
      fatal.fatal("storage engine", cause);
    } else {
      LOG.warn(
          "error in the old store, which a Raft snapshot has already replaced: {}",
          cause.getMessage());
    }
  }

  /**
   * Returns the listener for engines installed from Raft snapshots. Such an engine reports events
   * only while it is live.
   */
  EngineListener successorListener() {
    return new EngineListener() {
      @Override
      public void batchGrew(long heapBytes) {
        EngineEvents.this.batchGrew(heapBytes);
      }

      @Override
      public void wrote(long tookNs) {
        EngineEvents.this.wrote(tookNs);
      }

      @Override
      public void reclaimed(long revision) {
        EngineEvents.this.reclaimed(revision);
      }

      @Override
      public void failed(EngineException cause) {
        fatal.fatal("storage engine", cause);
      }
    };
  }
}
