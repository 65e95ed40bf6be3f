package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.NamespaceKeys;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The settings that {@code ClientBuilder} collects, plus a few that only Mooring's own code sets.
 */
public final class ClientSettings implements Cloneable {

  /** The cap on durations, low enough that {@link System#nanoTime} differences cannot overflow. */
  private static final Duration MAX_DURATION = Duration.ofDays(3650);

  /** Resolves host names. May block. */
  public interface Resolver {
    /** Returns at least one address, with the preferred one first. */
    List<InetAddress> addresses(String name) throws UnknownHostException;
  }

  public List<String> endpoints = List.of();
  public boolean discoverMembers = true;
  public boolean followAnyCluster;
  public long timeoutNs = TimeUnit.SECONDS.toNanos(10);
  public long failoverTimeoutNs = TimeUnit.SECONDS.toNanos(2);
  public @Nullable String user;
  public String password = "";
  public @Nullable TlsSource tls;
  public long sessionTtlSeconds = 15;
  public NamespaceKeys namespace = NamespaceKeys.DEFAULT;

  /** The client's region, or empty to learn it; see {@link ClientRegion}. */
  public String region = "";

  /**
   * The prefix of the marker keys for exactly-once writes, or null to use the namespace's default.
   */
  public @Nullable ByteString slotPrefix;

  public int maxPendingCalls = 65_536;
  public int maxResponseBytes = 64 << 20;
  public @Nullable Executor executor;
  public @Nullable Vertx vertx;

  public Resolver resolver = name -> List.of(InetAddress.getAllByName(name));

  /**
   * Whether calls fail as soon as connecting to every endpoint has failed, which suits CLI
   * commands.
   */
  public boolean failFast;

  /** Whether endpoints are tried in random order, which spreads clients across the members. */
  public boolean shuffleEndpoints = true;

  public long memberSyncIntervalNs = TimeUnit.SECONDS.toNanos(30);
  public long watchProgressIntervalNs = TimeUnit.SECONDS.toNanos(5);

  /**
   * How often the client checks whether a burst of exactly-once writes is over; see {@link
   * SlotPool}.
   */
  public long slotReviewIntervalNs = TimeUnit.SECONDS.toNanos(10);

  /** The size limit for the events queued for one watch's listener. */
  public long maxWatchBufferBytes = 4 << 20;

  /** The size limit for the events queued for all listeners together. */
  public long maxTotalWatchBufferBytes = 32 << 20;

  /** Returns the prefix of the marker keys for exactly-once writes. */
  ByteString slotPrefix() {
    return slotPrefix != null ? slotPrefix : ByteString.copyFromUtf8(namespace.clients());
  }

  public ClientSettings copy() {
    try {
      return (ClientSettings) super.clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  /** Checks that a duration is positive, and returns it in nanoseconds. */
  public static long nanos(String name, Duration duration) {
    if (duration.isNegative() || duration.isZero()) {
      throw new IllegalArgumentException(name + " must be positive, but was " + duration);
    }
    return (duration.compareTo(MAX_DURATION) > 0 ? MAX_DURATION : duration).toNanos();
  }

  /** Checks that a duration is positive, and rounds it up to whole seconds. */
  public static long seconds(String name, Duration duration) {
    return TimeUnit.NANOSECONDS.toSeconds(nanos(name, duration) - 1) + 1;
  }
}
