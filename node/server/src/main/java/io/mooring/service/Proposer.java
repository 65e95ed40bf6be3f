package io.mooring.service;

import com.google.protobuf.MessageLite;
import io.mooring.admission.Admission;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.audit.Auditor;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.eventloop.Holder;
import io.mooring.machine.Outcome;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.TxnShape;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.Consensus;
import io.mooring.read.HeaderWriter;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Takes a write from a service to consensus and its result back to the client: checks the size,
 * passes the command to {@link Admission}, waits until it is applied, and encodes the reply. One
 * for each client loop.
 */
public final class Proposer {

  // Once replies hold this part of their memory, a write with a large reply does not begin: that of
  // a client with replies of its own, and that of any client. One address cannot reach the second.
  static final double SCARCE_FRACTION = 0.75;
  private static final double FULL_FRACTION = 0.93;

  /**
   * etcd measures a request together with its own header, which has 13 or 14 bytes depending on the
   * request id. The same allowance here makes the limit the same for clients.
   */
  private static final int ETCD_HEADER_BYTES = 14;

  /** The size of a command's purpose, which does not count toward the client's limit. */
  private static final int PURPOSE_BYTES = 2;

  private final Consensus consensus;
  private final AccessControl access;
  private final HeaderWriter headers;
  private final ServiceLimits limits;
  private final ServiceStats stats;
  private final MemoryAccount budget;
  private final Admission admission;
  private final @Nullable Auditor auditor;

  /**
   * Creates the proposer of a client loop; the budget and the stats are shared by all loops.
   *
   * @param auditor null without an audit log
   */
  public Proposer(
      Consensus consensus,
      AccessControl access,
      HeaderWriter headers,
      ServiceLimits limits,
      ServiceStats stats,
      MemoryAccount budget,
      Admission admission,
      @Nullable Auditor auditor) {
    this.auditor = auditor;
    this.admission = admission;
    this.consensus = consensus;
    this.access = access;
    this.headers = headers;
    this.limits = limits;
    this.stats = stats;
    this.budget = budget;
  }

  /**
   * Proposes a command with the caller's identity.
   *
   * @return the encoded response; fails with the command's refusal
   */
  public Future<ReplyBuffer> propose(CallContext context, Command.Builder command) {
    return submit(context, command).map(this::reply);
  }

  /**
   * Proposes a command with the caller's identity and leaves its reply to the service.
   *
   * @return the outcome of the applied command; fails with the command's refusal
   */
  public Future<Outcome> submit(CallContext context, Command.Builder command) {
    Future<Outcome> outcome = authenticateAndSubmit(context, command);
    return context.credentials().equals(Credentials.NONE)
        ? outcome
        : outcome.recover(cause -> repeatIfUsersChanged(context, command, cause));
  }

  /**
   * A command is refused without effect if the users change between its login and its apply. So the
   * login is checked again. Only a JWT stays old, since it names its revision itself.
   */
  private Future<Outcome> repeatIfUsersChanged(
      CallContext context, Command.Builder command, Throwable cause) {
    WireError error = cause instanceof EtcdException refused ? refused.error() : null;
    if (error != EtcdError.OLD_AUTH_REVISION && error != EtcdError.USER_EMPTY) {
      return Future.failedFuture(cause);
    }
    Caller before = new Caller(command.getUser(), command.getAuthRevision());
    return access
        .authenticate(context)
        .compose(
            now ->
                now.equals(before)
                    ? Future.failedFuture(cause)
                    : submit(context, command.clearUser().clearAuthRevision()));
  }

  private Future<Outcome> authenticateAndSubmit(CallContext context, Command.Builder command) {
    if (!access.enabled()) {
      return submit(context, command.build());
    }
    if (consensus.backlogged()) {
      return refuseForBacklog(context);
    }
    return access
        .authenticate(context)
        .compose(
            caller ->
                submit(
                    context,
                    command.setUser(caller.user()).setAuthRevision(caller.authRevision()).build()));
  }

