package io.mooring.base;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the requests that a member rejects for lack of capacity, and logs the reason and the
 * client. Clients cannot tell the reasons apart, because most rejections use etcd's "too many
 * requests" error.
 *
 * <p>Thread-safe, except for {@link #logRejections}.
 */
public final class BackPressure {

  private static final Logger LOG = LoggerFactory.getLogger(BackPressure.class);

  private static final long LOG_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);
  private static final List<Reason> REASONS = List.of(Reason.values());

  /** The reason for a rejection. docs/reference/limits.md has a row for each. */
  public enum Reason {
    DEADLINE("the write queue is too long to meet the request's deadline"),
    APPLY_LAG("too many committed writes are waiting to be applied"),
    WAITING_WRITES("too many writes are waiting for consensus"),
    WRITE_MEMORY("pending writes have reached their memory limit"),
    UNCOMMITTED("too much uncommitted data is waiting for a quorum"),
    TRANSACTIONS("open transactions and other decoded requests have reached their memory limit"),
    LARGE_LEASE("too many puts are waiting to be attached to large leases"),
    READERS("too many reads are waiting for the disk"),
    READ_INDEX("too many reads are waiting for the leader"),
    RENEWALS("too many lease requests are waiting for the leader"),
    LOGINS("too many authentication requests are waiting"),
    STORE_SCANS("too many backups, hash checks and defragmentations are running"),
    HTTP_MEMORY("HTTP requests and responses have reached their memory limit"),
    REPLIES("the per-client or total limit on response memory was reached"),
    CONNECTIONS("the per-client or total limit on connections was reached"),
    CALLS("the per-client or total limit on open requests was reached"),
    WATCHERS("the per-client or total limit on watchers was reached"),
    WAITING_QUERIES("the per-client or total limit on blocking queries was reached"),
    CATALOGUE_STREAMS("the per-client or total limit on catalog streams was reached");

    private final String text;
    private final EtcdException exception = new EtcdException(EtcdError.TOO_MANY_REQUESTS);

    Reason(String text) {
      this.text = text;
    }

    /** Returns etcd's "too many requests" error, which {@link #of} maps back to this reason. */
    public EtcdException exception() {
      return exception;
    }

    /** Returns the reason whose {@link #exception} is {@code failure}, or null if there is none. */
    @SuppressWarnings("ReferenceEquality") // the exception's identity determines the reason
    public static @Nullable Reason of(Throwable failure) {
      for (Reason reason : REASONS) {
        if (reason.exception == failure) {
          return reason;
        }
      }
      return null;
    }

    /** Returns the metric label value. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** A client, identified in the server log by its {@code toString}. */
  public interface Client {

    /** Returns the client's IP address, or an empty string for a Unix socket. */
    String address();
  }

  private static final class Tally {
    final LongAdder rejections = new LongAdder();
    final LogThrottle throttle = new LogThrottle(LOG_INTERVAL_NS);
    volatile @Nullable Client lastClient;
    volatile String loggedAddress = "";
    long loggedRejections;
  }

  private final List<Tally> tallies = REASONS.stream().map(reason -> new Tally()).toList();

  /** Counts a rejection. This must stay cheap, because most requests end up here under overload. */
  public void record(Reason reason, Client client) {
    Tally tally = tallyOf(reason);
    tally.lastClient = client;
    tally.rejections.increment();
  }

  public long rejections(Reason reason) {
    return tallyOf(reason).rejections.sum();
  }

  /**
   * Returns the address of the most recently logged client, or an empty string if there is none. It
   * changes at most once per minute and contains no user name, so it is safe to use as a metric
   * label.
   */
  public String loggedAddress(Reason reason) {
    return tallyOf(reason).loggedAddress;
  }

  /** Logs new rejections, at most once per minute for each reason. */
  public void logRejections(long nowNs) {
    for (Reason reason : REASONS) {
      Tally tally = tallyOf(reason);
      long rejections = tally.rejections.sum();
      Client client = tally.lastClient;
      if (client != null
          && rejections > tally.loggedRejections
          && tally.throttle.tryAcquire(nowNs)) {
        LOG.warn(
            "rejected {} requests ({}): {}; the last came from {}",
            rejections - tally.loggedRejections,
            reason.label(),
            reason.text,
            client);
        tally.loggedAddress = client.address();
        tally.loggedRejections = rejections;
      }
    }
  }

  private Tally tallyOf(Reason reason) {
    return tallies.get(REASONS.indexOf(reason));
  }
}
