package io.mooring.catalogue.control;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.catalogue.ControlQueue;
import io.mooring.catalogue.ControlTarget;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Consensus;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies drains and weights to the keys of instances, so that they reach every reader of those
 * keys even if the instance hangs.
 *
 * <p>Every member does so, as does the instance's own client. Their writes are conditional and have
 * the same result, so the first succeeds and the others change nothing. It therefore does not
 * matter which member leads, or whether that one has a catalogue.
 *
 * <p>It acts as root: whoever may write a control key decides on the instance. One for each member,
 * confined to a client loop.
 */
public final class ControlApplier {

  private static final Logger LOG = LoggerFactory.getLogger(ControlApplier.class);

  /** The drain of a whole fleet must not crowd out the requests of clients. */
  private static final int MAX_ACTIVE = 32;

  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Loop loop;
  private final Consensus consensus;
  private final LocalClient client;
  private final ControlQueue queue;

  private int active;
  private boolean warned;

  public ControlApplier(Loop loop, Consensus consensus, LocalClient client, ControlQueue queue) {
    this.loop = loop;
    this.consensus = consensus;
    this.client = client;
    this.queue = queue;
  }

  /** Begins to work through the queue. */
  public void start() {
    queue.setListener(() -> loop.execute(this::pump));
    pump();
  }

  private void pump() {
    for (ControlTarget next; active < MAX_ACTIVE && (next = queue.poll()) != null; ) {
      ControlTarget target = next;
      active++;
      apply(target)
          .otherwise(this::failed)
          .onSuccess(
              finished -> {
                if (finished) {
                  loop.execute(this::release);
                } else {
                  var unused = loop.timer(RETRY_NS, () -> retry(target));
                }
              });
    }
  }

  /** Returns false if a key has changed since the read. */
  private Future<Boolean> apply(ControlTarget target) {
    return client
        .txn(asRoot(), target.read())
        .compose(
            found -> {
              TxnRequest write = target.write(found);
              return write == null
                  ? Future.succeededFuture(true)
                  : client
                      .txn(asRoot(), write)
                      .onSuccess(done -> warned = false)
                      .map(TxnResponse::getSucceeded);
            });
  }

  private CallContext asRoot() {
    Caller root = new Caller(AuthTable.ROOT, consensus.view().auth().revision());
    return new CallContext(loop, loop.nowNs() + TIMEOUT_NS, Credentials.of(root), false);
  }

  /** Returns whether to give up. */
  private boolean failed(Throwable cause) {
    if (cause instanceof EtcdException refused && refused.error() == EtcdError.STOPPED) {
      return true; // the next start finds the instance again
    }
    if (!warned) {
      warned = true;
      LOG.warn("cannot apply a drain or a weight yet; trying again: {}", cause.getMessage());
    }
    return false;
  }

  private void retry(ControlTarget target) {
    queue.add(target);
    release();
  }

  private void release() {
    active--;
    pump();
  }
}
