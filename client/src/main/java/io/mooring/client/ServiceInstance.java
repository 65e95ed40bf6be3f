package io.mooring.client;

import io.mooring.api.error.Secrets;
import io.mooring.api.registry.OverrideValue;
import io.mooring.api.registry.Regions;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One running copy of a service, as stored in the {@link Registry}. Immutable.
 *
 * <pre>{@code
 * ServiceInstance.builder("pay", "http://10.0.0.7:8080").zone("eu-1").build()
 * }</pre>
 */
public final class ServiceInstance {
  /** Whether an instance takes traffic. Only instances that are {@link #UP} are discovered. */
  public enum Status {
    /** Takes traffic. */
    UP,
    /** Running, but not ready yet. */
    STARTING,
    /** Running, but unhealthy. */
    DOWN,
    /** Deliberately taken out of service. */
    DRAINED
  }

  static final String WEIGHT = "weight";
  private static final String ZONE = "zone";
  private static final String DEFAULT_WEIGHT = "100";
  private static final Pattern HEALTH_CHECK_URL =
      Pattern.compile(
          "https?://[^\\s/?#@]++\\S*|tcp://[^\\s/?#@]+:\\d+|grpcs?://[^\\s/?#@]+:\\d+(/\\S*)?");

  private final String name;
  private final String id;
  private final String version;
  private final List<String> urls;
  private final Map<String, String> metadata;
  private final int weight;
  private final Status status;
  private final @Nullable String healthCheck;
  private final long checkIntervalMs;

  /** Parsed lazily, because a URI uses several times as much heap as its text. */
  private volatile @Nullable List<URI> endpoints;

  private ServiceInstance(Builder builder) {
    name = builder.name;
    urls = List.copyOf(builder.urls);
    id = builder.id != null ? builder.id : address();
    version = builder.version;
    metadata = Collections.unmodifiableMap(new TreeMap<>(builder.metadata));
    weight = Integer.parseInt(metadata.getOrDefault(WEIGHT, DEFAULT_WEIGHT));
    status = builder.status;
    healthCheck = builder.healthCheck;
    checkIntervalMs = builder.checkIntervalMs;
  }

  /**
   * Returns a builder for an instance that is {@link Status#UP} and has weight 100.
   *
   * @param name the service name, which must not be empty or contain {@code /} or control
   *     characters
   * @param endpoint the main endpoint: a URL with a scheme, host and port, such as {@code
   *     grpc://10.0.0.7:9000}
   * @throws IllegalArgumentException if either argument is malformed
   */
  public static Builder builder(String name, String endpoint) {
    return new Builder(name).endpoint(endpoint);
  }

  /** Returns a builder initialized with this instance's fields. */
  public Builder toBuilder() {
    Builder builder = new Builder(name);
    builder.id = id;
    builder.version = version;
    builder.urls.addAll(urls);
    builder.metadata.putAll(metadata);
    builder.status = status;
    builder.healthCheck = healthCheck;
    builder.checkIntervalMs = checkIntervalMs;
    return builder;
  }

  /** Returns the service name. */
  public String name() {
    return name;
  }

  /**
   * Returns the ID that distinguishes this instance from others of the same service. The default is
   * {@code host:port}.
   */
  public String id() {
    return id;
  }

  /** Returns the service's software version, or an empty string if none was set. */
  public String version() {
    return version;
  }

  /**
   * Returns one URL per port, starting with the main endpoint. The list is never empty. To extract
   * a host, use {@link #hostOf}.
   */
  public List<URI> endpoints() {
    List<URI> parsed = endpoints;
    if (parsed == null) {
      parsed = urls.stream().map(URI::create).toList();
      endpoints = parsed;
    }
    return parsed;
  }

  List<String> urls() {
    return urls;
  }

  /** Returns the first endpoint with the given scheme, such as {@code grpc}, ignoring case. */
  public Optional<URI> endpoint(String scheme) {
    return endpoints().stream().filter(url -> url.getScheme().equalsIgnoreCase(scheme)).findFirst();
  }

  /** Returns the host of the main endpoint. An IPv6 address is returned without brackets. */
  public String host() {
    return hostOf(endpoints().get(0));
  }

  /** Returns the port of the main endpoint. */
  public int port() {
    return portOf(endpoints().get(0));
  }

