package io.mooring.eventloop;

import io.mooring.base.BackPressure;
import io.mooring.base.Budget;
import io.mooring.base.Budget.Priority;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.LogThrottle;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.FairShares.Holding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link FairShares} and capacity of every resource that a client can hold. Memory capacities
 * come from the {@link MemoryLedger}.
 *
 * <p>Connections, calls, watchers and blocking queries draw on the same memory, but each has
 * separate shares. A host that leaks connections therefore cannot open more, but other applications
 * on that host can still make calls and create watchers.
 *
 * <p>Thread-safe, except for {@link #check}.
 */
public final class ClientShares {

  private static final Logger LOG = LoggerFactory.getLogger(ClientShares.class);

  /** The interval between calls to {@link #check}. */
  public static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Heap used by an idle connection. */
  public static final int CONNECTION_BYTES = 8 << 10;

  private static final int RESERVE_DIVISOR = 16;

  /** The accounts that make up {@link Resource#MEMORY}. */
  private static final List<MemoryUse> LASTING =
      List.of(
          MemoryUse.CONNECTIONS, MemoryUse.CALLS, MemoryUse.WATCHERS, MemoryUse.WAITING_QUERIES);

  /**
   * A reader leaves 1/4 of its headroom for other reads. This is the largest fraction that still
   * lets a single address get its full share.
   */
  private static final int READS_HEADROOM_DIVISOR = 4;

  /** The usage above which the largest holder is logged. The alert uses the same threshold. */
  private static final double WARNING_FRACTION = 0.8;

  private static final long WARNING_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

  /** The resources that clients compete for. */
  public enum Resource {
    MEMORY("bytes"),
    CONNECTIONS("connections"),
    WAITING_QUERIES("blocking queries"),
    CATALOGUE_STREAMS("catalog streams");

    private final String unit;

    Resource(String unit) {
      this.unit = unit;
    }

    /** Returns the metric label value. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * How far memory usage may exceed the capacity, so that already connected clients are still
   * served.
   */
  public enum Margin {
    NONE(Priority.ORDINARY),
    CALL(Priority.RECOVERY),
    RENEWAL(Priority.REMOVAL);

    private final Priority priority;

    Margin(Priority priority) {
      this.priority = priority;
    }
  }

  private final MemoryLedger ledger;
  private final IntSupplier maxConnections;
  private final Map<Resource, FairShares> countedShares = new EnumMap<>(Resource.class);
  private final Map<MemoryAccount, FairShares> sharesByAccount = new HashMap<>();
  private final List<FairShares> lastingShares;
  private final Map<Resource, LogThrottle> nearlyFullLogThrottles = new EnumMap<>(Resource.class);
  private final BackPressure backPressure = new BackPressure();
  private final ClientTraffic traffic = new ClientTraffic();
  private final AtomicLong lastConnectionId = new AtomicLong();

  public ClientShares(MemoryLedger ledger, IntSupplier maxConnections) {
    this.ledger = ledger;
    this.maxConnections = maxConnections;
    for (Resource resource : Resource.values()) {
      nearlyFullLogThrottles.put(resource, new LogThrottle(WARNING_INTERVAL_NS));
      if (resource != Resource.MEMORY) {
        countedShares.put(resource, new FairShares());
      }
    }
    for (MemoryUse use : MemoryUse.values()) {
      sharesByAccount.put(ledger.account(use), new FairShares());
    }
    lastingShares = LASTING.stream().map(ledger::account).map(this::sharesOf).toList();
  }

  public MemoryLedger ledger() {
    return ledger;
  }

  public BackPressure backPressure() {
    return backPressure;
  }

  public ClientTraffic traffic() {
    return traffic;
  }

  /**
   * Returns the {@link ClientIdentity} for a new connection. The address is empty for a Unix
   * socket.
   */
  public ClientIdentity connect(String address, int port) {
    return new ClientIdentity(this, address, port, lastConnectionId.incrementAndGet(), "", "");
  }

  /** Returns the total usage of a resource by all clients. */
  public long totalUsage(Resource resource) {
    if (resource != Resource.MEMORY) {
      return sharesOf(resource).total();
    }
    long bytes = 0;
    for (FairShares shares : lastingShares) {
      bytes += shares.total();
    }
    return bytes;
  }

  /** Returns the current capacity of a resource. */
  public long capacity(Resource resource) {
    return switch (resource) {
      case MEMORY -> clientsPart(ledger.lastingCapacityBytes());
      case CONNECTIONS -> maxConnections.getAsInt();
      case WAITING_QUERIES -> {
        // Each query occupies a connection, and a quarter of the connections stay free for
        // heartbeats.
        long connectionSlots =
            Math.min(maxConnections.getAsInt(), ledger.lastingCapacityBytes() / CONNECTION_BYTES);
        yield Math.min(Limits.DIALECT_WAITING, connectionSlots - connectionSlots / 4);
      }
      case CATALOGUE_STREAMS -> Limits.CATALOGUE_STREAMS;
    };
  }

  /** Memory without a holder, such as tokens, takes priority, but cannot lock out all clients. */
  private long clientsPart(long lastingBytes) {
    long unheldBytes = ledger.lastingBytes() - totalUsage(Resource.MEMORY);
    return lastingBytes - Math.min(unheldBytes, lastingBytes / 2);
  }

  /**
   * Returns how much memory clients must release so that the member's data fits in the heap, or 0.
   *
   * @param revisionBytes see {@link MemoryLedger#affordableLastingBytes}
   */
  public long excessBytes(long revisionBytes) {
    long affordableBytes = clientsPart(ledger.affordableLastingBytes(revisionBytes));
    return Math.max(0, totalUsage(Resource.MEMORY) - affordableBytes);
  }

  /**
   * Returns the {@linkplain ClientIdentity#connectionId IDs} of the fewest connections that
   * together hold at least this much memory. Visits every connection.
   */
  public Set<Long> largestConnections(long bytes) {
    Map<Long, Long> usage = new HashMap<>();
    lastingShares.forEach(shares -> shares.addUsageByConnection(usage));
    List<Map.Entry<Long, Long>> connections = new ArrayList<>(usage.entrySet());
    connections.sort(Map.Entry.comparingByValue(Comparator.reverseOrder()));
    Set<Long> ids = new HashSet<>();
    long remainingBytes = bytes;
    for (int i = 0; i < connections.size() && remainingBytes > 0; i++) {
      ids.add(connections.get(i).getKey());
      remainingBytes -= connections.get(i).getValue();
    }
    return ids;
  }

  /** Returns the name of the client that uses the most of a resource. */
  public String largestHolder(Resource resource) {
    return largest(resource).holder();
  }

  private Holding largest(Resource resource) {
    return (resource == Resource.MEMORY ? lastingShares : List.of(sharesOf(resource)))
        .stream()
            .map(FairShares::largest)
            .max(Comparator.comparingLong(Holding::amount))
            .orElseThrow();
  }

  FairShares sharesOf(Resource resource) {
    return Check.present(countedShares.get(resource), "resource is not limited by count");
  }

  FairShares sharesOf(MemoryAccount account) {
    return Check.present(sharesByAccount.get(account), "account belongs to another ledger");
  }

  boolean tryAcquire(ClientIdentity holder, Resource resource) {
    // A query ties up its connection, which was admitted before its user and namespace were known.
    long maxFree =
        resource == Resource.WAITING_QUERIES
            ? (capacity(Resource.MEMORY) - totalUsage(Resource.MEMORY)) / CONNECTION_BYTES
            : Long.MAX_VALUE;
    return sharesOf(resource).tryAddOne(holder, capacity(resource), maxFree);
  }

  boolean tryAcquire(ClientIdentity holder, MemoryAccount account, long bytes, Margin margin) {
    long capacityBytes = capacity(Resource.MEMORY);
    Budget budget = Budget.of(capacityBytes).withReserve(capacityBytes / RESERVE_DIVISOR);
    return sharesOf(account)
        .tryAdd(
            holder,
            bytes,
            headroomBytes ->
                budget.admits(
                        totalUsage(Resource.MEMORY) + headroomBytes, 0, bytes, margin.priority)
                    ? account.tryAcquire(bytes)
                    : reject(account));
  }

  boolean tryAcquireReply(
      ClientIdentity holder, MemoryAccount account, long bytes, double fraction) {
    // Requesting the headroom shrinks caches and causes slow readers to be disconnected.
    return sharesOf(account)
        .tryAdd(
            holder,
            bytes,
            headroomBytes ->
                account.requestCapacity(headroomBytes)
                    ? account.tryAcquire(
                        bytes, fraction - fractionReservedForReads(account, headroomBytes))
                    : reject(account));
  }

  /**
   * Returns the fraction of an account that a reader must leave for other reads. Otherwise, the
   * headroom of several large readers would lie entirely in the part reserved for writes.
   */
  private static double fractionReservedForReads(MemoryAccount account, long headroomBytes) {
    return headroomBytes == 0
        ? 0
        : (double) headroomBytes / READS_HEADROOM_DIVISOR / account.capacityBytes();
  }

  private static boolean reject(MemoryAccount account) {
    account.countRejection();
    return false;
  }

  /** Logs nearly exhausted resources and recent rejections, and advances {@link #traffic}. */
  public void check(long nowNs) {
    nearlyFullLogThrottles.forEach((resource, throttle) -> {
      long held = totalUsage(resource);
      long capacity = capacity(resource);
      if (held > WARNING_FRACTION * capacity && throttle.tryAcquire(nowNs)) {
        Holding largest = largest(resource);
        LOG.warn(
            "clients are using {} of {} {}; the largest consumer, with {}, is {}",
            held,
            capacity,
            resource.unit,
            largest.amount(),
            largest.holder());
      }
    });
    backPressure.logRejections(nowNs);
    traffic.tick(nowNs);
  }
}
