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
 * Counts the requests that a member refuses for lack of capacity, and logs why and whose they were.
 * Clients cannot tell: most of them get etcd's "too many requests", whatever the reason.
 *
 * <p>Any thread, except for {@link #log}.
 */
public final class BackPressure {

  private static final Logger LOG = LoggerFactory.getLogger(BackPressure.class);

  private static final long LOG_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);
  private static final List<Reason> REASONS = List.of(Reason.values());

  /** Why a request is refused. docs/reference/limits.md has a row for each. */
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

    /** Returns etcd's "too many requests", in which {@link #of} finds this reason again. */
    public EtcdException exception() {
      return exception;
    }

    /** Returns the reason of a failure; null if it is no {@link #exception} of one. */
    @SuppressWarnings("ReferenceEquality") // the instance carries the reason
    public static @Nullable Reason of(Throwable failure) {
      for (Reason reason : REASONS) {
        if (reason.exception == failure) {
          return reason;
        }
      }
      return null;
    }

    /** The value of the metric's label. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** A client, which the log shows by its {@code toString}. */
  public interface Client {

    /** Returns its IP address; empty for a Unix socket. */
    String address();
  }

  private static final class Tally {
    final LongAdder refusals = new LongAdder();
    final LogThrottle throttle = new LogThrottle(LOG_INTERVAL_NS);
    volatile @Nullable Client lastClient;
    volatile String loggedAddress = "";
    long loggedRefusals;
  }

  private final List<Tally> tallies = REASONS.stream().map(reason -> new Tally()).toList();

  /** Counts a refusal. It costs little, since under overload most requests end here. */
  public void record(Reason reason, Client client) {
    Tally tally = tallyOf(reason);
    tally.lastClient = client;
    tally.refusals.increment();
  }

  public long refusals(Reason reason) {
    return tallyOf(reason).refusals.sum();
  }

  /**
   * Returns the address of the client that the log has last named; empty if there is none. It
   * changes at most once a minute, and names no user, so it may be a label of a metric.
   */
  public String loggedAddress(Reason reason) {
    return tallyOf(reason).loggedAddress;
  }

  /** Logs the new refusals, with at most one line a minute for each reason. */
  public void log(long nowNs) {
    for (Reason reason : REASONS) {
      Tally tally = tallyOf(reason);
      long refusals = tally.refusals.sum();
      Client client = tally.lastClient;
      if (client != null && refusals > tally.loggedRefusals && tally.throttle.tryAcquire(nowNs)) {
        LOG.warn(
            "rejected {} requests ({}): {}; the last came from {}",
            refusals - tally.loggedRefusals,
            reason.label(),
            reason.text,
            client);
        tally.loggedAddress = client.address();
        tally.loggedRefusals = refusals;
      }
    }
  }

  private Tally tallyOf(Reason reason) {
    return tallies.get(REASONS.indexOf(reason));
  }
}
