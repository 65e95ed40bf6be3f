package io.mooring.verify;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the live store in the background, once a day and on request. Corruption is reported to
 * the {@link FatalHandler}. A pass that fails for any other reason is retried. If a Raft snapshot
 * replaces the engine during a pass, the pass restarts on the new engine.
 *
 * <p>Its methods may be called from any thread, and its state is confined to its loop.
 */
public final class Scrubber {

  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

  /** Time between the end of one pass and the start of the next. */
  static final long INTERVAL_NS = TimeUnit.DAYS.toNanos(1);

  static final long RETRY_NS = TimeUnit.MINUTES.toNanos(1);

  /**
   * Each pause lasts 39 times as long as the preceding step, which limits a pass to 2.5% of one
   * thread.
   */
  private static final int PAUSE_FACTOR = 39;

  /**
   * Replaces {@link #PAUSE_FACTOR} while the pass is causing the store to grow; see {@link
   * StoreVerifier#blocksSpaceReuse}.
   */
  private static final int SHORT_PAUSE_FACTOR = 3;

  /** Caps each pause, because a step's duration may include a pause of the whole process. */
  private static final long MAX_PAUSE_NS = TimeUnit.SECONDS.toNanos(5);

  private final Loop loop;
  private final Supplier<MvccEngine> liveEngine;
  private final PinRegistry pins;
  private final LongSupplier unixMs;
  private final FatalHandler fatal;

  /**
   * The callers that are waiting for the current pass. Those that arrived after it started are in
   * {@link #nextPassCallers}.
   */
  private final List<Promise<Void>> currentCallers = new ArrayList<>();

  private final List<Promise<Void>> nextPassCallers = new ArrayList<>();

  private Runnable onPassCompleted = () -> {};
  private @Nullable StoreVerifier pass;
  private long beganNs;
  private Loop.Timer stepTimer = () -> {};

  /** Why the scrubber has stopped; null until then. */
  private @Nullable Throwable stopCause;

  private volatile long lastCompletedUnixMs;

  /**
   * Creates an idle scrubber.
   *
   * @param loop a loop whose tasks may block
   * @param liveEngine returns the engine of the latest view
   */
  public Scrubber(
      Loop loop,
      Supplier<MvccEngine> liveEngine,
      PinRegistry pins,
      LongSupplier unixMs,
      FatalHandler fatal) {
    this.loop = loop;
    this.liveEngine = liveEngine;
    this.pins = pins;
    this.unixMs = unixMs;
    this.fatal = fatal;
  }

  /**
   * Schedules the daily passes. On-demand verification works without calling this.
   *
   * @param verified whether the store was just verified at startup; if not, a pass starts
   *     immediately
   * @param afterPass runs on the loop after each complete pass
   */
  public void start(boolean verified, Runnable afterPass) {
    if (verified) {
      lastCompletedUnixMs = unixMs.getAsLong();
    }
    loop.execute(() -> {
      onPassCompleted = afterPass;
      if (pass == null && nextPassCallers.isEmpty()) {
        schedule(verified ? INTERVAL_NS : 0);
      }
    });
  }

  /**
   * Verifies the store at full speed, in a complete pass that starts after this call.
   *
   * @param caller the event loop on which the future completes
   * @return succeeds if the store is intact; fails once corruption has been reported or {@link
   *     #stop} has been called
   */
  public Future<Void> verifyNow(Loop caller) {
    Promise<Void> promise = caller.promise();
    loop.execute(() -> {
      if (stopCause != null) {
        promise.fail(stopCause);
        return;
      }
      nextPassCallers.add(promise);
      if (currentCallers.isEmpty()) {
        closePass();
        schedule(0);
      }
    });
    return promise.future();
  }

  /** Starts a throttled pass unless a pass is already running. */
  public void verifySoon() {
    loop.execute(() -> {
      if (pass == null) {
        schedule(0);
      }
    });
  }

  /** If a failed read proves corruption in the live engine, reports it to the fatal handler. */
  @SuppressWarnings("ReferenceEquality") // engines are compared by identity
  public void onReadFailed(MvccEngine engine, Throwable cause) {
    if (StoreCorruption.findInCauses(cause) != null && engine.base() == liveEngine.get().base()) {
      fatal.fatal("reading the store", cause);
    }
  }

  /**
   * Returns when the last complete verification finished, including the one at startup, or 0 if
   * none has.
   */
  public long lastCompletedUnixMs() {
    return lastCompletedUnixMs;
  }

  /** Stops after the current step, and releases the resources of the current pass. */
  public void stop() {
    loop.execute(() -> terminate(new CancellationException("this member is shutting down")));
  }

  private void schedule(long delayNs) {
    stepTimer.cancel();
    if (stopCause == null) {
      stepTimer = loop.timer(delayNs, this::step);
    }
  }

  private void step() {
    StoreVerifier verifier = pass != null && pass.isForEngine(liveEngine.get()) ? pass : begin();
    long stepBeganNs = loop.nowNs();
    try {
      if (verifier.step() || !verifier.isForEngine(liveEngine.get())) {
        schedule(pauseNs(verifier, loop.nowNs() - stepBeganNs));
      } else {
        complete();
      }
    } catch (RuntimeException e) {
      onStepFailed(verifier, e);
    }
  }

  private StoreVerifier begin() {
    closePass();
    currentCallers.addAll(nextPassCallers);
    nextPassCallers.clear();
    beganNs = loop.nowNs();
    pass = new StoreVerifier(liveEngine.get(), pins, loop::nowNs);
    return pass;
  }

  private long pauseNs(StoreVerifier verifier, long stepNs) {
    int factor = verifier.blocksSpaceReuse() ? SHORT_PAUSE_FACTOR : PAUSE_FACTOR;
    return currentCallers.isEmpty() ? Math.min(MAX_PAUSE_NS, factor * stepNs) : 0;
  }

  private void complete() {
    closePass();
    LOG.info("verified the store in {} ms", TimeUnit.NANOSECONDS.toMillis(loop.nowNs() - beganNs));
    onPassCompleted.run();
    lastCompletedUnixMs = unixMs.getAsLong();
    currentCallers.forEach(Promise::complete);
    currentCallers.clear();
    schedule(nextPassCallers.isEmpty() ? INTERVAL_NS : 0);
  }

  private void onStepFailed(StoreVerifier verifier, RuntimeException cause) {
    closePass();
    if (!verifier.isForEngine(liveEngine.get())) {
      schedule(0);
    } else if (StoreCorruption.findInCauses(cause) != null) {
      fatal.fatal("verification", cause);
      terminate(cause);
    } else {
      LOG.warn("store verification failed; retrying in one minute", cause);
      schedule(RETRY_NS);
    }
  }

  private void terminate(Throwable reason) {
    stopCause = reason;
    stepTimer.cancel();
    closePass();
    currentCallers.forEach(promise -> promise.tryFail(reason));
    nextPassCallers.forEach(promise -> promise.tryFail(reason));
  }

  private void closePass() {
    if (pass != null) {
      pass.close();
      pass = null;
    }
  }
}
