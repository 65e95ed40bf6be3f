package io.mooring.service.call;

import io.mooring.api.internalpb.Command;
import io.mooring.auth.Tokens;
import io.mooring.base.Budget.Priority;
import io.mooring.base.Check;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import org.jspecify.annotations.Nullable;

/** What a service knows about a call, apart from its message. */
public sealed class CallContext {

  /** The {@link #deadlineNs} of a call without a deadline. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  private final Loop loop;
  private final long deadlineNs;
  private final Credentials credentials;
  private final boolean requireLeader;
  private volatile boolean abandoned;
  private boolean tentative;
  private @Nullable CallOrigin origin;
  private Tokens.@Nullable Verifier tokenVerifier;
  private Command.Purpose removalPurpose = Command.Purpose.DEREGISTRATION;

  /** Creates the context for a new call. */
  public CallContext(Loop loop, long deadlineNs, Credentials credentials, boolean requireLeader) {
    this.loop = loop;
    this.deadlineNs = deadlineNs;
    this.credentials = credentials;
    this.requireLeader = requireLeader;
  }

  /** Returns the call's client event loop, on which its futures and responses complete. */
  public final Loop loop() {
    return loop;
  }

  /**
   * Returns the client's deadline on the event loop's clock, or {@link #NO_DEADLINE}. The gRPC
   * layer responds to the client at the deadline. Services pass it on so that other components also
   * stop working on the call.
   */
  public final long deadlineNs() {
    return deadlineNs;
  }

  /** Returns the client's credentials, which are not yet verified. */
  public final Credentials credentials() {
    return credentials;
  }

  /** Returns the verifier for the token in {@link #credentials}, which is hashed once per call. */
  final Tokens.Verifier tokenVerifier(Tokens tokens) {
    Tokens.Verifier verifier = tokenVerifier;
    if (verifier == null) {
      verifier = tokens.verifier(Check.present(credentials.token(), "the call has no token"));
      tokenVerifier = verifier;
    }
    return verifier;
  }

  /**
   * Returns whether the call must fail while no leader is known (the {@code hasleader} metadata).
   * The gRPC layer checks this for each new call, and long-lived streams recheck it with a {@link
   * LeaderWatchdog}.
   */
  public final boolean requireLeader() {
    return requireLeader;
  }

  /** Returns the client call that caused this request, or null for the member's own work. */
  public final @Nullable CallOrigin origin() {
    return origin;
  }

  /** Returns the client that is charged for the request's resources. */
  public final ClientIdentity clientIdentity() {
    return origin == null ? ClientIdentity.MEMBER : origin.clientIdentity();
  }

  /** Sets the {@link #origin}. Called before the context is passed to a service. */
  public final void setOrigin(CallOrigin call) {
    origin = call;
  }

  /** Returns the purpose to record if this request removes an instance. */
  public final Command.Purpose removalPurpose() {
    return removalPurpose;
  }

  /** Returns a copy of this context with the given {@link #removalPurpose}. */
  public final CallContext withRemovalPurpose(Command.Purpose purpose) {
    CallContext copy = withPriority(priority());
    copy.removalPurpose = purpose;
    return copy;
  }

  /**
   * Returns the context for a request that has the same {@link #origin}, but continues even if this
   * call is abandoned.
   */
  public final CallContext derive(long otherDeadlineNs, Credentials actingCredentials) {
    CallContext derived = new CallContext(loop, otherDeadlineNs, actingCredentials, false);
    derived.origin = origin;
    return derived;
  }

  /**
   * Returns the context for a permission check whose denial doesn't fail the call, and is therefore
   * not logged.
   */
  public final CallContext tentative() {
    CallContext copy = derive(deadlineNs, credentials);
    copy.tentative = true;
    return copy;
  }

  final boolean isTentative() {
    return tentative;
  }

  /**
   * Marks the call as closed without a result: it was canceled, lost its connection, exceeded its
   * deadline or failed. Its writes that have not yet left this member are dropped.
   */
  public final void abandon() {
    abandoned = true;
  }

  /** Returns whether the call has closed without a result. Thread-safe. */
  public boolean isAbandoned() {
    return abandoned;
  }

  /**
   * Returns the context for a request that the member makes on behalf of this call. It has no
   * deadline, and is abandoned together with this call.
   */
  public final CallContext subrequest(Credentials actingCredentials) {
    CallContext subrequest = new Subrequest(this, actingCredentials);
    subrequest.origin = origin;
    return subrequest;
  }

  /**
   * Returns how much of the store's space reserve this call's writes may use when the store is
   * full. An ordinary client call may use none.
   */
  public Priority priority() {
    return Priority.ORDINARY;
  }

  /** Returns a copy of this context with the given {@link #priority}. */
  public final CallContext withPriority(Priority priority) {
    CallContext copy = new WithPriority(this, priority);
    copy.origin = origin;
    copy.removalPurpose = removalPurpose;
    return copy;
  }

  private static final class WithPriority extends CallContext {
    private final CallContext call;
    private final Priority priority;

    WithPriority(CallContext call, Priority priority) {
      super(call.loop, call.deadlineNs, call.credentials, call.requireLeader);
      this.call = call;
      this.priority = priority;
    }

    @Override
    public Priority priority() {
      return priority;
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
