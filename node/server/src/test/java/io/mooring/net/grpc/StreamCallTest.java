package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.simulated.SimScheduler;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * The gateway's transport throws on a write if the client has left and the call has not been
 * notified yet.
 */
class StreamCallTest {

  private static final String WATCH = "/etcdserverpb.Watch/Watch";

  private final AtomicInteger closed = new AtomicInteger();
  private final AtomicInteger closedReplies = new AtomicInteger();

  @Test
  void aWriteAfterTheClientHasLeftClosesTheStream() {
    StreamCall<?> stream = stream();
    stream.send(reply());
    assertThat(stream.isClosed()).isTrue();
    assertThat(closed).hasValue(1);
    assertThat(closedReplies).hasValue(1);
    stream.send(reply());
    assertThat(closedReplies).hasValue(2);
    assertThat(closed).hasValue(1);
  }

  @Test
  void endingTheStreamAfterTheClientHasLeftDoesNotThrow() {
    StreamCall<?> stream = stream();
    stream.fail(EtcdError.STOPPED);
    assertThat(stream.isClosed()).isTrue();
    assertThat(closed).hasValue(1);
  }

  private ReplyBuffer reply() {
    return ReplyBuffer.of(new WireBuffer(10), closedReplies::incrementAndGet);
  }

  @SuppressWarnings("unchecked")
  private StreamCall<WatchRequest> stream() {
    SimScheduler.SimLoop loop = new SimScheduler(1).loop("client");
    GrpcRoutes routes =
        new GrpcRoutes(new LearnerGuard(() -> false))
            .bidi(WATCH, WatchRequest.parser(), (context, replies) -> request -> {});
    CallDispatcher calls =
        new CallDispatcher(
            loop,
            1_000,
            new RequestMemoryLimiter(1, new MemoryAccount(1)),
            routes,
            new GrpcStats(/* recordsDurations= */ false),
            new LeaderGate(loop, () -> 0, 1));
    InvocationHandler clientHasLeft =
        (proxy, method, arguments) -> {
          if (method.getName().equals("clientIdentity")) {
            return ClientIdentity.MEMBER;
          }
          if (method.getName().equals("onCallClosed")) {
            return null;
          }
          throw new IllegalStateException("Response has already been written");
        };
    CallTransport transport = fake(CallTransport.class, clientHasLeft);
    StreamCall<WatchRequest> stream =
        new StreamCall<>(
            calls,
            (GrpcRoutes.Route<WatchRequest>)
                Check.present(routes.byPath().get(WATCH), "no such route"),
            transport,
            new CallContext(loop, CallContext.NO_DEADLINE, Credentials.NONE, false),
            null);
    stream.onClose(closed::incrementAndGet);
    return stream;
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private static <T> T fake(Class<?> type, InvocationHandler answers) {
    return (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, answers);
  }
}
