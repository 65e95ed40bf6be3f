package io.mooring.catalogue.control;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.ReconcileQueue;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies drains, weights and TTL check expiries to instance keys, so that every reader of those
 * keys sees them even if the instance is unresponsive.
 *
 * <p>Keys that other frameworks write are never moved, because those frameworks know only one key
 * per instance, and go-zero and Kitex recreate a missing key.
 *
 * <p>Every member reconciles, and the instance's own client also applies its overrides. The writes
 * are conditional and produce the same result, so the first one succeeds and the rest have no
 * effect. It therefore does not matter which member is the leader, or whether the leader has a
 * catalog.
 *
 * <p>One instance per member, confined to one event loop.
 */
public final class Reconciler {

  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

  /** Limits concurrency, so that draining a whole fleet does not crowd out client requests. */
  private static final int MAX_ACTIVE = 32;

  private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Loop loop;
  private final InstanceRegistrar registrar;
  private final ReconcileQueue queue;
  private final List<Promise<Void>> awaitingIdle = new ArrayList<>();
  private int active;
  private boolean discards;

  /** Whether a warning has been logged since the last success. */
  private boolean warned;

  public Reconciler(Loop loop, InstanceRegistrar registrar, ReconcileQueue queue) {
    this.loop = loop;
    this.registrar = registrar;
    this.queue = queue;
  }

  /**
   * Makes a read replica discard its queue, because each replica would only add a redundant write
   * to the leader's load. Call it before {@link #start}.
   */
  public void leaveToMembers() {
    discards = true;
  }

  /** Starts processing the queue. */
  public void start() {
    queue.setListener(() -> loop.execute(this::processQueue));
    processQueue();
  }

  /** Returns a future that completes when the queue is empty and nothing is in progress. */
  public Future<Void> whenIdle() {
    Promise<Void> idle = loop.promise();
    awaitingIdle.add(idle);
    processQueue();
    return idle.future();
  }

  private void processQueue() {
    while (active < MAX_ACTIVE) {
      InstanceName instance = queue.poll();
      if (instance == null) {
        break;
      }
      if (discards) {
        continue;
      }
      active++;
      registrar
          .reconcile(instance)
          .onComplete(done -> onSuccess(), cause -> onFailure(instance, cause));
    }
    if (active == 0) {
      List<Promise<Void>> idle = List.copyOf(awaitingIdle);
      awaitingIdle.clear();
      idle.forEach(Promise::complete);
    }
  }

  private void onSuccess() {
    warned = false;
    loop.execute(this::releaseSlot);
  }

  private void onFailure(InstanceName instance, Throwable cause) {
    if (EtcdException.is(cause, EtcdError.STOPPED)) {
      loop.execute(this::releaseSlot); // the instance is queued again after a restart
      return;
    }
    if (!warned) {
      warned = true;
      LOG.warn(
          "cannot apply an override or a health check result; retrying: {}", cause.getMessage());
    }
    var _ = loop.timer(RETRY_DELAY_NS, () -> retry(instance));
  }

  private void retry(InstanceName instance) {
    queue.add(instance);
    releaseSlot();
  }

  private void releaseSlot() {
    active--;
    processQueue();
  }
}
