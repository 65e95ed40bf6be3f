package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Forwards an engine's events to the member once the engine is live. A failure before that aborts
 * only its load or verification, and does not stop the member.
 */
public final class StandbyListener implements EngineListener {
  private final EngineListener memberListener;
  private final AtomicReference<@Nullable EngineException> unreported = new AtomicReference<>();
  private volatile boolean live;

  public StandbyListener(EngineListener memberListener) {
    this.memberListener = memberListener;
  }

  /** Starts forwarding, beginning with any failure that has already occurred. */
  public void becomeLive() {
    live = true;
    reportFailure();
  }

  /** Stops forwarding, because corruption in a replaced engine says nothing about the live one. */
  void retire() {
    live = false;
  }

  private void reportFailure() {
    EngineException failure = unreported.getAndSet(null);
    if (failure != null) {
      memberListener.failed(failure);
    }
  }

  /** Always forwards, because a standby engine shares the heap with the live one. */
  @Override
  public void batchGrew(long heapBytes) {
    memberListener.batchGrew(heapBytes);
  }

  @Override
  public void durable(long appliedIndex) {
    if (live) {
      memberListener.durable(appliedIndex);
    }
  }

  @Override
  public void reclaimed(long revision) {
    if (live) {
      memberListener.reclaimed(revision);
    }
  }

  @Override
  public void wrote(long tookNs) {
    if (live) {
      memberListener.wrote(tookNs);
    }
  }

  @Override
  public void failed(EngineException cause) {
    unreported.set(cause);
    if (live) {
      reportFailure();
    }
  }
}
