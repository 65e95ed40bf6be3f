package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.storage.EngineException;
import io.vertx.grpc.common.GrpcStatus;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps the causes of failed calls to errors, and errors to gRPC trailers. This is the only class
 * that does so.
 */
public final class StatusMapper {

  private static final Logger LOG = LoggerFactory.getLogger(StatusMapper.class);
  private static final char[] HEX = "0123456789ABCDEF".toCharArray();

  /**
   * Longer error texts are truncated. Some texts echo a request header, and stay on the heap while
   * a client is not reading. This many characters, once encoded, still fit in a stream's memory
   * budget.
   */
  private static final int MAX_TEXT_CHARS = 500;

  /** A Raft snapshot replaced the engine during a read, or the member is shutting down. */
  private static final WireError ENGINE_CLOSED =
      new TransportError(
          Code.UNAVAILABLE,
          "mooring: the storage engine was closed during the read; retry the request");

  private StatusMapper() {}

  /**
   * A call's trailers.
   *
   * @param message the error text, percent-encoded as the header requires; empty if there is none
   */
  public record Trailers(GrpcStatus status, String message) {
    public static final Trailers OK = new Trailers(GrpcStatus.OK, "");
  }

  /** Returns the trailers for an error. */
  public static Trailers of(WireError error) {
    String text = error.text();
    String shown =
        text.length() > MAX_TEXT_CHARS ? text.substring(0, MAX_TEXT_CHARS) + "..." : text;
    return new Trailers(GrpcStatus.valueOf(error.code().number()), percentEncode(shown));
  }

  /**
   * Returns the error for a failed call's cause. Anything other than an {@link EtcdException} or a
   * closed engine is a bug: it is logged, and the client gets UNKNOWN with the raw message, as it
   * does from etcd for errors without a status.
   *
   * @param path the RPC's path, for the server log
   */
  public static WireError errorOf(Throwable cause, String path) {
    if (cause instanceof EtcdException rejection) {
      return rejection.error();
    }
    if (cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CLOSED) {
      return ENGINE_CLOSED;
    }
    LOG.error("request to {} failed unexpectedly", path, cause);
    return new TransportError(
        Code.UNKNOWN,
        Objects.requireNonNullElse(
            cause.getMessage(),
            "mooring: internal error (see the server log): " + cause.getClass().getSimpleName()));
  }

  /**
   * Encodes text for the {@code grpc-message} header. Printable ASCII other than {@code %} is
   * unchanged; every other UTF-8 byte becomes {@code %XX}.
   */
  public static String percentEncode(String text) {
    int length = text.length();
    for (int i = 0; i < length; i++) {
      if (!needsNoEncoding(text.charAt(i))) {
        return encodeSlow(text);
      }
    }
    return text;
  }

  private static String encodeSlow(String text) {
    StringBuilder out = new StringBuilder(text.length() + 16);
    for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
      char c = (char) (b & 0xff);
      if (needsNoEncoding(c)) {
        out.append(c);
      } else {
        out.append('%').append(HEX[c >> 4]).append(HEX[c & 0xf]);
      }
    }
    return out.toString();
  }

  private static boolean needsNoEncoding(char c) {
    return c >= 0x20 && c <= 0x7e && c != '%';
  }
}
