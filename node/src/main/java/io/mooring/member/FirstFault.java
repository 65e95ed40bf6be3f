package io.mooring.member;

import io.mooring.api.util.Threads;
import io.mooring.base.IoReason;
import io.mooring.base.StartException;
import io.mooring.damage.Damage;
import io.mooring.eventloop.FatalHandler;
import io.mooring.log.LogException;
import io.mooring.member.datadir.DataDirectory;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the fatal faults of a member on to its host, and ends the waits of its start and stop: the
 * part that has failed will never answer. Every fault passes here, so this is where a proof of
 * damage becomes the mark in the data directory. Any thread.
 */
final class FirstFault implements FatalHandler {

  private static final Logger LOG = LoggerFactory.getLogger(FirstFault.class);

  /** A disk that hangs must not keep a damaged member serving. */
  private static final long RECORD_TIMEOUT_SECONDS = 10;

  private final Host host;
  private final Promise<Void> fault = Promise.promise();

  /** Completes when all faults so far are recorded, one after the other. */
  private final AtomicReference<CompletableFuture<Void>> recorded =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  private volatile @Nullable DataDirectory directory;

  FirstFault(Host host) {
    this.host = host;
  }

  /** Names the data directory, once it is locked. */
  void recordIn(DataDirectory locked) {
    directory = locked;
  }

  @Override
  public void fatal(String where, Throwable cause) {
    try {
      record(cause);
      host.fatal().fatal(where, cause); // before the waits end, since the server exits here
    } finally {
      fault.tryFail(new StartException(FatalReason.of(where, cause).text()));
    }
  }

  /**
   * Stores what the next start must know of a failure. A defect proves nothing, but damage may be
   * its cause, so that start verifies the store.
   *
   * <p>Blocks, also on an event loop: Raft must not go on meanwhile, nor a second fault end the
   * process.
   */
  void record(Throwable failure) {
    DataDirectory locked = directory;
    if (locked == null || failure instanceof OutOfMemoryError) {
      return;
    }
    CompletableFuture<Void> done =
        new CompletableFuture<Void>()
            .completeOnTimeout(null, RECORD_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    recorded.getAndSet(done).join();
    Thread writer =
        Threads.daemon(host.threadPrefix() + "fault", () -> write(locked, failure, done));
    writer.start();
    done.join();
  }

  private void write(DataDirectory locked, Throwable failure, CompletableFuture<Void> done) {
    try {
      Damage damage = Damage.provenBy(failure);
      if (damage != null) {
        locked.mark(damage, host.hooks().clock().unixMs());
      } else if (mayComeFromDamage(failure)) {
        StartVerification.request(locked.root());
      }
    } catch (IOException e) {
      LOG.error(
          "data-dir: {}: failed to mark the directory as corrupted; do not start the member with"
              + " it: {}",
          locked.root(),
          IoReason.of(e));
    } finally {
      done.complete(null);
    }
  }

  private static boolean mayComeFromDamage(Throwable failure) {
    boolean explained = failure instanceof StartException || failure instanceof LogException;
    return !explained && FatalReason.of("", failure).defect();
  }

  boolean happened() {
    return fault.future().isComplete();
  }

  /** Returns a future with the same result, which fails early if the member does. */
  <T> Future<T> or(Future<T> step) {
    Promise<T> first = Promise.promise();
    step.onComplete(first::tryComplete, first::tryFail);
    // The listener lives as long as the member, and must not keep a result, such as a view of a
    // store.
    AtomicReference<Consumer<Throwable>> onFault = new AtomicReference<>(first::tryFail);
    fault.future().onFailure(cause -> Objects.requireNonNull(onFault.get()).accept(cause));
    return first.future().onComplete(done -> onFault.set(cause -> {}));
  }
}
