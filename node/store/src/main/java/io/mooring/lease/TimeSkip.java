package io.mooring.lease;

import io.mooring.eventloop.Loop;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets time pass at once for the leases of a leader. It moves their deadlines instead of the clock,
 * by which Raft and the timeouts of requests go on undisturbed. The leases that run out then expire
 * like all others: after a proof of leadership, and through the log.
 *
 * <p>Runs on the event loop of {@link LeaseExpiry}, again and again until that is done.
 */
final class TimeSkip implements Runnable {

  private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Loop loop;
  private final Lessor lessor;
  private final BooleanSupplier catchUp;
  private final long ns;
  private final Promise<Boolean> led;

  /** Null until the deadlines have moved: a new leader does not keep any yet. */
  private @Nullable BooleanSupplier settled;

  private long term;

  /**
   * Prepares a skip.
   *
   * @param catchUp handles the leases that are due, and returns whether this member leads
   * @param led gets the result, see {@link LeaseExpiry#skip}
   */
  TimeSkip(Loop loop, Lessor lessor, BooleanSupplier catchUp, long ns, Promise<Boolean> led) {
    this.loop = loop;
    this.lessor = lessor;
    this.catchUp = catchUp;
    this.ns = ns;
    this.led = led;
  }

  @Override
  public void run() {
    if (!catchUp.getAsBoolean() || (settled != null && lessor.term() != term)) {
      led.complete(false);
    } else if (settled == null && lessor.term() != 0) {
      term = lessor.term();
      settled = lessor.skip(ns);
      run();
    } else if (settled != null && settled.getAsBoolean()) {
      led.complete(true);
    } else {
      loop.timer(POLL_NS, this);
    }
  }
}
