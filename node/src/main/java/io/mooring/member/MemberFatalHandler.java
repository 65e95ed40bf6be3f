package io.mooring.member;

import io.mooring.api.util.Threads;
import io.mooring.base.IoReason;
import io.mooring.base.StartupException;
import io.mooring.damage.Corruption;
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
 * Forwards a member's fatal errors to its host, and fails any startup or shutdown step that is
 * waiting, since the failed component will never respond. Every fatal error passes through here, so
 * this is also where proven corruption is recorded as a marker in the data directory. Thread-safe.
 */
final class MemberFatalHandler implements FatalHandler {

  private static final Logger LOG = LoggerFactory.getLogger(MemberFatalHandler.class);

  /**
   * Limits the wait for the marker to be written, so that a hung disk cannot keep a corrupt member
   * serving.
   */
  private static final long RECORD_TIMEOUT_SECONDS = 10;

  private final Host host;
  private final Promise<Void> fault = Promise.promise();

  /** Completes when all errors so far have been recorded. They are recorded one at a time. */
  private final AtomicReference<CompletableFuture<Void>> recorded =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  private volatile @Nullable DataDirectory directory;

  MemberFatalHandler(Host host) {
    this.host = host;
  }

  /** Sets the data directory, once it has been locked. */
  void setDataDirectory(DataDirectory locked) {
    directory = locked;
  }

  @Override
  public void fatal(String where, Throwable cause) {
    try {
      record(cause);
      host.fatal().fatal(where, cause); // before failing the waiters, because the server exits here
    } finally {
      fault.tryFail(new StartupException(FatalReason.of(where, cause).text()));
    }
  }

  /**
   * Persists what the next startup needs to know about a failure. An internal error doesn't prove
   * corruption but may have been caused by it, so the next startup verifies the store.
   *
   * <p>Blocks, even on an event loop: until the failure is persisted, Raft must not continue and a
   * second fatal error must not exit the process.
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
      Corruption corruption = Corruption.provenBy(failure);
      if (corruption != null) {
        locked.markCorrupt(corruption, host.hooks().clock().unixMs());
      } else if (mayComeFromCorruption(failure)) {
        StartupVerifier.requestVerification(locked.root());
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

  private static boolean mayComeFromCorruption(Throwable failure) {
    boolean explained = failure instanceof StartupException || failure instanceof LogException;
    return !explained && FatalReason.of("", failure).needsStackTrace();
  }

  boolean hasFailed() {
    return fault.future().isComplete();
  }

  /** Returns a future that mirrors {@code step}, but fails early on a fatal error. */
  <T> Future<T> failOnFatalError(Future<T> step) {
    Promise<T> first = Promise.promise();
    step.onComplete(first::tryComplete, first::tryFail);
    // The listener lives as long as the member, so it must not retain a result such as a store
    // view.
    AtomicReference<Consumer<Throwable>> onFault = new AtomicReference<>(first::tryFail);
    fault.future().onFailure(cause -> Objects.requireNonNull(onFault.get()).accept(cause));
    return first.future().onComplete(done -> onFault.set(cause -> {}));
  }
}
