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
 * Says why a connection could not be opened. The C library translates its texts, so only the class
 * of a failure and its error number count.
 */
public final class ConnectFailure {

  /** Netty's native transport has one class for most errors, and writes their number like this. */
  private static final Pattern ERROR_NUMBER = Pattern.compile("error\\((-\\d{1,4})\\)");

  private ConnectFailure() {}

  /** Whether a machine has answered that no process listens at the address. */
  public static boolean isRefused(Throwable cause) {
    if (!(cause instanceof ConnectException) || cause instanceof ConnectTimeoutException) {
      return false;
    }
    // The JDK gives no number. It uses the class also for the timeout of the kernel, but ours
    // expires long before that.
    Matcher number = ERROR_NUMBER.matcher(String.valueOf(cause.getMessage()));
    return !number.find()
        || Integer.parseInt(number.group(1)) == Errors.ERROR_ECONNREFUSED_NEGATIVE;
  }

  /** Returns the cause in words, for an operator. */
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
    if (isRefused(cause)) {
      return "connection refused";
    }
    return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
  }
}
