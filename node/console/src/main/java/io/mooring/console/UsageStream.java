package io.mooring.console;

import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.HttpReply;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Streams a {@link KeyUsage} scan as one line of JSON per step. The next step runs only after the
 * previous line has been written, so the scan stops when the client disconnects. Each step checks
 * the user's permissions again. Confined to the client loop.
 */
final class UsageStream implements HttpReply.Pages {

  private static final int DEFAULT_LIMIT = 20;
  private static final long STEP_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(15);

  private final ReadableKeys.Factory keysFactory;
  private final CallContext call;
  private final KeyUsage usage;
  private boolean ended;

  private UsageStream(ReadableKeys.Factory keysFactory, CallContext call, KeyUsage usage) {
    this.keysFactory = keysFactory;
    this.call = call;
    this.usage = usage;
  }

  static HttpReply open(ReadableKeys.Factory keysFactory, ApiCall call) {
    int limit = (int) call.arguments().number("limit", 1, KeyUsage.MAX_LIMIT, DEFAULT_LIMIT);
    KeyUsage usage = new KeyUsage(call.arguments().bytes("prefix"), limit);
    call.exchange().reserve(KeyUsage.MAX_HEAP_BYTES);
    return HttpReply.of(200, "application/x-ndjson", List.of())
        .with("X-Accel-Buffering", "no")
        .followedBy(new UsageStream(keysFactory, call.context(), usage));
  }

  @Override
  public Future<byte @Nullable []> next() {
    if (ended) {
      return Future.succeededFuture();
    }
    // The scan may outlast the request's own deadline.
    CallContext step = call.derive(call.loop().nowNs() + STEP_TIMEOUT_NS, call.credentials());
    return keysFactory
        .read(step, usage::step)
        .andThen(line -> ended = line.failed() || !line.result().containsKey("progress"))
        .map(line -> line.toBuffer().appendByte((byte) '\n'))
        .otherwise(cause -> JsonErrors.ofStream(StatusMapper.errorOf(cause, "a usage scan")))
        .map(Buffer::getBytes);
  }
}
