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
 * Delivers client requests to a member's services, and the responses back. It silently drops some
 * of each.
 */
final class Transport {

  /** How long a client waits for a response. */
  private static final long TIMEOUT_NS = 3 * Settings.SECOND;

  private final World world;
  private final SplittableRandom random;

  /** The event loop that all clients share. */
  final SimLoop loop;

  boolean calm;

  private int openCalls;

  /**
   * The result of a request.
   *
   * @param outcome {@code DONE} if there is a value, otherwise the reason why there is none
   */
  record Answer<R>(Outcome outcome, @Nullable R value) {
    R get() {
      return java.util.Objects.requireNonNull(value);
    }

    boolean ok() {
      return outcome == Outcome.DONE;
    }
  }

  Transport(World world) {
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
      Member to,
      BiFunction<Incarnation, CallContext, Future<ReplyBuffer>> ask,
      Parser<R> parser,
      Consumer<Answer<R>> done) {
    ask(
        to,
        (life, context) -> ask.apply(life, context).map(payload -> parsed(payload, parser)),
        done);
  }

  /** Like {@link #call}, for a response that needs no parsing. */
  <R> void ask(
      Member to, BiFunction<Incarnation, CallContext, Future<R>> ask, Consumer<Answer<R>> done) {
    openCalls++;
    Once<R> once = new Once<>(done);
    loop.timer(TIMEOUT_NS, () -> once.settle(new Answer<>(Outcome.UNKNOWN, null)));
    pass(
        () -> {
          Incarnation life = to.life();
          if (life == null || !life.serving) {
            once.settle(new Answer<>(Outcome.FAILED, null)); // the member is down or not ready
            return;
          }
          life.clientLoop.execute(() -> serve(life, ask, once));
        });
  }

  private <R> void serve(
      Incarnation life, BiFunction<Incarnation, CallContext, Future<R>> ask, Once<R> once) {
    long deadlineNs = life.clientLoop.nowNs() + TIMEOUT_NS;
    CallContext context =
        new CallContext(life.clientLoop, deadlineNs, PermissionClient.ROOT, false);
    ask.apply(life, context)
        .onComplete(
            world.checked(
                result -> {
                  if (life.flaw != Flaw.NONE) { // corrupt data can be served until it is detected
                    pass(() -> once.settle(new Answer<>(Outcome.UNKNOWN, null)));
                    return;
                  }
                  Answer<R> answer =
                      result.succeeded()
                          ? new Answer<>(Outcome.DONE, result.result())
                          : new Answer<>(outcome(result.cause()), null);
                  pass(() -> once.settle(answer));
                }));
  }

  private void pass(Runnable task) {
    if (calm || random.nextInt(100) >= world.settings.lossPercent()) {
      loop.timer(1 + random.nextLong(world.settings.delayNs()), task);
    }
  }

  private static <R extends MessageLite> R parsed(ReplyBuffer payload, Parser<R> parser) {
    try {
      byte[] bytes = payload.bytes().toByteArray();
      payload.close();
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("a reply that cannot be parsed", e);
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
    if (!(cause instanceof EtcdException refused)) {
      throw new AssertionError("a reply that is no refusal", cause);
    }
    return switch (refused.error().code()) {
      case UNKNOWN ->
          "etcdserver: too many requests".equals(refused.error().text())
              ? Outcome.FAILED
              : Outcome.UNKNOWN;
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL, ABORTED, DATA_LOSS ->
          Outcome.UNKNOWN;
      default -> Outcome.FAILED;
    };
  }

  private final class Once<R> {
    private final Consumer<Answer<R>> done;
    private boolean settled;

    Once(Consumer<Answer<R>> done) {
      this.done = done;
    }

    void settle(Answer<R> answer) {
      if (!settled) {
        settled = true;
        openCalls--;
        done.accept(answer);
      }
    }
  }
}
