package io.mooring.net.dial;

import io.mooring.net.tls.TlsFailures;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.unix.Errors;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/**
 * Explains why a connection could not be opened. Failures are classified only by exception class
 * and errno, because the C library's messages are localized.
 */
public final class ConnectFailure {

  /**
   * Netty's native transport uses one exception class for most errors, and puts the errno in the
   * message in this format.
   */
  private static final Pattern ERROR_NUMBER = Pattern.compile("error\\((-\\d{1,4})\\)");

  private ConnectFailure() {}

  /**
   * Returns whether the connection was refused, meaning that the host responded but nothing is
   * listening at the address.
   */
  public static boolean isConnectionRefused(Throwable cause) {
    if (!(cause instanceof ConnectException) || cause instanceof ConnectTimeoutException) {
      return false;
    }
    // The JDK provides no errno. It also throws ConnectException for the kernel's connect timeout,
    // but our timeout expires long before that.
    Matcher number = ERROR_NUMBER.matcher(String.valueOf(cause.getMessage()));
    return !number.find()
        || Integer.parseInt(number.group(1)) == Errors.ERROR_ECONNREFUSED_NEGATIVE;
  }

  /** Returns a readable reason for an operator. */
  public static String reason(Throwable cause) {
    if (cause instanceof UnknownHostException) {
      return "cannot resolve " + cause.getMessage();
    }
    if (cause instanceof SSLException) {
      return TlsFailures.reason(cause);
    }
    if (cause instanceof ConnectTimeoutException) {
      return "connection timed out";
    }
    if (cause instanceof TimeoutException) {
      return "timed out waiting for a response";
    }
    if (isConnectionRefused(cause)) {
      return "connection refused";
    }
    return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
  }
}
