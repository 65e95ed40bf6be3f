package io.mooring.eventloop;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.LogThrottle;
import io.mooring.base.MemoryLedger;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link FairShares} of all that a client can hold for long, with their capacities. That of
 * memory comes from the {@link MemoryLedger}. Any thread, except for {@link #check}.
 */
public final class ClientShares {

  private static final Logger LOG = LoggerFactory.getLogger(ClientShares.class);

  /** The interval of {@link #check}. */
  public static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Heap that an idle connection takes. */
  public static final int CONNECTION_BYTES = 8 << 10;

  // What an ordinary instance holds: a few connections, with some streams and watchers.
  private static final int MIN_SHARE_BYTES = 64 << 10;
  private static final int MIN_SHARE_COUNT = 4;

  /** From here on the log names the largest holder. The alert has the same threshold. */
  private static final double WARNING_FRACTION = 0.8;

  private static final long WARNING_NS = TimeUnit.MINUTES.toNanos(1);

  /** What clients compete for. */
  public enum Resource {
    MEMORY("bytes"),
    CONNECTIONS("connections"),
    WAITING_QUERIES("blocking queries"),
    CATALOGUE_STREAMS("streams of the catalogue");

    private final String unit;

    Resource(String unit) {
      this.unit = unit;
    }

    /** The value of the metrics' label. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final MemoryLedger ledger;
  private final IntSupplier maxConnections;
  private final Map<Resource, FairShares> shares = new EnumMap<>(Resource.class);
  private final List<Warnings> warnings;

  public ClientShares(MemoryLedger ledger, IntSupplier maxConnections) {
    this.ledger = ledger;
    this.maxConnections = maxConnections;
    for (Resource resource : Resource.values()) {
      long minShare = resource == Resource.MEMORY ? MIN_SHARE_BYTES : MIN_SHARE_COUNT;
      shares.put(resource, new FairShares(held -> capacity(resource, held), minShare));
    }
    warnings = shares.keySet().stream().map(Warnings::new).toList();
  }

  private long capacity(Resource resource, long held) {
    return switch (resource) {
      case MEMORY -> {
        // What has no holder, such as tokens, comes first, but cannot displace all clients.
        long bytes = ledger.lastingCapacityBytes();
        yield bytes - Math.min(ledger.lastingBytes() - held, bytes / 2);
      }
      case CONNECTIONS -> maxConnections.getAsInt();
      case WAITING_QUERIES -> {
        // Each occupies a connection, and a quarter of those stays free for heartbeats.
        long connections =
            Math.min(maxConnections.getAsInt(), ledger.lastingCapacityBytes() / CONNECTION_BYTES);
        yield Math.min(Limits.DIALECT_WAITING, connections - connections / 4);
      }
      case CATALOGUE_STREAMS -> Limits.CATALOGUE_STREAMS;
    };
  }

  public MemoryLedger ledger() {
    return ledger;
  }

  public FairShares of(Resource resource) {
    return Check.present(shares.get(resource), "a resource without shares");
  }

  /** Returns the holder of a new connection. The address is empty for a Unix socket. */
  public Holder connect(String address, int port) {
    return new Holder(this, "", address, new Holder.Connection(port));
  }

  /** Takes back the memory that store and catalogue have grown into, and logs shortages. */
  public void check(long nowNs) {
    of(Resource.MEMORY).reclaim();
    ledger.reclaim();
    warnings.forEach(each -> each.check(nowNs));
  }

  private final class Warnings {
    private final Resource resource;
    private final LogThrottle nearlyFull = new LogThrottle(WARNING_NS);
    private final LogThrottle evicted = new LogThrottle(WARNING_NS);
    private long reportedEvictions;

    Warnings(Resource resource) {
      this.resource = resource;
    }

    void check(long nowNs) {
      FairShares.Usage usage = of(resource).usage();
      if (usage.held() > WARNING_FRACTION * usage.capacity() && nearlyFull.tryAcquire(nowNs)) {
        LOG.warn(
            "clients hold {} of {} {}; the largest holder, with {}, is {}",
            usage.held(),
            usage.capacity(),
            resource.unit,
            usage.heldByLargest(),
            usage.largest());
      }
      if (usage.evictions() > reportedEvictions && evicted.tryAcquire(nowNs)) {
        LOG.warn(
            "clients may hold {} {}, so the largest holders have lost {} watchers, calls or"
                + " connections; the last was {}",
            usage.capacity(),
            resource.unit,
            usage.evictions() - reportedEvictions,
            usage.lastEvicted());
        reportedEvictions = usage.evictions();
      }
    }
  }
}
