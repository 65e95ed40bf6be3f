package io.mooring.registry.web;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;

/** Reads the bodies of requests, each within a limit and all together. Confined to its loop. */
public final class RequestBodies {

  private final int maxBytes;
  private final WireError tooLarge;
  private final int maxArrivingBytes;
  private int arrivingBytes;

  /**
   * Creates a reader.
   *
   * @param tooLarge the error for a body of more than {@code maxBytes}
   * @param maxArrivingBytes for all bodies together that have not ended yet
   */
  public RequestBodies(int maxBytes, WireError tooLarge, int maxArrivingBytes) {
    this.maxBytes = maxBytes;
    this.tooLarge = tooLarge;
    this.maxArrivingBytes = maxArrivingBytes;
  }

  /** Returns whether the headers of a request say that no body follows. */
  public static boolean isAbsent(HttpServerRequest request) {
    String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
    return request.version() != HttpVersion.HTTP_2
        && request.getHeader(HttpHeaders.TRANSFER_ENCODING) == null
        && (length == null || length.equals("0"));
  }

  /**
   * Resumes a paused request, and reads its body.
   *
   * @param timeout the read fails if this completes first
   */
  public Future<Buffer> read(HttpServerRequest request, Future<?> timeout) {
    Buffer body = Buffer.buffer(0);
    Promise<Buffer> read = Promise.promise();
    Runnable incomplete =
        () -> {
          if (!read.future().isComplete()) {
            read.fail(Arguments.invalid("the request is incomplete"));
          }
        };
    if ("100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      request.response().writeContinue();
    }
    request
        .handler(
            part -> {
              if (body.length() + part.length() > maxBytes) {
                read.tryFail(tooLarge.exception());
              } else if (arrivingBytes + part.length() > maxArrivingBytes) {
                read.tryFail(EtcdError.TOO_MANY_REQUESTS.exception());
              } else {
                arrivingBytes += part.length();
                body.appendBuffer(part);
              }
            })
        .endHandler(end -> read.tryComplete(body))
        .exceptionHandler(lost -> incomplete.run());
    Future<Buffer> whole =
        read.future()
            .andThen(
                ended -> {
                  request.handler(null);
                  arrivingBytes -= body.length();
                });
    request.resume();
    timeout.onComplete(late -> incomplete.run());
    return whole;
  }
}
