package io.mooring.registry.web;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.base.BackPressure;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import org.jspecify.annotations.Nullable;

/**
 * Reads one request body, subject to the route's size limit and the member's memory budget. The
 * body stays in the socket until {@link #result} is called. Confined to the request's event loop.
 */
final class RequestBody {

  /** A buffer grows by doubling, so its capacity can be twice its content. */
  private static final int GROWTH_FACTOR = 2;

  private final HttpServerRequest request;
  private final int maxBytes;
  private final WebApi api;
  private final HttpMemory.Reservation reservation;
  private final Promise<@Nullable Buffer> result = Promise.promise();
  private final Buffer received = Buffer.buffer(0);

  /** Pauses the request. */
  RequestBody(
      HttpServerRequest request, int maxBytes, WebApi api, HttpMemory.Reservation reservation) {
    this.request = request;
    this.maxBytes = maxBytes;
    this.api = api;
    this.reservation = reservation;
    request.pause();
  }

  /** Returns false if the request's headers indicate that it has no body. */
  static boolean mayHaveBody(HttpServerRequest request) {
    String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
    return request.version() == HttpVersion.HTTP_2
        || request.getHeader(HttpHeaders.TRANSFER_ENCODING) != null
        || (length != null && !length.equals("0"));
  }

  /**
   * Resumes the request and reads its body. Only bytes that have arrived are charged, so a large
   * Content-Length alone costs nothing.
   */
  Future<@Nullable Buffer> read() {
    if ("100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      request.response().writeContinue();
    }
    request
        .handler(this::append)
        .endHandler(end -> result.tryComplete(received))
        .exceptionHandler(lost -> result.tryFail(Exchange.invalid("the request is incomplete")))
        .resume();
    return result.future();
  }

  int receivedBytes() {
    return received.length();
  }

  private void append(Buffer chunk) {
    if (received.length() + chunk.length() > maxBytes) {
      reject(api.bodyTooLargeError(maxBytes));
    } else if (reservation.tryReserve((long) GROWTH_FACTOR * chunk.length())) {
      received.appendBuffer(chunk);
    } else {
      result.tryFail(BackPressure.Reason.HTTP_MEMORY.exception());
    }
  }

  private void reject(WireError error) {
    result.tryFail(error.exception());
  }

  /** Discards the unread part of the body, so that the connection can be reused. */
  void discardRest() {
    if (!result.future().succeeded()) {
      reject(EtcdError.DEADLINE_EXCEEDED);
      if (!request.isEnded()) {
        // Removing the handlers drops the request's reference to the bytes received so far.
        request.handler(null).endHandler(null).exceptionHandler(null).resume();
      }
    }
  }
}
