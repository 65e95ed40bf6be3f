package io.mooring.client;

import io.mooring.api.error.Secrets;
import io.mooring.client.internal.ControlValue;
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
 * One running copy of a service, as the {@link Registry} stores it. Immutable.
 *
 * <pre>{@code
 * ServiceInstance.builder("pay", "http://10.0.0.7:8080").zone("eu-1").build()
 * }</pre>
 */
public final class ServiceInstance {
  /** Whether an instance takes traffic. Only those that are {@link #UP} are discovered. */
  public enum Status {
    /** Takes traffic. */
    UP,
    /** Runs, but is not ready yet. */
    STARTING,
    /** Runs, but is not healthy. */
    DOWN,
    /** Was taken out of service on purpose. */
    DRAINED
  }

  static final String WEIGHT = "weight";
  private static final String ZONE = "zone";
  private static final String DEFAULT_WEIGHT = "100";
  private static final Pattern PROBE =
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

  /** Parsed when first asked for: a URI takes several times the heap of its text. */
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
   * Begins an instance that is {@link Status#UP} and has weight 100.
   *
   * @param name the name of the service: not empty, without {@code /} or control characters
   * @param endpoint the main endpoint, a URL with scheme, host and port, such as {@code
   *     grpc://10.0.0.7:9000}
   * @throws IllegalArgumentException if either is malformed
   */
  public static Builder builder(String name, String endpoint) {
    return new Builder(name).endpoint(endpoint);
  }

  /** Begins a changed copy of this instance. */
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

  /** The name of the service. */
  public String name() {
    return name;
  }

  /** What tells this instance from the others of its service; by default {@code host:port}. */
  public String id() {
    return id;
  }

  /** The version of the service's software; empty if none was given. */
  public String version() {
    return version;
  }

  /** One URL for each port, the main one first. Never empty. See {@link #hostOf}. */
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

  /** The first endpoint with this scheme, such as {@code grpc}, whatever its case. */
  public Optional<URI> endpoint(String scheme) {
    return endpoints().stream().filter(url -> url.getScheme().equalsIgnoreCase(scheme)).findFirst();
  }

  /** The host of the main endpoint; an IPv6 address comes without brackets. */
  public String host() {
    return hostOf(endpoints().get(0));
  }

  /** The port of the main endpoint. */
  public int port() {
    return portOf(endpoints().get(0));
  }

  /**
   * The host of one of the {@link #endpoints}; an IPv6 address comes without brackets. Unlike
   * {@link URI#getHost}, this also finds a name with an underscore, such as {@code shop_app_1}.
   */
  public static String hostOf(URI endpoint) {
    String host = Authority.of(endpoint).host();
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /** The port of one of the {@link #endpoints}, also if its host has an underscore. */
  public static int portOf(URI endpoint) {
    return Authority.of(endpoint).port();
  }

  /** All metadata, sorted by key. It includes {@code weight}, and {@code zone} if there is one. */
  public Map<String, String> metadata() {
    return metadata;
  }

  /** This instance's share of the traffic, relative to the other weights. At least 1. */
  public int weight() {
    return weight;
  }

  /** The zone, such as a data centre, in which the instance runs. */
  public Optional<String> zone() {
    return Optional.ofNullable(metadata.get(ZONE));
  }

  /** Whether the instance takes traffic. */
  public Status status() {
    return status;
  }

  /** The URL that the members {@linkplain Builder#healthCheck probe}. */
  public Optional<String> healthCheck() {
    return Optional.ofNullable(healthCheck);
  }

  long checkIntervalMs() {
    return checkIntervalMs;
  }

  static boolean isHealthCheck(String url, long intervalMs) {
    return PROBE.matcher(url).matches()
        && intervalMs >= 1_000
        && intervalMs <= Duration.ofDays(1).toMillis();
  }

  /** The main endpoint as {@code host:port}. */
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

  /** Returns {@code text} if it can be one segment of a key. */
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
   * Collects the fields of an instance. Not thread-safe. Each method throws {@link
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
      // Always stored, because frameworks differ in the weight that they assume for none.
      metadata.put(WEIGHT, DEFAULT_WEIGHT);
    }

    /** Sets the id: not empty, without {@code /} or control characters. */
    public Builder id(String id) {
      this.id = checkSegment("an instance ID", id);
      return this;
    }

    /** Sets the version of the service's software. */
    public Builder version(String version) {
      this.version = Objects.requireNonNull(version, "version");
      return this;
    }

    /** Adds a further endpoint: a URL with scheme, host and port. */
    public Builder endpoint(String url) {
      URI parsed;
      try {
        parsed = new URI(url);
      } catch (URISyntaxException e) {
        // The message of the cause has the whole URL.
        throw new IllegalArgumentException(e.getReason() + ": " + Secrets.plainPart(url));
      }
      if (parsed.getScheme() == null || !Authority.of(parsed).isComplete()) {
        throw new IllegalArgumentException(
            "an endpoint needs a scheme, a host name or address, and a port from 1 to 65535,"
                + " as in http://10.0.0.7:8080: \""
                + Secrets.plainPart(url)
                + "\"");
      }
      urls.add(url);
      return this;
    }

    /**
     * Sets one entry of the metadata. The keys {@code weight} and {@code zone} are those of {@link
     * #weight} and {@link #zone}; {@code tags} is reserved for a comma-separated list.
     */
    public Builder metadata(String key, String value) {
      Objects.requireNonNull(value, "value");
      if (key.equals(WEIGHT) && ControlValue.parseWeight(value) == 0) {
        throw new IllegalArgumentException("a weight must be an integer of at least 1");
      }
      metadata.put(key, value);
      return this;
    }

    /** Sets these entries of the metadata, and keeps the others. */
    public Builder metadata(Map<String, String> entries) {
      entries.forEach(this::metadata);
      return this;
    }

    /** Sets the relative share of the traffic, at least 1. For no traffic, set a status. */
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
     * Lets the members probe the instance. While the probe fails, it is {@link Status#DOWN},
     * although its process renews the lease. This has no effect on etcd, or unless the members'
     * {@code --health-check-networks} has the address.
     *
     * @param url an {@code http} or {@code https} URL that answers with a status of success; {@code
     *     tcp://host:port}; or {@code grpc://host:port/service} for gRPC's health service, with TLS
     *     {@code grpcs}
     * @param interval from one second to one day
     */
    public Builder healthCheck(String url, Duration interval) {
      long ms = TimeUnit.MILLISECONDS.convert(interval);
      if (!isHealthCheck(url, ms)) {
        throw new IllegalArgumentException(
            "a health check needs an http, https, tcp, grpc or grpcs URL, and an interval between"
                + " one second and one day");
      }
      healthCheck = url;
      checkIntervalMs = ms;
      return this;
    }

    /** Makes the instance. The builder can be used again. */
    public ServiceInstance build() {
      return new ServiceInstance(this);
    }
  }
}
