package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.MvccEngine;
import io.mooring.apply.ApplyDriver;
import io.mooring.eventloop.Loop;
import io.mooring.verify.StoreCorruption;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defragments the store by replacing the live engine with a {@link StoreCopy}. {@link
 * SnapshotService} owns the engines. May be called on any thread; most of the work runs on the
 * transfer loop.
 */
public final class StoreRewriter {

  /**
   * How long a replaced engine stays readable, unless it is pinned. It is short because the caller
   * is waiting for the disk space.
   */
  private static final long REPLACED_ENGINE_RETENTION_NS = TimeUnit.SECONDS.toNanos(1);

  /** The polling interval for a replaced engine's pins, and for its deletion. */
  private static final long RETIRED_POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Limits the wait for deletion, so that the caller does not wait for a backup that is still
   * reading the replaced engine.
   */
  private static final long MAX_DELETION_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

  private static final Logger LOG = LoggerFactory.getLogger(StoreRewriter.class);

  private final Loop transferLoop;
  private final ApplyDriver apply;
  private final SnapshotService snapshots;
  private final EngineDirectories directories;
  private final SnapshotSpace space;
  private final Runnable verifyLive;
  private volatile boolean cancelled;

  StoreRewriter(
      Loop transferLoop,
      ApplyDriver apply,
      SnapshotService snapshots,
      EngineDirectories directories,
      SnapshotSpace space,
      Runnable verifyLive) {
    this.transferLoop = transferLoop;
    this.apply = apply;
    this.snapshots = snapshots;
    this.directories = directories;
    this.space = space;
    this.verifyLive = verifyLive;
  }

  /**
   * Replaces the live engine with a copy that has no free pages. Meanwhile, the member keeps
   * serving but rejects Raft snapshots.
   *
   * @return a future that may fail with an {@link EngineException}, in which case the store is
   *     unchanged. The exception's kind is {@code FULL} if there is no space for the copy, or
   *     {@code CLOSED} if a snapshot or another copy is in progress
   */
  public Future<Void> rewrite(Loop caller) {
    Promise<Void> promise = caller.promise();
    transferLoop.execute(() -> beginRewrite(promise));
    return promise.future();
  }

  private void beginRewrite(Promise<Void> promise) {
    try {
      new Rewrite(promise, snapshots.beginCopy()).scheduleStep();
    } catch (IOException | RuntimeException e) {
      failRewrite(promise, e);
    }
  }

  /**
   * Aborts the current {@link #rewrite} and all later ones, so that shutdown does not have to wait.
   */
  public void cancel() {
    cancelled = true;
  }

  /**
   * Completes once the replaced engines have been deleted, or after a timeout if a long read still
   * needs one.
   */
  public Future<Void> awaitRetiredDeletion(Loop caller) {
    Promise<Void> promise = caller.promise();
    transferLoop.execute(() -> awaitDeletion(promise, transferLoop.nowNs() + MAX_DELETION_WAIT_NS));
    return promise.future();
  }

  private void awaitDeletion(Promise<Void> promise, long deadlineNs) {
    if (snapshots.retired().isEmpty() || transferLoop.nowNs() - deadlineNs >= 0) {
      promise.complete();
    } else {
      transferLoop.timer(RETIRED_POLL_INTERVAL_NS, () -> awaitDeletion(promise, deadlineNs));
    }
  }

  /**
   * One switch to a copy. The transfer loop builds the copy, and the apply thread adds the final
   * changes.
   */
  private final class Rewrite {
    private final Promise<Void> promise;
    private final StandbyEngine next;
    private final StoreCopy copy;
    private final long beganNs = transferLoop.nowNs();

    private long pauseNs;

    // Both stay null if the copy turns out to be no smaller.
    private @Nullable StandbyEngine replaced;
    private @Nullable Exception failure;

    Rewrite(Promise<Void> promise, StandbyEngine next) {
      this.promise = promise;
      this.next = next;
      this.copy =
          new StoreCopy(
              snapshots.live(),
              next.engine(),
              next.directory(),
              space.disk(),
              apply.pins(),
              transferLoop::nowNs);
    }