  private Future<Outcome> submit(CallContext context, Command built) {
    // Consensus has a larger limit of its own, which also holds for what the member proposes.
    int requestBytes =
        built.getSerializedSize() - (built.getPurposeValue() == 0 ? 0 : PURPOSE_BYTES);
    if (requestBytes + ETCD_HEADER_BYTES > limits.maxRequestBytes()) {
      // etcd reports a backlog before the size. Consensus does so for commands that fit.
      return consensus.backlogged()
          ? refuseForBacklog(context)
          : Future.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception());
    }
    if (returnsManyValues(built) && isReplyMemoryScarce(context.holder())) {
      context.holder().refused(BackPressure.Reason.REPLIES);
      return Future.failedFuture(ReplyBuffer.REFUSAL.exception());
    }
    if (context.isAbandoned()) { // while its token was checked
      return Future.failedFuture(EtcdError.REQUEST_CANCELED.exception());
    }
    stats.proposalsBegun.increment();
    Write write = new Write(context, built);
    Future<Outcome> outcome =
        admission
            .propose(context.loop(), built, context.deadlineNs(), write, context.reserveClaim())
            .transform(write);
    if (auditor != null) {
      auditor.proposed(context, built, outcome);
    }
    return outcome;
  }

  /** A write under way: measures it, and turns its result into that of the request. */
  private final class Write extends ClientWrite
      implements Function<AsyncResult<Outcome>, Future<Outcome>> {

    private final CallContext call;
    private final Command command;
    private final long beganNs;

    Write(CallContext call, Command command) {
      this.call = call;
      this.command = command;
      this.beganNs = call.loop().nowNs();
    }

    @Override
    public boolean isAbandoned() {
      return call.isAbandoned();
    }

    @Override
    public Future<Outcome> apply(AsyncResult<Outcome> result) {
      boolean success = result.succeeded() && result.result().refusal() == null;
      long tookNs = call.loop().nowNs() - beganNs;
      stats.writes(command.getBodyCase()).record(success, tookNs);
      stats.slow().write(call.holder(), command, tookNs, this, result);
      return outcomeOf(call, result);
    }
  }

  private static Future<Outcome> refuseForBacklog(CallContext context) {
    context.holder().refused(BackPressure.Reason.APPLY_LAG);
    return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
  }

  private boolean isReplyMemoryScarce(Holder client) {
    return budget.exceeds(SCARCE_FRACTION)
        && (client.holdsAny(budget) || budget.exceeds(FULL_FRACTION));
  }

  /** Other commands return one value or none, and must succeed whatever is being read. */
  private static boolean returnsManyValues(Command command) {
    return command.hasDeleteRange()
        ? TxnShape.showsManyValues(command.getDeleteRange())
        : TxnShape.showsManyValues(command.getTxn());
  }

  private Future<Outcome> outcomeOf(CallContext call, AsyncResult<Outcome> result) {
    stats.proposalsEnded.increment();
    Outcome outcome = result.result();
    if (outcome == null) {
      stats.proposalsFailed.increment();
      // Recorded here, since callers may repeat or translate it. It goes on without its reason.
      boolean refused = call.holder().recordIfRefused(result.cause());
      return Future.failedFuture(
          refused ? EtcdError.TOO_MANY_REQUESTS.exception() : result.cause());
    }
    WireError refusal = outcome.refusal();
    return refusal == null
        ? Future.succeededFuture(outcome)
        : Future.failedFuture(refusal.exception());
  }

  /**
   * Encodes the response of an applied command.
   *
   * @throws io.mooring.api.error.EtcdException with {@link ReplyBuffer#WRITTEN} when the response
   *     does not fit the reply budget; the command stays applied
   */
  public ReplyBuffer reply(Outcome outcome) {
    MessageLite response = Check.present(outcome.response(), "outcome with neither form");
    ReplyBuffer reply = ReplyBuffer.toWrite(headers.encode(response, outcome.revision()), budget);
    if (!reply.reserve()) {
      throw ReplyBuffer.WRITTEN.exception();
    }
    return reply;
  }

  /** Encodes the first fields of the response to a read; nothing is reserved for it yet. */
  ReplyBuffer beginReply(CallContext context, MessageLite response, long revision) {
    return ReplyBuffer.toRead(headers.encode(response, revision), budget, context.holder());
  }

  /**
   * Encodes a response that was built on the client loop. It is never refused for its size.
   *
   * @param revision for the header; 0 leaves it out
   */
  public ReplyBuffer reply(MessageLite response, long revision) {
    ReplyBuffer reply = ReplyBuffer.toWrite(headers.encode(response, revision), budget);
    reply.reserveAlways();
    return reply;
  }
}
