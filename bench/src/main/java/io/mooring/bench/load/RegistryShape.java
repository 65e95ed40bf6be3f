package io.mooring.bench.load;

import io.mooring.bench.support.Text;

/**
 * The size of a simulated {@link RegistryClients} and the behavior of its clients. Instances are
 * assigned round-robin to services and to clients, and watchers to services.
 *
 * @param prefixFormat the format of a service's key prefix, with a placeholder for its number
 * @param valueBytes the value size; 0 for values that contain only the change number
 * @param watchConnections the number of dedicated watch connections, on which each watcher has its
 *     own stream; 0 if watchers use the clients' connections, with one shared stream per client
 * @param concurrency the concurrency of registration and of replacements at full speed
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
    int concurrency) {

  /** The lease TTL of an instance that Mooring's Java client registers with default settings. */
  public static final int DEFAULT_TTL_SECONDS = 15;

  private static final int MAX_RENEWALS_PER_SECOND = 200_000;

  private static final int WATCHERS_PER_SERVICE = 10;

  /** One per member. */
  private static final int MIN_CLIENTS = 3;

  /**
   * The start of a record. The zero-padded change number follows, and the leading 1 keeps it valid
   * JSON.
   */
  static final String RECORD_START = "{\"change\":1";

  private static final int RECORD_BYTES =
      RECORD_START.length() + GeneratedData.Values.RECORDS.defaultBytes();

  /** How clients connect and renew. */
  public enum Style {
    /**
     * Like etcd's Go client: calls go round-robin over connections to all members. Every 500 ms,
     * one stream renews the leases that were last confirmed a third of the TTL ago.
     */
    GO,
    /** Like Mooring's Java client: one connection, with a timer and a call for each renewal. */
    JAVA,
    /** One connection carries all renewals, at an even rate and in batches. */
    BATCHED,
    /** Leases are renewed only by {@link OpenLoopTraffic}, if at all. */
    UNRENEWED
  }

  /**
   * Returns a shape with one service and ten connections. The TTL grows with very large instance
   * counts, to cap the renewal rate.
   */
  public static RegistryShape oneService(int instances, int watchers) {
    int ttlSeconds = Math.max(10, instances * Renewals.RENEWALS_PER_TTL / MAX_RENEWALS_PER_SECOND);
    return new RegistryShape(
        instances, 1, watchers, 1, Style.BATCHED, ttlSeconds, "bench-registry/", 0, 8, 100);
  }

  /**
   * Returns a shape in which each client has a few instances and watchers, under the catalog's
   * prefix.
   */
  public static RegistryShape quiet(int instances, int watchers, int clients, Style style) {
    int services = Math.min(instances, Math.max(1, watchers / WATCHERS_PER_SERVICE));
    return new RegistryShape(
        instances,
        services,
        watchers,
        clients,
        style,
        DEFAULT_TTL_SECONDS,
        "/services/s%05d/",
        200,
        0,
        64);
  }

  /**
   * Returns a shape with Java clients that each have ten instances and one watcher. Each service
   * has 40 instances and four watchers, and the values are records that the catalog decodes.
   */
  public static RegistryShape production(int instances) {
    return production(instances, 10, 1);
  }

  /**
   * Like {@link #production(int)}, but with one client per host of 200 instances, so that the
   * members spend their time on the store rather than on connections.
   */
  public static RegistryShape productionOnHosts(int instances) {
    return production(instances, 200, 1);
  }

  /**
   * Like {@link #production(int)}, but each client watches five services. The leases outlast a
   * measurement without being renewed.
   */
  public static RegistryShape fleet(int instances) {
    return production(instances, 10, TransientClients.SERVICES_PER_CLIENT).withTtl(3_600);
  }

  /**
   * Returns a shape whose instances register in steps, with the default TTL. It has up to 1,000
   * clients, and each service has up to 100 instances and one watcher, which detects expiries.
   */
  public static RegistryShape growing(int maxInstances) {
    int services = Math.ceilDiv(maxInstances, 100);
    return new RegistryShape(
        maxInstances,
        services,
        services,
        Math.clamp(maxInstances / 10, MIN_CLIENTS, 1_000),
        Style.UNRENEWED,
        DEFAULT_TTL_SECONDS,
        "/services/s%05d/",
        RECORD_BYTES,
        0,
        256);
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

  /**
   * Returns a quota that history fills quickly. The instances themselves use about a third of it.
   */
  public long smallQuotaBytes() {
    return Math.max(2 << 20, 7L * instances * valueBytes / 2);
  }

  /** Returns the interval at which a client renews a lease. */
  public double renewalPeriodSeconds() {
    return (double) ttlSeconds / Renewals.RENEWALS_PER_TTL;
  }

  boolean hasRecords() {
    return valueBytes == RECORD_BYTES;
  }

  /**
   * Whether records have only the fields that the Java client writes. The workloads that measure
   * renewals need that, because a member treats the lease of a Eureka instance as one that it
   * renews on the instance's behalf. The others keep the larger catalog entries of Eureka.
   */
  boolean hasJavaClientRecords() {
    return hasRecords() && style == Style.UNRENEWED;
  }

  /** Returns this shape with a different lease TTL. */
  public RegistryShape withTtl(int seconds) {
    return with(style, seconds);
  }

  /** Returns this shape for clients that renew only when {@link OpenLoopTraffic} tells them to. */
  public RegistryShape unrenewed() {
    return with(Style.UNRENEWED, ttlSeconds);
  }

  private RegistryShape with(Style newStyle, int newTtlSeconds) {
    return new RegistryShape(
        instances,
        services,
        watchers,
        clients,
        newStyle,
        newTtlSeconds,
        prefixFormat,
        valueBytes,
        watchConnections,
        concurrency);
  }

  String prefix(int service) {
    return Text.format(prefixFormat, service);
  }
}
