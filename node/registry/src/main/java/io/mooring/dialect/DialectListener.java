package io.mooring.dialect;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.net.vertx.VertxAdapters;
import io.mooring.registry.web.RequestBodies;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.PasswordLogins;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP of one protocol on one client loop: it checks the password, reads the body within a
 * limit, keeps the deadline, and writes the reply as fast as the caller reads it.
 */
public final class DialectListener implements Handler<RoutingContext> {

  private static final Logger LOG = LoggerFactory.getLogger(DialectListener.class);

  /** For all bodies together that have not ended yet. */
  private static final int MAX_ARRIVING_BYTES = 4 * Limits.DIALECT_BODY_BYTES;

  private static final int WRITE_BYTES = 64 << 10;
  private static final long WARNING_PAUSE_NS = TimeUnit.SECONDS.toNanos(10);
  private static final WireError TOO_LARGE =
      new TransportError(
          Code.OUT_OF_RANGE, "the body has more than " + Limits.DIALECT_BODY_BYTES + " bytes");

  private final String name;
  private final Loop loop;
  private final Dialect.Handler handler;
  private final PasswordLogins logins;
  private final DialectMeter meter;
  private final RequestBodies bodies =
      new RequestBodies(Limits.DIALECT_BODY_BYTES, TOO_LARGE, MAX_ARRIVING_BYTES);
  private long quietUntilNs;

  public DialectListener(
      String name, Loop loop, Dialect.Handler handler, PasswordLogins logins, DialectMeter meter) {
    this.name = name;
    this.loop = loop;
    this.handler = handler;
    this.logins = logins;
    this.meter = meter;
    this.quietUntilNs = loop.nowNs();
  }

  /** See {@link Dialect.Handler#drain}. */
  public void drain() {
    handler.drain();
  }

  @Override
  public void handle(RoutingContext routing) {
    HttpServerRequest request = routing.request();
    long deadlineNs = loop.nowNs() + handler.timeoutNs();
    Promise<HttpReply> reply = Promise.promise();
    Loop.Timer deadline =
        loop.timer(
            handler.timeoutNs(), () -> reply.tryFail(EtcdError.DEADLINE_EXCEEDED.exception()));
    boolean hasBody = !RequestBodies.isAbsent(request);
    if (hasBody) {
      request.pause(); // no body takes memory before its password is checked
    }
    Future.succeededFuture(request)
        .compose(any -> logins.check(loop, deadlineNs, handler.login(request)))
        .compose(
            credentials ->
                body(request, hasBody, reply.future())
                    .compose(
                        body -> {
                          CallContext context =
                              new CallContext(loop, deadlineNs, credentials, false);
                          Exchange exchange = new Exchange(request, context, body, deadline);
                          if (!request.response().closed()) {
                            request.response().closeHandler(closed -> exchange.closed());
                          }
                          return handler.serve(exchange);
                        }))
        .onComplete(reply::tryComplete, reply::tryFail);
    reply
        .future()
        .otherwise(cause -> refusal(request, cause))
        .onSuccess(
            done -> {
              deadline.cancel();
              if (hasBody && !request.isEnded()) {
                request.handler(null).resume();
              }
              send(request.response(), done);
            });
  }

  /** Some clients say nothing about a refused registration, so the member does. */
  private HttpReply refusal(HttpServerRequest request, Throwable cause) {
    WireError error = StatusMapper.errorOf(cause, name);
    HttpReply reply = handler.refusal(error);
    if (reply.status() < 500
        && !request.method().equals(HttpMethod.GET)
        && loop.nowNs() - quietUntilNs >= 0) {
      quietUntilNs = loop.nowNs() + WARNING_PAUSE_NS;
      LOG.warn(
          "{}: a write of {} was refused with {}: {}",
          name,
          request.remoteAddress().hostAddress(),
          reply.status(),
          error.text().replaceAll("\\p{Cc}", " "));
    }
    return reply;
  }

  private Future<Buffer> body(HttpServerRequest request, boolean hasBody, Future<?> replied) {
    if (replied.isComplete()) {
      return Future.failedFuture(EtcdError.DEADLINE_EXCEEDED.exception());
    }
    return hasBody ? bodies.read(request, replied) : Future.succeededFuture(Buffer.buffer(0));
  }

  private void send(HttpServerResponse response, HttpReply reply) {
    meter.count(name, reply.status());
    if (response.closed()) {
      return;
    }
    ByteBuf body = Unpooled.wrappedBuffer(reply.body().toArray(new byte[0][]));
    response.setStatusCode(reply.status()).headers().addAll(reply.headers());
    if (body.isReadable()) {
      response.putHeader(HttpHeaders.CONTENT_LENGTH, Integer.toString(body.readableBytes()));
    }
    write(response, body);
  }

  /** Writes the rest of a body, while the connection has room. */
  private static void write(HttpServerResponse response, ByteBuf body) {
    while (!response.closed() && !response.ended()) {
      if (body.readableBytes() <= WRITE_BYTES) {
        response.end(VertxAdapters.wrap(body));
      } else if (response.writeQueueFull()) {
        response.drainHandler(room -> write(response, body));
        return;
      } else {
        response.write(VertxAdapters.wrap(body.readSlice(WRITE_BYTES)));
      }
    }
  }
}
