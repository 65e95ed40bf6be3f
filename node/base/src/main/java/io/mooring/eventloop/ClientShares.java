package io.mooring.eventloop;

import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.LogThrottle;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.FairShares.Holding;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link FairShares} of all that a client can hold, with their capacities. Those of memory come
 * from the {@link MemoryLedger}.
 *
 * <p>Connections, calls, watchers and blocking queries draw on the same memory, but each has shares
 * of its own. So a host that leaks connections is refused further connections, while the other
 * programs on it still get calls and watchers.
 *
 * <p>Any thread, except for {@link #check}.
 */
public final class ClientShares {

  private static final Logger LOG = LoggerFactory.getLogger(ClientShares.class);

  /** The interval of {@link #check}. */
  public static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Heap that an idle connection takes. */
  public static final int CONNECTION_BYTES = 8 << 10;

  /** The accounts of {@link Resource#MEMORY}. */
  private static final List<MemoryUse> LASTING =
      List.of(
          MemoryUse.CONNECTIONS, MemoryUse.CALLS, MemoryUse.WATCHERS, MemoryUse.WAITING_QUERIES);

  /** The most of its headroom that a lone address can leave to reads, and still get its share. */
  private static final int READS_HEADROOM_PART = 4;

  /** From here on the log names the largest holder. The alert has the same threshold. */
  private static final double WARNING_FRACTION = 0.8;

  private static final long WARNING_NS = TimeUnit.MINUTES.toNanos(1);

  /** What clients compete for. */
  public enum Resource {
    MEMORY("bytes"),
    CONNECTIONS("connections"),
    WAITING_QUERIES("blocking queries"),
    CATALOGUE_STREAMS("catalog streams");

    private final String unit;

    Resource(String unit) {
      this.unit = unit;
    }

    /** The value of the metrics' label. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** How far memory may exceed its capacity, so that connected clients are still served. */
  public enum Margin {
    NONE(0),
    CALL(1.0 / 32),
    RENEWAL(1.0 / 16);

    private final double fraction;

    Margin(double fraction) {
      this.fraction = fraction;
    }
  }

  private final MemoryLedger ledger;
  private final IntSupplier maxConnections;
  private final Map<Resource, FairShares> counted = new EnumMap<>(Resource.class);
  private final Map<MemoryAccount, FairShares> memory = new HashMap<>();
  private final List<FairShares> lasting;
  private final Map<Resource, LogThrottle> nearlyFull = new EnumMap<>(Resource.class);
  private final BackPressure backPressure = new BackPressure();
  private final AtomicLong connections = new AtomicLong();

  public ClientShares(MemoryLedger ledger, IntSupplier maxConnections) {
    this.ledger = ledger;
    this.maxConnections = maxConnections;
    for (Resource resource : Resource.values()) {
      nearlyFull.put(resource, new LogThrottle(WARNING_NS));
      if (resource != Resource.MEMORY) {
        counted.put(resource, new FairShares());
      }
    }
    for (MemoryUse use : MemoryUse.values()) {
      memory.put(ledger.account(use), new FairShares());
    }
    lasting = LASTING.stream().map(ledger::account).map(this::of).toList();
  }

  public MemoryLedger ledger() {
    return ledger;
  }

  public BackPressure backPressure() {
    return backPressure;
  }

  /** Returns the holder of a new connection. The address is empty for a Unix socket. */
  public Holder connect(String address, int port) {
    return new Holder(this, address, port, connections.incrementAndGet(), "", "");
  }

  /** Returns what all clients hold of a resource. */
  public long held(Resource resource) {
    if (resource != Resource.MEMORY) {
      return of(resource).total();
    }
    long bytes = 0;
    for (FairShares shares : lasting) {
      bytes += shares.total();
    }
    return bytes;
  }

  /** Returns what they may hold at the moment. */
  public long capacity(Resource resource) {
    return switch (resource) {
      case MEMORY -> {
        // What has no holder, such as tokens, comes first, but cannot lock all clients out.
        long bytes = ledger.lastingCapacityBytes();
        yield bytes - Math.min(ledger.lastingBytes() - held(resource), bytes / 2);
      }
      case CONNECTIONS -> maxConnections.getAsInt();
      case WAITING_QUERIES -> {
        // Each occupies a connection, and a quarter of those stays free for heartbeats.
        long places =
            Math.min(maxConnections.getAsInt(), ledger.lastingCapacityBytes() / CONNECTION_BYTES);
        yield Math.min(Limits.DIALECT_WAITING, places - places / 4);
      }
      case CATALOGUE_STREAMS -> Limits.CATALOGUE_STREAMS;
    };
  }

  /** Names the client that holds the most of a resource. */
  public String largestHolder(Resource resource) {
    return largest(resource).holder();
  }

  private Holding largest(Resource resource) {
    return (resource == Resource.MEMORY ? lasting : List.of(of(resource)))
        .stream().map(FairShares::largest).max(Comparator.comparing(Holding::amount)).orElseThrow();
  }

  FairShares of(Resource resource) {
    return Check.present(counted.get(resource), "a resource that is not counted");
  }

  FairShares of(MemoryAccount account) {
    return Check.present(memory.get(account), "an account of another ledger");
  }

  boolean tryAcquire(Holder holder, Resource resource) {
    // A query keeps its connection, which was admitted before its user and namespace were known.
    long maxFree =
        resource == Resource.WAITING_QUERIES
            ? (capacity(Resource.MEMORY) - held(Resource.MEMORY)) / CONNECTION_BYTES
            : Long.MAX_VALUE;
    return of(resource).tryAddOne(holder, capacity(resource), maxFree);
  }

  boolean tryAcquire(Holder holder, MemoryAccount account, long bytes, Margin margin) {
    long capacityBytes = (long) (capacity(Resource.MEMORY) * (1 + margin.fraction));
    return of(account)
        .tryAdd(
            holder,
            bytes,
            headroomBytes -> {
              long freeBytes = capacityBytes - held(Resource.MEMORY);
              boolean fits = freeBytes > headroomBytes && freeBytes >= bytes;
              return fits ? account.tryAcquire(bytes) : refuse(account);
            });
  }

  boolean tryAcquireReply(Holder holder, MemoryAccount account, long bytes, double fraction) {
    // Asking for the headroom shrinks the caches, and has the slow readers closed.
    return of(account)
        .tryAdd(
            holder,
            bytes,
            headroomBytes ->
                account.requestCapacity(headroomBytes)
                    ? account.tryAcquire(bytes, fraction - keptForReads(account, headroomBytes))
                    : refuse(account));
  }

  /**
   * Returns the fraction of an account that a reader leaves to other reads. Otherwise the headroom
   * of several large readers would lie wholly in the part that only writes may use.
   */
  private static double keptForReads(MemoryAccount account, long headroomBytes) {
    return headroomBytes == 0
        ? 0
        : (double) headroomBytes / READS_HEADROOM_PART / account.capacityBytes();
  }

  private static boolean refuse(MemoryAccount account) {
    account.countRefusal();
    return false;
  }

  /** Logs shortages and refusals. */
  public void check(long nowNs) {
    nearlyFull.forEach(
        (resource, throttle) -> {
          long held = held(resource);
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
    backPressure.log(nowNs);
  }
}
