package io.mooring.service.call;

import com.google.protobuf.ByteString;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the user and the key of denied requests, because etcd's error names neither and some
 * frameworks ignore it. Thread-safe.
 *
 * <p>A client that retries in a loop must not hide another client's denial, so a denial is repeated
 * only after ten minutes, and each user gets a part of the lines. The total stays within the server
 * log's own rate limit, which would otherwise drop these lines for up to an hour.
 */
public final class DenialLog {

  private static final Logger LOG = LoggerFactory.getLogger(DenialLog.class);

  static final int LINES_PER_MINUTE = 20;
  static final int USER_LINES_PER_MINUTE = 5;

  private static final long MINUTE_NS = TimeUnit.MINUTES.toNanos(1);
  private static final long REPEAT_INTERVAL_NS = 10 * MINUTE_NS;

  private record Line(long loggedNs, String user, String action) {
    boolean isWithin(long intervalNs, long nowNs) {
      return nowNs - loggedNs < intervalNs;
    }

    boolean repeats(Line earlier) {
      return user.equals(earlier.user)
          && action.equals(earlier.action)
          && earlier.isWithin(REPEAT_INTERVAL_NS, loggedNs);
    }
  }

  /** The lines of the last repeat interval. The rate limit bounds their number. */
  private final AtomicReference<List<Line>> recent = new AtomicReference<>(List.of());

  /** See {@link AccessControl#logDenial(CallContext, String, String)}. */
  void record(long nowNs, CallOrigin origin, String user, String action) {
    if (tryAdd(new Line(nowNs, user, action))) {
      LOG.warn(
          "permission denied: user {} may not {}; {} from {}",
          KeyText.quote(ByteString.copyFromUtf8(user)),
          action,
          origin.callName(),
          origin.clientAddress());
    }
  }

  private boolean tryAdd(Line line) {
    while (true) {
      List<Line> before = Objects.requireNonNull(recent.get());
      if (!hasRoom(line.loggedNs, line.user, before) || before.stream().anyMatch(line::repeats)) {
        return false;
      }
      Stream<Line> kept =
          before.stream().filter(old -> old.isWithin(REPEAT_INTERVAL_NS, line.loggedNs));
      if (recent.compareAndSet(before, Stream.concat(kept, Stream.of(line)).toList())) {
        return true;
      }
    }
  }

  /** Returns whether the rate limit allows a user another line, whatever it says. */
  boolean hasRoom(long nowNs, String user) {
    return hasRoom(nowNs, user, Objects.requireNonNull(recent.get()));
  }

  private static boolean hasRoom(long nowNs, String user, List<Line> logged) {
    int lines = 0;
    int userLines = 0;
    for (Line old : logged) {
      if (old.isWithin(MINUTE_NS, nowNs)) {
        lines++;
        userLines += old.user.equals(user) ? 1 : 0;
      }
    }
    return lines < LINES_PER_MINUTE && userLines < USER_LINES_PER_MINUTE;
  }

  /** Describes the first part of a denied access that the user lacks permission for. */
  static String deniedAction(AuthTable auth, String user, Access access) {
    Caller caller = Caller.neverOutdated(user);
    for (KeyRange keys : access.writes()) {
      if (Authorizer.check(auth, caller, Access.writing(keys)) != null) {
        return "write " + KeyText.describe(keys);
      }
    }
    for (KeyRange keys : access.reads()) {
      if (Authorizer.check(auth, caller, Access.reading(keys)) != null) {
        return "read " + KeyText.describe(keys);
      }
    }
    if (!access.leasesWritten().isEmpty()) {
      return "write " + keysOf(access.leasesWritten());
    }
    if (!access.leasesRead().isEmpty()) {
      return "read " + keysOf(access.leasesRead());
    }
    // Quota keys need the root role as well as a permission.
    return Stream.concat(access.writes().stream(), access.reads().stream())
            .findFirst()
            .map(keys -> "use " + KeyText.describe(keys))
            .orElse("make this call")
        + " without the root role";
  }

  private static String keysOf(List<Long> leaseIds) {
    return leaseIds.size() == 1
        ? "the keys of lease " + HexFormat.of().toHexDigits(leaseIds.getFirst())
        : "the keys of several leases";
  }
}
