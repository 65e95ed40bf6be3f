package io.mooring.eventloop;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts the recent traffic of each client, identified by its user and address.
 *
 * <p>Counts are kept for the current period and the previous one, so they outlive short connections
 * and need no other expiry. Each thread has its own counters for a client, which a {@link
 * ClientIdentity} looks up once per period and then increments without synchronization. A report
 * may therefore miss the latest increments.
 *
 * <p>Thread-safe.
 */
public final class ClientTraffic {

  static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Maximum counters per period, which is higher than the connection limit. A full set takes about
   * 4 MiB.
   */
  static final int MAX_COUNTERS = 32_768;

  /** Stands for all clients that first appear after a period has reached its limit. */
  static final Client OTHERS = new Client("", "(others)");

  /**
   * A client's identity.
   *
   * @param user empty if the client has not authenticated
   * @param address empty for a Unix socket
   */
  public record Client(String user, String address) {}

  /** A client's totals over the duration of a {@link Report}. */
  public record Totals(long requests, long receivedBytes, long sentBytes, long rejections) {

    private Totals plus(Totals other) {
      return new Totals(
          requests + other.requests,
          receivedBytes + other.receivedBytes,
          sentBytes + other.sentBytes,
          rejections + other.rejections);
    }
  }

  /** The traffic of the last one to two periods. */
  public record Report(long durationNs, Map<Client, Totals> clients) {}

  /** One client's counters for one period. Only {@link #thread} writes them. */
  static final class Counters {

    private final Thread thread = Thread.currentThread();
    private final int period;

    long requests;
    long receivedBytes;
    long sentBytes;
    long rejections;

    private Counters(int period) {
      this.period = period;
    }
  }

  private record Key(Thread thread, Client client) {}

  private record Period(int number, long startNs, Map<Key, Counters> counters) {

    Period(int number, long startNs) {
      this(number, startNs, new ConcurrentHashMap<>());
    }
  }

  /** Period 0 lasts until the first tick, which supplies the time. */
  private volatile Period current = new Period(0, 0);

  private Period previous = current;
  private long lastTickNs;

  /** Returns the calling thread's counters for a client: {@code cached}, if it is still valid. */
  @SuppressWarnings("ReferenceEquality") // threads are compared by identity
  Counters countersOf(String user, String address, @Nullable Counters cached) {
    Period period = current;
    Thread thread = Thread.currentThread();
    if (cached != null && cached.period == period.number && cached.thread == thread) {
      return cached;
    }
    Key key = new Key(thread, new Client(user, address));
    if (period.counters.size() >= MAX_COUNTERS && !period.counters.containsKey(key)) {
      key = new Key(thread, OTHERS);
    }
    return period.counters.computeIfAbsent(key, _ -> new Counters(period.number));
  }

  /** Advances the clock, and starts a new period if one is due. Call it many times per period. */
  synchronized void tick(long nowNs) {
    lastTickNs = nowNs;
    if (current.number == 0) {
      previous = new Period(0, nowNs, current.counters);
      current = new Period(1, nowNs);
    } else if (nowNs - current.startNs >= PERIOD_NS) {
      previous = current;
      current = new Period(current.number + 1, nowNs);
    }
  }

  /** Sums the counters. With many clients this takes milliseconds, so keep it off event loops. */
  public Report report() {
    List<Period> periods;
    long durationNs;
    synchronized (this) {
      periods = current.number == 0 ? List.of(current) : List.of(previous, current);
      durationNs = lastTickNs - previous.startNs;
    }
    Map<Client, Totals> clients = new HashMap<>();
    for (Period period : periods) {
      period.counters.forEach((key, it) ->
          clients.merge(
              key.client,
              new Totals(it.requests, it.receivedBytes, it.sentBytes, it.rejections),
              Totals::plus));
    }
    return new Report(durationNs, clients);
  }
}
