package io.mooring.member;

import io.mooring.base.StartException;
import io.mooring.damage.Damage;
import io.mooring.eventloop.FatalHandler;
import io.mooring.log.LogException;
import io.mooring.member.datadir.DataDirectory;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
  synchronized void record(Throwable failure) {
    DataDirectory locked = directory;
    if (locked == null) {
      return;
    }
    Damage damage = Damage.provenBy(failure);
    if (damage != null) {
      write(() -> locked.mark(damage, host.hooks().clock().unixMs()));
    } else if (mayComeFromDamage(failure)) {
      write(Executors.callable(() -> StartVerification.request(locked.root())));
    }
  }

  private static boolean mayComeFromDamage(Throwable failure) {
    boolean explained =
        failure instanceof StartException
            || failure instanceof LogException
            || failure instanceof OutOfMemoryError;
    return !explained && FatalReason.of("", failure).defect();
  }

  private void write(Callable<?> record) {
    FutureTask<?> task = new FutureTask<>(record);
    Thread writer = new Thread(task, host.threadPrefix() + "damage-mark");
    writer.setDaemon(true);
    writer.start();
    try {
      task.get(RECORD_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.error(
          "the data directory cannot record the fault; do not start the member with it: {}",
          e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean happened() {
    return fault.future().isComplete();
  }

  /** Returns a future with the same result, which fails early if the member does. */
  <T> Future<T> or(Future<T> step) {
    Promise<T> first = Promise.promise();
    step.onComplete(first::tryComplete, first::tryFail);
    fault.future().onFailure(first::tryFail);
    return first.future();
  }
}
