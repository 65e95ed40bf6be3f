package io.mooring.net.grpc;

import io.netty.util.AsciiString;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The call metadata that the server uses. Anything else that a client sends, such as a user name,
 * has no effect.
 *
 * @param token the auth token without the {@code Bearer } prefix, or null
 * @param requireLeader whether the call must fail while no leader is known
 * @param clientVersion the version as sent, or null
 * @param clientVersionValid whether the version is valid UTF-8
 * @param timeoutNs how long the client will wait; negative if the timeout is missing or malformed
 */
public record CallMetadata(
    @Nullable String token,
    boolean requireLeader,
    @Nullable String clientVersion,
    boolean clientVersionValid,
    long timeoutNs) {

  /** The {@link #timeoutNs} of a client that waits indefinitely. */
  public static final long NO_TIMEOUT = -1;

  /** The {@link #timeoutNs} of a {@code grpc-timeout} that cannot be parsed. */
  static final long MALFORMED_TIMEOUT = -2;

  static final CharSequence TIMEOUT = AsciiString.cached("grpc-timeout");

  private static final CharSequence TOKEN = AsciiString.cached("token");
  private static final CharSequence AUTHORIZATION = AsciiString.cached("authorization");
  private static final CharSequence CLIENT_VERSION = AsciiString.cached("client-api-version");
  private static final CharSequence HAS_LEADER = AsciiString.cached("hasleader");

  private static final String BEARER = "Bearer ";
  private static final String BASIC = "Basic ";
  static final int MAX_TIMEOUT_DIGITS = 8;

  /** Omits the token, which would let anyone impersonate its user. */
  @Override
  public String toString() {
    return "CallMetadata["
        + clientVersion
        + ", "
        + timeoutNs
        + (token == null ? "]" : ", a token]");
  }

  /**
   * Reads the metadata.
   *
   * @param values returns the value for a lowercase key, or null
   */
  public static CallMetadata of(Function<CharSequence, @Nullable String> values) {
    String token = values.apply(TOKEN);
    if (token == null) {
      // Ignore Basic credentials: they were meant for a proxy, which forwarded them.
      String authorization = values.apply(AUTHORIZATION);
      token = authorization == null || isBasic(authorization) ? null : authorization;
    }
    if (token != null && token.startsWith(BEARER)) {
      token = token.substring(BEARER.length());
    }
    String version = values.apply(CLIENT_VERSION);
    return new CallMetadata(
        token,
        "true".equals(values.apply(HAS_LEADER)),
        version,
        version == null || isUtf8(version),
        timeoutNs(values.apply(TIMEOUT)));
  }

  private static boolean isBasic(String authorization) {
    return authorization.regionMatches(true, 0, BASIC, 0, BASIC.length());
  }

  /** Parses a {@code grpc-timeout} such as {@code 5S} or {@code 100m} into nanoseconds. */
  private static long timeoutNs(@Nullable String header) {
    if (header == null) {
      return NO_TIMEOUT;
    }
    if (header.length() < 2 || header.length() > MAX_TIMEOUT_DIGITS + 1) {
      return MALFORMED_TIMEOUT;
    }
    long value = 0;
    for (int i = 0; i < header.length() - 1; i++) {
      char c = header.charAt(i);
      if (c < '0' || c > '9') {
        return MALFORMED_TIMEOUT;
      }
      value = value * 10 + (c - '0');
    }
    // 10^8 hours would overflow, and is effectively no timeout.
    return switch (header.charAt(header.length() - 1)) {
      case 'n' -> value;
      case 'u' -> value * 1_000L;
      case 'm' -> value * 1_000_000L;
      case 'S' -> value * 1_000_000_000L;
      case 'M' -> value * 60_000_000_000L;
      case 'H' -> value > 1_000_000 ? NO_TIMEOUT : value * 3_600_000_000_000L;
      default -> MALFORMED_TIMEOUT;
    };
  }

  /** Expects a header value with one char per byte. */
  private static boolean isUtf8(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 0x7f) {
        return decodesAsUtf8(text.getBytes(StandardCharsets.ISO_8859_1));
      }
    }
    return true;
  }

  private static boolean decodesAsUtf8(byte[] bytes) {
    try {
      StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }
}
