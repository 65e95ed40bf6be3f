package io.mooring.sim.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.error.EtcdException;
import io.mooring.api.storage.EngineException;
import io.mooring.check.Operation.Outcome;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries requests and responses between clients and a member's services, and silently drops some
 * in each direction.
 */
final class ClientTransport {

  /** How long a client waits for a response. */
  private static final long TIMEOUT_NS = 3 * Settings.SECOND;

  private final World world;
  private final SplittableRandom random;

  /** The event loop that all clients share. */
  final SimLoop loop;

  boolean lossless;

  private int openCalls;

  /**
   * The result of a request.
   *
   * @param outcome {@code DONE} if there is a value, otherwise the reason why there is none
   */
  record CallResult<R>(Outcome outcome, @Nullable R value) {
    R get() {
      return java.util.Objects.requireNonNull(value);
    }

    boolean ok() {
      return outcome == Outcome.DONE;
    }
  }

  ClientTransport(World world) {
    this.world = world;
    this.random = world.random.split();
    this.loop = world.scheduler.loop("clients");
  }

  /** Returns whether every request has received a response or timed out. */
  boolean isIdle() {
    return openCalls == 0;
  }

  /**
   * Sends a request to a member without retrying, and passes the response to {@code done} on the
   * clients' loop.
   */
  <R extends MessageLite> void call(
      SimulatedMember to,
      BiFunction<Incarnation, CallContext, Future<ReplyBuffer>> handler,
      Parser<R> parser,
      Consumer<CallResult<R>> done) {
    send(
        to,
        (incarnation, context) ->
            handler.apply(incarnation, context).map(payload -> parse(payload, parser)),
        done);
  }

  /** Like {@link #call}, for a response that needs no parsing. */
  <R> void send(
      SimulatedMember to,
      BiFunction<Incarnation, CallContext, Future<R>> handler,
      Consumer<CallResult<R>> done) {
    openCalls++;
    PendingCall<R> pending = new PendingCall<>(done);
    loop.timer(TIMEOUT_NS, () -> pending.complete(new CallResult<>(Outcome.UNKNOWN, null)));
    deliver(() -> {
      Incarnation incarnation = to.incarnation();
      if (incarnation == null || !incarnation.serving) {
        pending.complete(new CallResult<>(Outcome.FAILED, null)); // the member is down or not ready
        return;
      }
      incarnation.clientLoop.execute(() -> serve(incarnation, handler, pending));
    });
  }

  private <R> void serve(
      Incarnation incarnation,
      BiFunction<Incarnation, CallContext, Future<R>> handler,
      PendingCall<R> pending) {
    long deadlineNs = incarnation.clientLoop.nowNs() + TIMEOUT_NS;
    CallContext context =
        new CallContext(incarnation.clientLoop, deadlineNs, PermissionClient.ROOT, false);
    handler
        .apply(incarnation, context)
        .onComplete(
            world.failRunOnException(result -> {
              if (incarnation.flaw != Flaw.NONE) {
                // Corrupt data can be served until it is detected.
                deliver(() -> pending.complete(new CallResult<>(Outcome.UNKNOWN, null)));
                return;
              }
              CallResult<R> response =
                  result.succeeded()
                      ? new CallResult<>(Outcome.DONE, result.result())
                      : new CallResult<>(outcome(result.cause()), null);
              deliver(() -> pending.complete(response));
            }));
  }

  private void deliver(Runnable task) {
    if (lossless || random.nextInt(100) >= world.settings.lossPercent()) {
      loop.timer(1 + random.nextLong(world.settings.delayNs()), task);
    }
  }

  private static <R extends MessageLite> R parse(ReplyBuffer payload, Parser<R> parser) {
    try {
      byte[] bytes = payload.bytes().toByteArray();
      payload.close();
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("cannot parse the response", e);
    }
  }

  /**
   * Returns {@code FAILED} if the error guarantees that the request has no effect (P7), otherwise
   * {@code UNKNOWN}.
   */
  private static Outcome outcome(Throwable cause) {
    if (cause instanceof EngineException) {
      return Outcome.UNKNOWN;
    }
    if (!(cause instanceof EtcdException rejected)) {
      throw new AssertionError("request failed with an unexpected exception", cause);
    }
    return switch (rejected.error().code()) {
      case UNKNOWN ->
          "etcdserver: too many requests".equals(rejected.error().text())
              ? Outcome.FAILED
              : Outcome.UNKNOWN;
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL, ABORTED, DATA_LOSS ->
          Outcome.UNKNOWN;
      default -> Outcome.FAILED;
    };
  }

  private final class PendingCall<R> {
    private final Consumer<CallResult<R>> done;
    private boolean completed;

    PendingCall(Consumer<CallResult<R>> done) {
      this.done = done;
    }

    void complete(CallResult<R> response) {
      if (!completed) {
        completed = true;
        openCalls--;
        done.accept(response);
      }
    }
  }
}