  /**
   * Returns the host of one of the {@link #endpoints}. An IPv6 address is returned without
   * brackets. Unlike {@link URI#getHost}, this supports names that contain an underscore, such as
   * {@code shop_app_1}.
   */
  public static String hostOf(URI endpoint) {
    String host = Authority.of(endpoint).host();
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /** Returns the port of one of the {@link #endpoints}, even if its host contains an underscore. */
  public static int portOf(URI endpoint) {
    return Authority.of(endpoint).port();
  }

  /**
   * Returns all metadata, sorted by key. This includes {@code weight}, and {@code zone} if one is
   * set.
   */
  public Map<String, String> metadata() {
    return metadata;
  }

  /**
   * Returns this instance's share of the traffic, relative to the other instances' weights. At
   * least 1.
   */
  public int weight() {
    return weight;
  }

  /** Returns the zone in which the instance runs, such as a data center. */
  public Optional<String> zone() {
    return Optional.ofNullable(metadata.get(ZONE));
  }

  /**
   * Returns the instance's {@linkplain Registry#region region}, which is its {@code region}
   * metadata. If it is empty, the instance counts as local to every caller.
   */
  public String region() {
    return metadata.getOrDefault(Regions.METADATA_KEY, "");
  }

  /** Returns the status, which determines whether the instance takes traffic. */
  public Status status() {
    return status;
  }

  /** Returns the URL that the members {@linkplain Builder#healthCheck probe}, if any. */
  public Optional<String> healthCheck() {
    return Optional.ofNullable(healthCheck);
  }

  long checkIntervalMs() {
    return checkIntervalMs;
  }

  static boolean isValidHealthCheck(String url, long intervalMs) {
    return HEALTH_CHECK_URL.matcher(url).matches()
        && intervalMs >= 1_000
        && intervalMs <= Duration.ofDays(1).toMillis();
  }

  /** Returns the main endpoint as {@code host:port}. */
  String address() {
    Authority main = Authority.of(URI.create(urls.get(0)));
    return main.host() + ":" + main.port();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ServiceInstance that
        && name.equals(that.name)
        && id.equals(that.id)
        && version.equals(that.version)
        && urls.equals(that.urls)
        && metadata.equals(that.metadata)
        && status == that.status
        && Objects.equals(healthCheck, that.healthCheck)
        && checkIntervalMs == that.checkIntervalMs;
  }

  @Override
  public int hashCode() {
    return Objects.hash(name, id, version, urls, metadata, status, healthCheck);
  }

  @Override
  public String toString() {
    return name + "/" + id + " " + status + " " + urls + " " + metadata;
  }

  /** Checks that {@code text} is valid as one segment of a key, and returns it. */
  static String checkSegment(String what, String text) {
    if (!isSegment(text)) {
      throw new IllegalArgumentException(
          what + " must not be empty or contain '/' or control characters");
    }
    return text;
  }

  static boolean isSegment(String text) {
    return !text.isEmpty() && text.chars().noneMatch(c -> c == '/' || Character.isISOControl(c));
  }

  /**
   * Builds a {@link ServiceInstance}. Not thread-safe. Each method throws {@link
   * IllegalArgumentException} for a malformed argument.
   */
  public static final class Builder {
    private final String name;
    private final List<String> urls = new ArrayList<>();
    private final Map<String, String> metadata = new TreeMap<>();
    private @Nullable String id;
    private String version = "";
    private Status status = Status.UP;
    private @Nullable String healthCheck;
    private long checkIntervalMs;

    private Builder(String name) {
      this.name = checkSegment("a service name", name);
      // Always store a weight, because frameworks assume different defaults.
      metadata.put(WEIGHT, DEFAULT_WEIGHT);
    }

    /** Sets the instance ID, which must not be empty or contain {@code /} or control characters. */
    public Builder id(String id) {
      this.id = checkSegment("an instance ID", id);
      return this;
    }

    /** Sets the service's software version. */
    public Builder version(String version) {
      this.version = Objects.requireNonNull(version, "version");
      return this;
    }

    /** Adds another endpoint, which must be a URL with a scheme, host and port. */
    public Builder endpoint(String url) {
      URI parsed;
      try {
        parsed = new URI(url);
      } catch (URISyntaxException e) {
        // Not chained: the cause's message contains the whole URL.
        throw new IllegalArgumentException(e.getReason() + ": " + Secrets.safePrefix(url));
      }
      if (parsed.getScheme() == null || !Authority.of(parsed).isComplete()) {
        throw new IllegalArgumentException(
            "an endpoint needs a scheme, a host name or address, and a port from 1 to 65535,"
                + " as in http://10.0.0.7:8080: \""
                + Secrets.safePrefix(url)
                + "\"");
      }
      urls.add(url);
      return this;
    }

    /**
     * Sets one metadata entry. Setting the key {@code weight} or {@code zone} is equivalent to
     * calling {@link #weight} or {@link #zone}. The key {@code tags} is reserved for a
     * comma-separated list, and {@code region} replaces the client's {@linkplain Registry#region
     * region}.
     */
    public Builder metadata(String key, String value) {
      Objects.requireNonNull(value, "value");
      if (key.equals(WEIGHT) && OverrideValue.parseWeight(value) == 0) {
        throw new IllegalArgumentException("a weight must be an integer of at least 1");
      }
      metadata.put(key, value);
      return this;
    }

    /** Sets the given metadata entries and keeps all others. */
    public Builder metadata(Map<String, String> entries) {
      entries.forEach(this::metadata);
      return this;
    }

    /**
     * Sets the relative share of the traffic, which must be at least 1. To receive no traffic,
     * change the status instead.
     */
    public Builder weight(int weight) {
      return metadata(WEIGHT, Integer.toString(weight));
    }

    /** Sets the zone. */
    public Builder zone(String zone) {
      return metadata(ZONE, zone);
    }

    /** Sets the status. */
    public Builder status(Status status) {
      this.status = Objects.requireNonNull(status, "status");
      return this;
    }

    /**
     * Asks the members to probe the instance. While the probe fails, the instance is {@link
     * Status#DOWN} even though its process still renews the lease. This takes effect only if the
     * members' {@code --health-check-networks} includes the address, and has no effect on etcd.
     *
     * @param url an {@code http} or {@code https} URL that responds with a success status; {@code
     *     tcp://host:port}; or {@code grpc://host:port/service} for the gRPC health service ({@code
     *     grpcs} for TLS)
     * @param interval the time between probes, from one second to one day
     */
    public Builder healthCheck(String url, Duration interval) {
      long ms = TimeUnit.MILLISECONDS.convert(interval);
      if (!isValidHealthCheck(url, ms)) {
        throw new IllegalArgumentException(
            "a health check needs an http, https, tcp, grpc or grpcs URL, and an interval between"
                + " one second and one day");
      }
      healthCheck = url;
      checkIntervalMs = ms;
      return this;
    }

    /** Builds the instance. The builder can be reused. */
    public ServiceInstance build() {
      return new ServiceInstance(this);
    }
  }
}
