package io.mooring.service.leader;

import io.mooring.service.call.CallContext;
import io.vertx.core.Future;

/**
 * The renewals of one keep-alive stream. Those that come from a client's timer may {@link
 * LeaseClient#renewInBackground wait for others}. A client that renews lease after lease must not
 * be slowed down: it opens a new stream each time, or sends right after an answer.
 *
 * <p>Confined to the loop of the call.
 */
public final class RenewalStream {

  /**
   * A request comes from a timer if the last answer is this many times {@link
   * LeaseClient#backgroundNs} old. The timers of etcd's Go client and of jetcd tick twice a second.
   */
  private static final int PAUSE_FACTOR = 3;

  private final LeaseClient client;
  private final CallContext call;
  private boolean hasAnswered;
  private long answeredNs;

  /** Begins the stream of a call. */
  public RenewalStream(LeaseClient client, CallContext call) {
    this.client = client;
    this.call = call;
  }

  /** Renews a lease; see {@link LeaseClient#renew}. */
  public Future<Long> renew(long leaseId) {
    boolean fromTimer =
        call.isBackground()
            || (hasAnswered
                && call.loop().nowNs() - answeredNs > PAUSE_FACTOR * client.backgroundNs());
    return fromTimer ? client.renewInBackground(leaseId) : client.renew(leaseId);
  }

  /** Takes note that the client gets an answer. */
  public void answered() {
    hasAnswered = true;
    answeredNs = call.loop().nowNs();
  }
}
