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

/** Maps the causes of failed calls to errors, and errors to gRPC trailers. Nothing else does. */
public final class StatusMapper {

  private static final Logger LOG = LoggerFactory.getLogger(StatusMapper.class);
  private static final char[] HEX = "0123456789ABCDEF".toCharArray();

  /**
   * Some texts repeat a header of the request, and wait on the heap for a client that does not
   * read. Encoded, this many characters still fit into the memory budgeted for a stream.
   */
  private static final int MAX_TEXT_CHARS = 500;

  /** A snapshot from the leader has replaced the engine during a read, or the member stops. */
  private static final WireError ENGINE_CLOSED =
      new TransportError(
          Code.UNAVAILABLE,
          "mooring: the storage engine was closed during the read; retry the request");

  private StatusMapper() {}

  /**
   * The trailers of a call.
   *
   * @param message the text, percent-encoded as the header requires; empty for none
   */
  public record Ending(GrpcStatus status, String message) {
    /** Success. */
    public static final Ending OK = new Ending(GrpcStatus.OK, "");
  }

  /** Maps an error. */
  public static Ending of(WireError error) {
    String text = error.text();
    String shown =
        text.length() > MAX_TEXT_CHARS ? text.substring(0, MAX_TEXT_CHARS) + "..." : text;
    return new Ending(GrpcStatus.valueOf(error.code().number()), percentEncode(shown));
  }

  /**
   * Returns the error for the cause of a failed call. Anything but an {@link EtcdException} or a
   * closed engine is a defect: it is logged, and the client gets UNKNOWN with the raw text, as from
   * etcd for errors without a status.
   *
   * @param path the path of the RPC, for the log
   */
  public static WireError errorOf(Throwable cause, String path) {
    if (cause instanceof EtcdException refusal) {
      return refusal.error();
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
   * Encodes a text for the header {@code grpc-message}. Printable ASCII except {@code %} stays as
   * it is; every other byte of the UTF-8 form becomes {@code %XX}.
   */
  public static String percentEncode(String text) {
    int length = text.length();
    for (int i = 0; i < length; i++) {
      if (!plain(text.charAt(i))) {
        return encodeSlow(text);
      }
    }
    return text;
  }

  private static String encodeSlow(String text) {
    StringBuilder out = new StringBuilder(text.length() + 16);
    for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
      char c = (char) (b & 0xff);
      if (plain(c)) {
        out.append(c);
      } else {
        out.append('%').append(HEX[c >> 4]).append(HEX[c & 0xf]);
      }
    }
    return out.toString();
  }

  private static boolean plain(char c) {
    return c >= 0x20 && c <= 0x7e && c != '%';
  }
}
