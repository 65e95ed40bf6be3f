package io.mooring.catalogue.store;

import io.mooring.api.internalpb.Command;
import io.mooring.base.Budget.Priority;
import io.mooring.eventloop.Loop;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.Credentials;
import java.util.concurrent.TimeUnit;

/**
 * The credentials and deadline with which the registry reads and writes on behalf of one request.
 * It also remembers whether the member has caught up since the request arrived, so that a request
 * with several steps needs only one linearizable read. Confined to its event loop.
 */
public final class Requester {

  /**
   * The timeout for the member's own background work. It can be short, because such work is
   * retried.
   */
  private static final long BACKGROUND_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private final CallContext context;
  private boolean caughtUp;

  private Requester(CallContext context) {
    this.context = context;
  }

  public static Requester of(CallContext context) {
    return new Requester(context);
  }

  /**
   * Returns a requester with root access, for the member's own background work on an event loop.
   */
  public static Requester member(Loop loop) {
    return of(
        new CallContext(loop, loop.nowNs() + BACKGROUND_TIMEOUT_NS, Credentials.MEMBER, false));
  }

  /**
   * Returns a requester with the same credentials and a new deadline, for example after a blocking
   * query has waited.
   */
  public Requester withTimeout(long timeoutNs) {
    return withDeadline(context.loop().nowNs() + timeoutNs);
  }

  /**
   * Returns a requester with these credentials and the deadline of {@code other}. The audit log
   * attributes the returned requester's writes to {@code other}.
   */
  public Requester withDeadlineOf(Requester other) {
    return of(other.context.derive(other.context.deadlineNs(), context.credentials()));
  }

  /**
   * Returns a requester with the same credentials, for cleanup that must outlast the client's
   * connection and deadline.
   */
  Requester forCleanup() {
    return withDeadline(
        Math.max(context.deadlineNs(), context.loop().nowNs() + BACKGROUND_TIMEOUT_NS));
  }

  private Requester withDeadline(long deadlineNs) {
    return of(context.derive(deadlineNs, context.credentials()));
  }

  /** Returns a requester for a permission check whose denial doesn't fail the request. */
  public Requester tentative() {
    return of(context.tentative());
  }

  /** Returns a requester whose removals are recorded as the result of a health check. */
  public Requester forHealthCheck() {
    return of(context.withRemovalPurpose(Command.Purpose.HEALTH_CHECK));
  }

  /** Returns a requester whose removals are recorded as replacements by a new registration. */
  public Requester forReplacement() {
    return of(context.withRemovalPurpose(Command.Purpose.REPLACEMENT));
  }

  /** Returns whether the member is acting on its own behalf rather than for a client. */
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

  /**
   * Returns the cheapest consistency level that sees every write that was acknowledged before the
   * request.
   */
  public Consistency consistency() {
    return caughtUp ? Consistency.LOCAL : Consistency.LINEARIZABLE;
  }

  /**
   * Returns a string that is equal for two requesters only if both sent the same password, or
   * neither sent one.
   */
  public String fingerprint() {
    CredentialCache.Password password = context.credentials().password();
    return password == null ? "" : password.fingerprint();
  }

  /** Returns the context for a write with the given priority. */
  CallContext context(Priority priority) {
    return priority == Priority.ORDINARY ? context : context.withPriority(priority);
  }

  /** Returns the context to pass to the member's services. */
  public CallContext context() {
    return context;
  }
}
