package io.mooring.catalogue.store;

import io.mooring.admission.Reserve.Claim;
import io.mooring.eventloop.Loop;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.PasswordLogins;
import java.util.concurrent.TimeUnit;

/**
 * The credentials and the deadline with which the registry reads and writes for one request. It
 * also remembers whether the member has caught up since the request arrived, so that a request with
 * several steps needs only one linearizable read. Confined to its loop.
 */
public final class Requester {

  /** Work that no request causes is repeated if it fails, so it need not wait long. */
  private static final long OWN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private final CallContext context;
  private boolean caughtUp;

  private Requester(CallContext context) {
    this.context = context;
  }

  /** Returns the requester of a call. */
  public static Requester of(CallContext context) {
    return new Requester(context);
  }

  /** Returns the member itself, which acts as root, for work on a loop that no request causes. */
  public static Requester member(Loop loop) {
    return of(new CallContext(loop, loop.nowNs() + OWN_TIMEOUT_NS, Credentials.MEMBER, false));
  }

  /** Returns these credentials with a deadline from now on, as for a query that has waited. */
  public Requester withTimeout(long timeoutNs) {
    return withDeadline(context.loop().nowNs() + timeoutNs);
  }

  /**
   * Returns these credentials with the deadline of another requester. The audit log names that one
   * as the author of the writes.
   */
  public Requester withDeadlineOf(Requester other) {
    return of(other.context.derive(other.context.deadlineNs(), context.credentials()));
  }

  /** Returns these credentials for work that must outlast the client's connection and deadline. */
  Requester forCleanup() {
    return withDeadline(Math.max(context.deadlineNs(), context.loop().nowNs() + OWN_TIMEOUT_NS));
  }

  private Requester withDeadline(long deadlineNs) {
    return of(context.derive(deadlineNs, context.credentials()));
  }

  /** Returns whether the member acts as itself, and not as a client. */
  public boolean isMember() {
    return context.credentials().equals(Credentials.MEMBER);
  }

  /** Records that a linearizable read or a write of this request has completed. */
  public void markCaughtUp() {
    caughtUp = true;
  }

  /** Returns whether local reads include every write that was acknowledged before the request. */
  public boolean isCaughtUp() {
    return caughtUp;
  }

  /** Returns the cheapest way to read every write that was acknowledged before the request. */
  public Consistency consistency() {
    return caughtUp ? Consistency.LOCAL : Consistency.LINEARIZABLE;
  }

  /** Returns a text that two requesters share only if they have sent the same password, or none. */
  public String fingerprint() {
    PasswordLogins.Password password = context.credentials().password();
    return password == null ? "" : password.fingerprint();
  }

  /** Returns the context of a write with a claim on the reserve of a full store. */
  CallContext context(Claim claim) {
    return claim == Claim.NONE ? context : context.onReserve(claim);
  }

  /** Returns the form in which the services of the member take it. */
  public CallContext context() {
    return context;
  }
}
