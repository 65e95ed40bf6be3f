package io.mooring.bench.load;

import io.mooring.bench.support.Text;

/**
 * The size of a simulated {@link Registry}, and the habits of its clients. Instances take turns at
 * the services and at the clients, and watchers at the services.
 *
 * @param prefixFormat of the keys of a service, with a place for its number
 * @param valueBytes 0 for values that hold only the number of their change
 * @param watchConnections on which each watcher has a stream of its own; 0 if the watchers belong
 *     to the clients, and those of one client share a stream
 * @param callsAtOnce of the registration, and of replacements at full speed
 */
public record RegistryShape(
    int instances,
    int services,
    int watchers,
    int clients,
    Style style,
    int ttlSeconds,
    String prefixFormat,
    int valueBytes,
    int watchConnections,
    int callsAtOnce) {

  private static final int MAX_RENEWALS_PER_SECOND = 200_000;

  /** Where each renewal is a call. 100,000 instances then have a TTL of 90 s, as in Eureka. */
  private static final int MAX_RENEWAL_CALLS_PER_SECOND = 3_333;

  private static final int WATCHERS_PER_SERVICE = 10;

  /** One for each member. */
  private static final int MIN_CLIENTS = 3;

  /** Begins a record. The number of its change follows, whose zeros JSON allows after the 1. */
  static final String RECORD_START = "{\"change\":1";

  private static final int RECORD_BYTES =
      RECORD_START.length() + GeneratedData.Values.RECORDS.usualBytes();

  /** How clients connect and renew. */
  public enum Style {
    /**
     * As etcd's Go client: calls take turns at connections to all members. Every 500 ms, one stream
     * carries the renewals of the leases whose last answer is a third of the TTL old.
     */
    GO,
    /** As Mooring's Java client: one connection, and a timer and a call for each renewal. */
    JAVA,
    /** One connection carries all renewals, at an even rate and in batches. */
    BATCHED,
    /** Nothing is renewed. */
    UNRENEWED
  }

  /**
   * Returns one service behind ten connections. The TTL is longer for very many instances, which
   * limits the renewals a second.
   */
  public static RegistryShape oneService(int instances, int watchers) {
    int ttlSeconds = Math.max(10, instances * Renewals.PER_TTL / MAX_RENEWALS_PER_SECOND);
    return new RegistryShape(
        instances, 1, watchers, 1, Style.BATCHED, ttlSeconds, "bench-registry/", 0, 8, 100);
  }

  /**
   * Returns up to 100 services, each with a connection for its watchers, and a client for each
   * member. The leases outlast a measurement.
   */
  public static RegistryShape manyServices(int instances, int watchers, int members) {
    int services = Math.min(100, Math.min(instances, watchers));
    String prefix = "bench-service-%s/";
    return new RegistryShape(
        instances, services, watchers, members, Style.UNRENEWED, 600, prefix, 0, services, 100);
  }

  /** Returns clients that each have a few instances and watchers, below the catalogue's prefix. */
  public static RegistryShape quiet(int instances, int watchers, int clients, Style style) {
    int services = Math.min(instances, Math.max(1, watchers / WATCHERS_PER_SERVICE));
    return new RegistryShape(
        instances, services, watchers, clients, style, 15, "/services/s%05d/", 200, 0, 64);
  }

  /**
   * Returns Java clients with ten instances and a watcher each. A service has 40 instances and four
   * watchers, and the values are records that the catalogue decodes.
   */
  public static RegistryShape production(int instances) {
    return production(instances, 10, 1);
  }

  /**
   * Returns the instances and watchers of {@link #production} on hosts, which have 200 instances
   * and one client each. The members then spend their time on the store, and not on connections.
   * For the same reason very many instances get a longer TTL.
   */
  public static RegistryShape productionOnHosts(int instances) {
    RegistryShape shape = production(instances, 200, 1);
    return shape.withTtl(
        Math.max(shape.ttlSeconds, instances * Renewals.PER_TTL / MAX_RENEWAL_CALLS_PER_SECOND));
  }

  /**
   * Returns the clients and instances of {@link #production}, but each client watches five
   * services. The leases outlast a measurement without a renewal.
   */
  public static RegistryShape fleet(int instances) {
    return production(instances, 10, Programs.SERVICES).withTtl(3_600);
  }

  private static RegistryShape production(
      int instances, int instancesPerClient, int watchersPerTenInstances) {
    int tens = Math.max(1, instances / 10);
    return new RegistryShape(
        instances,
        Math.max(1, tens / 4),
        tens * watchersPerTenInstances,
        Math.max(MIN_CLIENTS, instances / instancesPerClient),
        Style.JAVA,
        30,
        "/services/s%05d/",
        RECORD_BYTES,
        0,
        256);
  }

  /** Returns a quota of which the instances take about a third, and that history fills soon. */
  public long smallQuotaBytes() {
    return Math.max(2 << 20, 7L * instances * valueBytes / 2);
  }

  boolean hasRecords() {
    return valueBytes == RECORD_BYTES;
  }

  /** Returns this shape with other leases. */
  public RegistryShape withTtl(int seconds) {
    return with(style, seconds);
  }

  /** Returns this shape for clients that renew only when {@link Traffic} tells them to. */
  public RegistryShape unrenewed() {
    return with(Style.UNRENEWED, ttlSeconds);
  }

  private RegistryShape with(Style renewing, int seconds) {
    return new RegistryShape(
        instances,
        services,
        watchers,
        clients,
        renewing,
        seconds,
        prefixFormat,
        valueBytes,
        watchConnections,
        callsAtOnce);
  }

  String prefix(int service) {
    return Text.format(prefixFormat, service);
  }
}
