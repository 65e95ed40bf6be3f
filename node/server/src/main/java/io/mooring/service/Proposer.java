package io.mooring.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.admission.Admission;
import io.mooring.admission.QuotaAdmission;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.audit.Auditor;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.machine.Outcome;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.ClientWrite;
import io.mooring.read.HeaderWriter;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes a write from a service to consensus, and its result back to the client: authenticates it,
 * hands the command to {@link Admission}, waits until it is applied, and encodes the response. Each
 * client event loop has its own instance.
 */
public final class Proposer {

  private final AccessControl access;
  private final HeaderWriter headers;
  private final ServiceLimits limits;
  private final ServiceStats stats;
  private final MemoryAccount replyMemory;
  private final Admission admission;
  private final @Nullable Auditor auditor;

  /**
   * Creates the proposer for one client event loop. All loops share {@code replyMemory} and {@code
   * stats}.
   *
   * @param auditor null if there is no audit log
   */
  public Proposer(
      AccessControl access,
      HeaderWriter headers,
      ServiceLimits limits,
      ServiceStats stats,
      MemoryAccount replyMemory,
      Admission admission,
      @Nullable Auditor auditor) {
    this.auditor = auditor;
    this.admission = admission;
    this.access = access;
    this.headers = headers;
    this.limits = limits;
    this.stats = stats;
    this.replyMemory = replyMemory;
  }

  /**
   * Proposes a command with the caller's identity.
   *
   * @return the encoded response; fails with the error if the command is rejected
   */
  public Future<ReplyBuffer> propose(CallContext context, Command.Builder command) {
    return submit(context, command).map(this::reply);
  }

  /**
   * Proposes a command with the caller's identity, and lets the service build the response.
   *
   * @return the outcome of the applied command; fails with the error if the command is rejected
   */
  public Future<Outcome> submit(CallContext context, Command.Builder command) {
    Future<Outcome> outcome = authenticateAndSubmit(context, command);
    return context.credentials().equals(Credentials.NONE)
        ? outcome
        : outcome.recover(cause -> retryIfAuthChanged(context, command, cause));
  }

  /**
   * Reauthenticates and retries a command that was rejected, without effect, because users or roles
   * changed after it was authenticated and before it was applied. This cannot help with a JWT,
   * whose auth revision is fixed in the token.
   */
  private Future<Outcome> retryIfAuthChanged(
      CallContext context, Command.Builder command, Throwable cause) {
    WireError error = cause instanceof EtcdException rejected ? rejected.error() : null;
    if (error != EtcdError.OLD_AUTH_REVISION && error != EtcdError.USER_EMPTY) {
      return Future.failedFuture(cause);
    }
    Caller before = new Caller(command.getUser(), command.getAuthRevision());
    return access
        .authenticate(context)
        .compose(current ->
            current.equals(before)
                ? Future.failedFuture(cause)
                : submit(context, command.clearUser().clearAuthRevision()));
  }

  private Future<Outcome> authenticateAndSubmit(CallContext context, Command.Builder command) {
    if (!access.isAuthEnabled()) {
      return submit(context, command.build());
    }
    return access
        .authenticate(context)
        .compose(caller ->
            submit(
                context,
                command.setUser(caller.user()).setAuthRevision(caller.authRevision()).build()));
  }

  private Future<Outcome> submit(CallContext context, Command built) {
    WireError rejection =
        admission.checkRequest(
            built,
            context.clientIdentity(),
            context.isAbandoned(),
            limits.maxRequestBytes(),
            replyMemory);
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
    }
    stats.proposalsBegun.increment();
    Command command = DeleteAttribution.withClientAddress(built, context, limits);
    Write write = new Write(context, command);
    Future<Outcome> outcome =
        admission
            .propose(context.loop(), command, context.deadlineNs(), write, context.priority())
            .transform(write);
    if (auditor != null) {
      auditor.recordProposal(context, built, outcome);
    }
    return outcome;
  }

  /**
   * A write in progress. Records its duration, and converts its result into the request's result.
   */
  private final class Write extends ClientWrite
      implements Function<AsyncResult<Outcome>, Future<Outcome>> {

    private final CallContext call;
    private final Command command;
    private final long startNs;

    Write(CallContext call, Command command) {
      this.call = call;
      this.command = command;
      this.startNs = call.loop().nowNs();
    }

    @Override
    public boolean isAbandoned() {
      return call.isAbandoned();
    }

    @Override
    public List<ByteString> recordKeys() {
      return InstanceTransactions.instanceKeysOf(command);
    }

    @Override
    public Future<Outcome> apply(AsyncResult<Outcome> result) {
      boolean success = result.succeeded() && result.result().rejection() == null;
      long tookNs = call.loop().nowNs() - startNs;
      stats.writes(command.getBodyCase()).record(success, tookNs);
      stats.slowRequestLog().recordWrite(call.clientIdentity(), command, tookNs, this, result);
      Future<Outcome> outcome = outcomeOf(call, result);
      if (!success && EtcdException.is(outcome.cause(), EtcdError.PERMISSION_DENIED)) {
        access.logDenial(call, command.getUser(), Access.of(command));
      }
      return outcome;
    }
  }

  private Future<Outcome> outcomeOf(CallContext call, AsyncResult<Outcome> result) {
    stats.proposalsEnded.increment();
    Outcome outcome = result.result();
    if (outcome == null) {
      // Record the rejection here, because callers may retry or translate the error. The caller
      // gets "too many requests" without the specific reason.
      boolean rejected = call.clientIdentity().recordIfRejected(result.cause());
      // One team's quota must not trigger cluster alerts.
      if (rejected || !QuotaAdmission.isRejection(result.cause())) {
        stats.proposalsFailed.increment();
      }
      return Future.failedFuture(
          rejected ? EtcdError.TOO_MANY_REQUESTS.exception() : result.cause());
    }
    WireError rejection = outcome.rejection();
    return rejection == null
        ? Future.succeededFuture(outcome)
        : Future.failedFuture(rejection.exception());
  }

  /**
   * Encodes the response to an applied command.
   *
   * @throws io.mooring.api.error.EtcdException with {@link ReplyBuffer#WRITE_APPLIED} if the
   *     response does not fit in the response memory; the command remains applied
   */
  public ReplyBuffer reply(Outcome outcome) {
    MessageLite response = Check.present(outcome.response(), "the outcome has no response");
    ReplyBuffer reply =
        ReplyBuffer.forWrite(headers.encode(response, outcome.revision()), replyMemory);
    if (!reply.reserve()) {
      throw ReplyBuffer.WRITE_APPLIED.exception();
    }
    return reply;
  }

  /** Encodes the first fields of a read's response, without reserving memory yet. */
  ReplyBuffer beginReply(CallContext context, MessageLite response, long revision) {
    return ReplyBuffer.forRead(
        headers.encode(response, revision), replyMemory, context.clientIdentity());
  }

  /**
   * Encodes a response that was built on the client event loop. It is never rejected for its size.
   *
   * @param revision the header's revision; 0 omits it
   */
  public ReplyBuffer reply(MessageLite response, long revision) {
    ReplyBuffer reply = ReplyBuffer.forWrite(headers.encode(response, revision), replyMemory);
    reply.reserveAlways();
    return reply;
  }
}
