package io.mooring.service.call;

import io.mooring.admission.Reserve;
import io.mooring.eventloop.Holder;
import io.mooring.eventloop.Loop;
import org.jspecify.annotations.Nullable;

/** What a service knows about a call besides its message. */
public sealed class CallContext {

  /** The {@link #deadlineNs} of a call that may take any time. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  private final Loop loop;
  private final long deadlineNs;
  private final Credentials credentials;
  private final boolean requireLeader;
  private volatile boolean abandoned;
  private @Nullable Origin origin;
  private boolean healthCheck;

  /** Creates the context of a call that has just arrived. */
  public CallContext(Loop loop, long deadlineNs, Credentials credentials, boolean requireLeader) {
    this.loop = loop;
    this.deadlineNs = deadlineNs;
    this.credentials = credentials;
    this.requireLeader = requireLeader;
  }

  /** The client loop of the call, on which its futures and replies complete. */
  public final Loop loop() {
    return loop;
  }

  /**
   * The client's deadline on the loop's clock, or {@link #NO_DEADLINE}. The gRPC layer answers the
   * client at the deadline; services pass it on so that no other component works for the call after
   * that.
   */
  public final long deadlineNs() {
    return deadlineNs;
  }

  /** What the client proves its user with; unchecked. */
  public final Credentials credentials() {
    return credentials;
  }

  /**
   * Whether the call must fail while no leader is known (metadata {@code hasleader}). The gRPC
   * layer checks this for each new call; long streams check it again with a {@link LeaderWatchdog}.
   */
  public final boolean requireLeader() {
    return requireLeader;
  }

  /** The client's call that has caused this request; null for the member's own work. */
  public final @Nullable Origin origin() {
    return origin;
  }

  /** Returns the client whose share covers what the request holds. */
  public final Holder holder() {
    return origin == null ? Holder.MEMBER : origin.holder();
  }

  /** Sets the {@link #origin}, before the context is passed to a service. */
  public final void setOrigin(Origin call) {
    origin = call;
  }

  /** Whether the member is acting on the result of a health check. */
  public final boolean isHealthCheck() {
    return healthCheck;
  }

  /** Sets {@link #isHealthCheck}, before the context is passed to a service. */
  public final void markHealthCheck() {
    healthCheck = true;
  }

  /**
   * Returns the context of a request with the same {@link #origin}, which goes on if this call is
   * abandoned.
   */
  public final CallContext derive(long otherDeadlineNs, Credentials as) {
    CallContext derived = new CallContext(loop, otherDeadlineNs, as, false);
    derived.origin = origin;
    return derived;
  }

  /**
   * Marks the call as closed without a result: it was cancelled, has lost its connection, has
   * passed its deadline or has failed. Its writes that have not left this member are dropped.
   */
  public final void abandon() {
    abandoned = true;
  }

  /** Whether the call has closed without a result. Any thread. */
  public boolean isAbandoned() {
    return abandoned;
  }

  /**
   * Returns the context of a request that the member makes on behalf of this call. It has no
   * deadline of its own, and is abandoned with this call.
   */
  public final CallContext subrequest(Credentials as) {
    CallContext subrequest = new Subrequest(this, as);
    subrequest.origin = origin;
    return subrequest;
  }

  /** What its writes may take of the reserve of a full store; nothing for the call of a client. */
  public Reserve.Claim reserveClaim() {
    return Reserve.Claim.NONE;
  }

  /** Returns this context with a claim on the reserve. */
  public final CallContext onReserve(Reserve.Claim claim) {
    CallContext claiming = new OnReserve(this, claim);
    claiming.origin = origin;
    claiming.healthCheck = healthCheck;
    return claiming;
  }

  private static final class OnReserve extends CallContext {
    private final CallContext call;
    private final Reserve.Claim claim;

    OnReserve(CallContext call, Reserve.Claim claim) {
      super(call.loop, call.deadlineNs, call.credentials, call.requireLeader);
      this.call = call;
      this.claim = claim;
    }

    @Override
    public Reserve.Claim reserveClaim() {
      return claim;
    }

    @Override
    public boolean isAbandoned() {
      return call.isAbandoned();
    }
  }

  private static final class Subrequest extends CallContext {
    private final CallContext call;

    Subrequest(CallContext call, Credentials credentials) {
      super(call.loop, NO_DEADLINE, credentials, call.requireLeader);
      this.call = call;
    }

    @Override
    public boolean isAbandoned() {
      return call.isAbandoned();
    }
  }
}
