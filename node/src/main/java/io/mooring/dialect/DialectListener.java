package io.mooring.dialect;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.Iterator;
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
  private int arrivingBytes;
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
    request.pause(); // no body takes memory before its password is checked
    Future.succeededFuture(request)
        .compose(any -> logins.check(loop, deadlineNs, handler.login(request)))
        .compose(
            credentials ->
                body(request, reply.future())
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
              if (!request.isEnded()) {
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

  private Future<Buffer> body(HttpServerRequest request, Future<?> replied) {
    Buffer body = Buffer.buffer(0);
    if (replied.isComplete()) {
      return Future.failedFuture(EtcdError.DEADLINE_EXCEEDED.exception());
    }
    Promise<Buffer> read = Promise.promise();
    Runnable incomplete =
        () -> {
          if (!read.future().isComplete()) {
            read.fail(Exchange.invalid("the request is incomplete"));
          }
        };
    if ("100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      request.response().writeContinue();
    }
    request
        .handler(
            part -> {
              if (body.length() + part.length() > Limits.DIALECT_BODY_BYTES) {
                read.tryFail(TOO_LARGE.exception());
              } else if (arrivingBytes + part.length() > MAX_ARRIVING_BYTES) {
                read.tryFail(EtcdError.TOO_MANY_REQUESTS.exception());
              } else if (!read.future().isComplete()) {
                arrivingBytes += part.length();
                body.appendBuffer(part);
              }
            })
        .endHandler(end -> read.tryComplete(body))
        .exceptionHandler(lost -> incomplete.run())
        .resume();
    replied.onComplete(early -> incomplete.run());
    return read.future().andThen(ended -> arrivingBytes -= body.length());
  }

  private void send(HttpServerResponse response, HttpReply reply) {
    meter.count(name, reply.status());
    if (response.closed()) {
      return;
    }
    long length = 0;
    for (byte[] part : reply.body()) {
      length += part.length;
    }
    response.setStatusCode(reply.status()).headers().addAll(reply.headers());
    if (length > 0) {
      response.putHeader(HttpHeaders.CONTENT_LENGTH, Long.toString(length));
    }
    new Writer(response, reply.body().iterator(), length).run();
  }

  /** Copies the parts of a body into the connection, while that has room. */
  private static final class Writer implements Runnable {
    private final HttpServerResponse response;
    private final Iterator<byte[]> parts;
    private long leftBytes;
    private byte[] part = new byte[0];
    private int offset;

    Writer(HttpServerResponse response, Iterator<byte[]> parts, long length) {
      this.response = response;
      this.parts = parts;
      this.leftBytes = length;
    }

    @Override
    public void run() {
      while (!response.closed() && !response.ended()) {
        if (leftBytes <= WRITE_BYTES) {
          response.end(next());
        } else if (response.writeQueueFull()) {
          response.drainHandler(room -> run());
          return;
        } else {
          response.write(next());
        }
      }
    }

    private Buffer next() {
      int size = (int) Math.min(WRITE_BYTES, leftBytes);
      Buffer chunk = Buffer.buffer(size);
      while (chunk.length() < size) {
        if (offset == part.length) {
          part = parts.next();
          offset = 0;
        }
        int count = Math.min(size - chunk.length(), part.length - offset);
        chunk.appendBytes(part, offset, count);
        offset += count;
      }
      leftBytes -= size;
      return chunk;
    }
  }
}
