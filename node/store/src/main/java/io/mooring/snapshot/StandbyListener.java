package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the events of an engine to the member once the engine is live. A fault before that ends
 * only its loading or verification, not the member.
 */
public final class StandbyListener implements EngineListener {
  private final EngineListener member;
  private final AtomicReference<@Nullable EngineException> unreported = new AtomicReference<>();
  private volatile boolean live;

  public StandbyListener(EngineListener member) {
    this.member = member;
  }

  /** Begins to forward, with the fault that has occurred so far. */
  public void becomeLive() {
    live = true;
    reportFailure();
  }

  /** Stops forwarding: damage in an engine that was replaced says nothing about the live one. */
  void retire() {
    live = false;
  }

  private void reportFailure() {
    EngineException failure = unreported.getAndSet(null);
    if (failure != null) {
      member.failed(failure);
    }
  }

  @Override
  public void durable(long appliedIndex) {
    if (live) {
      member.durable(appliedIndex);
    }
  }

  @Override
  public void reclaimed(long revision) {
    if (live) {
      member.reclaimed(revision);
    }
  }

  @Override
  public void wrote(long tookNs) {
    if (live) {
      member.wrote(tookNs);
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
