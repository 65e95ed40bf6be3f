package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What {@code ClientBuilder} collects, and a few settings that only Mooring's own code makes. */
public final class Settings implements Cloneable {

  /** Far enough from the overflow of {@link System#nanoTime} differences. */
  private static final Duration FOREVER = Duration.ofDays(3650);

  /** A blocking source of addresses. */
  public interface Resolver {
    /** Returns at least one address, the preferred one first. */
    List<InetAddress> addresses(String name) throws UnknownHostException;
  }

  public List<String> endpoints = List.of();
  public boolean discoverMembers = true;
  public long timeoutNs = TimeUnit.SECONDS.toNanos(10);
  public long failoverNs = TimeUnit.SECONDS.toNanos(2);
  public @Nullable String user;
  public String password = "";
  public @Nullable TlsSource tls;
  public long sessionTtlSeconds = 15;
  public NamespaceKeys namespace = NamespaceKeys.DEFAULT;

  /** Null for that of the namespace. */
  public @Nullable ByteString slotPrefix;

  public int maxPendingCalls = 65_536;
  public int maxResponseBytes = 64 << 20;
  public @Nullable Executor executor;
  public @Nullable Vertx vertx;

  public Resolver resolver = name -> List.of(InetAddress.getAllByName(name));

  /** Whether calls fail as soon as every endpoint has failed to connect, as suits a command. */
  public boolean failFast;

  /** Whether the endpoints are tried in random order, which spreads clients over the members. */
  public boolean shuffleEndpoints = true;

  public long memberSyncNs = TimeUnit.SECONDS.toNanos(30);
  public long watchProgressNs = TimeUnit.SECONDS.toNanos(5);

  /** How often the client checks whether a burst of exactly-once writes has passed. */
  public long slotReviewNs = TimeUnit.SECONDS.toNanos(10);

  /** What may wait for the listener of one watch, and for those of all. */
  public long watchBufferBytes = 4 << 20;

  public long allWatchBuffersBytes = 32 << 20;

  /** Returns where exactly-once writes keep their keys. */
  ByteString slotPrefix() {
    return slotPrefix != null ? slotPrefix : ByteString.copyFromUtf8(namespace.clients());
  }

  /** Returns an independent copy. */
  public Settings copy() {
    try {
      return (Settings) super.clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  /** Checks that a duration is positive, and returns it in nanoseconds. */
  public static long nanos(String name, Duration duration) {
    if (duration.isNegative() || duration.isZero()) {
      throw new IllegalArgumentException(name + " must be positive, but was " + duration);
    }
    return (duration.compareTo(FOREVER) > 0 ? FOREVER : duration).toNanos();
  }

  /** Checks that a duration is positive, and rounds it up to seconds. */
  public static long seconds(String name, Duration duration) {
    return TimeUnit.NANOSECONDS.toSeconds(nanos(name, duration) - 1) + 1;
  }
}