    /**
     * Runs each step as a separate task, so that Raft snapshots for other members can make
     * progress.
     */
    void scheduleStep() {
      (copy.isAtLargeRevision() ? apply.deleteLoop() : transferLoop).execute(this::step);
    }

    private void step() {
      try {
        if (cancelled) {
          throw new EngineException(Kind.CLOSED, "this member is shutting down", null);
        }
        if (copy.step()) {
          scheduleStep();
        } else {
          transferLoop.execute(
              () -> apply.copyEngine(transferLoop, this::finishAndSwitch).onSuccess(view -> end()));
        }
      } catch (IOException | RuntimeException e) {
        failure = e;
        transferLoop.execute(this::end);
      }
    }

    /** Finishes the copy, and returns the engine to continue with. Runs on the apply thread. */
    private MvccEngine finishAndSwitch(MvccEngine from) {
      long pauseBeganNs = transferLoop.nowNs();
      try {
        copy.finish();
      } catch (IOException | RuntimeException e) {
        failure = e;
        return from;
      }
      long copyBytes = next.engine().stats().diskBytes();
      if (copyBytes >= from.stats().diskBytes()) {
        LOG.info(
            "defragmentation freed no space: the store is {} bytes and its copy is {} bytes."
                + " Compact the history first to free more",
            from.stats().diskBytes(),
            copyBytes);
        return from;
      }
      try {
        directories.markCopyComplete();
        replaced = next.replace(from);
        pauseNs = transferLoop.nowNs() - pauseBeganNs;
        return next.engine();
      } catch (IOException e) {
        throw new UncheckedIOException(e); // only a restart can determine which store is live
      }
    }

    private void end() {
      copy.close();
      StandbyEngine old = replaced;
      snapshots.endCopy(next, old);
      if (old != null) {
        LOG.info(
            "defragmented the store from {} to {} bytes in {} ms, with a pause of {} ms",
            old.engine().stats().diskBytes(),
            next.engine().stats().diskBytes(),
            TimeUnit.NANOSECONDS.toMillis(transferLoop.nowNs() - beganNs),
            TimeUnit.NANOSECONDS.toMillis(pauseNs));
        transferLoop.timer(
            isLowOnSpace() ? 0 : REPLACED_ENGINE_RETENTION_NS, () -> deleteWhenUnpinned(old));
      }
      if (failure == null) {
        promise.complete();
      } else {
        failRewrite(promise, failure);
      }
    }
  }

  /**
   * Fails a rewrite. Corruption may be in either store, so the live store is verified rather than
   * assumed to be corrupt.
   */
  private void failRewrite(Promise<Void> promise, Exception cause) {
    LOG.warn("defragmentation failed: {}", cause.getMessage());
    if (StoreCorruption.findInCauses(cause) != null) {
      verifyLive.run();
    }
    boolean rejected =
        cause instanceof EngineException engineFailure
            && (engineFailure.kind() == Kind.FULL || engineFailure.kind() == Kind.CLOSED);
    promise.fail(
        rejected
            ? cause
            : new EngineException(
                Kind.IO,
                "copying the store failed, and the store is unchanged: " + cause.getMessage(),
                null));
  }

  /**
   * Lets a backup or Raft snapshot keep reading the replaced engine, for as long as disk space
   * allows.
   */
  private void deleteWhenUnpinned(StandbyEngine old) {
    if (snapshots.retired().contains(old)
        && apply.pins().isPinned(old.engine())
        && !isLowOnSpace()) {
      transferLoop.timer(RETIRED_POLL_INTERVAL_NS, () -> deleteWhenUnpinned(old));
    } else {
      snapshots.deleteRetired(old);
    }
  }

  private boolean isLowOnSpace() {
    try {
      return space.isLowOnSpace(snapshots.live());
    } catch (IOException unknown) {
      return true;
    }
  }
}
