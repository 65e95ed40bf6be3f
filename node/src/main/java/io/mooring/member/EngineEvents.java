package io.mooring.member;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.apply.ApplyDriver;
import io.mooring.base.Histogram;
import io.mooring.eventloop.FatalHandler;
import org.jspecify.annotations.Nullable;

/**
 * Passes the events of the engine's background work on to the apply driver. The engine is opened
 * first, because the driver restores its state from it.
 */
final class EngineEvents implements EngineListener {

  private final FatalHandler fatal;
  private final Histogram writesNs = Histogram.doubling(1_000_000, 14);
  private volatile @Nullable ApplyDriver apply;

  EngineEvents(FatalHandler fatal) {
    this.fatal = fatal;
  }

  /** Sets the driver. Earlier events are not repeated: the driver reads their effects itself. */
  void bind(ApplyDriver driver) {
    apply = driver;
  }

  /** Durations of the transactions that the engine writes in the background. Any thread. */
  Histogram writesNs() {
    return writesNs;
  }

  @Override
  public void wrote(long tookNs) {
    writesNs.record(tookNs);
    ApplyDriver driver = apply;
    if (driver != null) {
      driver.wrote();
    }
  }

  @Override
  public void reclaimed(long revision) {
    ApplyDriver driver = apply;
    if (driver != null) {
      driver.reclaimed(revision);
    }
  }

  @Override
  public void failed(EngineException cause) {
    fatal.fatal("storage engine", cause);
  }
}
