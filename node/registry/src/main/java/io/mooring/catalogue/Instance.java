package io.mooring.catalogue;

import io.mooring.api.registry.ConsulWeight;
import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.Regions;
import io.mooring.base.Check;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a service: the decoded value of one key, combined with its override. Immutable,
 * and callers must not modify the arrays that it returns.
 *
 * <p>The data that a DNS response needs is stored in fields. Strings are packed, and are unpacked
 * on every access.
 */
public final class Instance {

  /**
   * The weight of an instance that specifies none, unless its framework has a different default.
   */
  public static final int DEFAULT_WEIGHT = 100;

  /**
   * The heap size of this object, its IP address, two array headers and its entries in two trees.
   */
  static final int FIXED_BYTES = 184;

  private static final byte[] REGION_KEY = Regions.METADATA_KEY.getBytes(StandardCharsets.UTF_8);

  private final byte[] key;
  private final Source source;
  private final Layout layout;
  private final long leaseId;
  private final long modRevision;
  private final byte[] details;
  private final byte @Nullable [] ip;
  private final char port;
  private final char priority;
  private final int weight;
  private final Status status;
  private final @Nullable InstanceOverride override;
  private final List<HealthCheck> checks;
  private final InstanceOrigin origin;

  /**
   * The result of decoding a key.
   *
   * @param layout may differ from the source's layout if several frameworks share a prefix
   * @param urls at least one; the first is the main endpoint, and {@link Endpoint#parse} must
   *     accept it
   */
  record Decoded(
      Layout layout,
      List<String> urls,
      String version,
      Map<String, String> metadata,
      int weight,
      int priority,
      Status status,
      List<HealthCheck> checks,
      InstanceOrigin origin) {

    Decoded(
        Layout layout,
        List<String> urls,
        String version,
        Map<String, String> metadata,
        int weight,
        int priority,
        Status status) {
      this(
          layout,
          urls,
          version,
          metadata,
          weight,
          priority,
          status,
          List.of(),
          InstanceOrigin.NONE);
    }

    /** Adds the checks and origin, which only values in the Java client's layout contain. */
    Decoded withChecksAndOrigin(InstanceRecord record) {
      return new Decoded(
          layout,
          urls,
          version,
          metadata,
          weight,
          priority,
          status,
          HealthCheck.parseAll(record),
          InstanceOrigin.of(record));
    }
  }

  Instance(byte[] key, Source source, long leaseId, long modRevision, Decoded decoded) {
    Endpoint main = Check.present(Endpoint.parse(decoded.urls().get(0)), "invalid main endpoint");
    this.key = key;
    this.source = source;
    this.layout = decoded.layout();
    this.leaseId = leaseId;
    this.modRevision = modRevision;
    this.details = PackedDetails.pack(decoded.version(), decoded.urls(), decoded.metadata());
    this.ip = main.ip();
    this.port = (char) main.port();
    this.priority = (char) decoded.priority();
    this.weight = decoded.weight();
    this.status = decoded.status();
    this.override = null;
    this.checks = decoded.checks();
    this.origin = decoded.origin();
  }

  private Instance(
      Instance registered,
      int weight,
      @Nullable InstanceOverride override,
      List<HealthCheck> checks,
      InstanceOrigin origin) {
    this.key = registered.key;
    this.source = registered.source;
    this.layout = registered.layout;
    this.leaseId = registered.leaseId;
    this.modRevision = registered.modRevision;
    this.details = registered.details;
    this.ip = registered.ip;
    this.port = registered.port;
    this.priority = registered.priority;
    this.weight = weight;
    this.status = registered.status;
    this.override = override;
    this.checks = checks;
    this.origin = origin;
  }

  /** Returns this instance with a different override, or with none. */
  Instance withOverride(@Nullable InstanceOverride other) {
    return other == null && override == null
        ? this
        : new Instance(this, weight, other, checks, origin);
  }

  /** Returns this instance with the default weight that applies; see {@link ConsulWeight}. */
  Instance withConsulDefault(boolean statedByUpInstance) {
    int omitted = ConsulWeight.ofOmitted(statedByUpInstance);
    return origin.consulWeight() != ConsulWeight.OMITTED || weight == omitted
        ? this
        : new Instance(this, omitted, override, checks, origin);
  }

  /**
   * Returns a copy to keep after the instance has left, without its override, its API details and
   * the secrets of its checks.
   */
  Instance summary() {
    List<HealthCheck> harmless = checks.stream().map(HealthCheck::withoutSecrets).toList();
    return new Instance(this, weight, null, harmless, origin.withoutDetails());
  }

  /** Returns the instance's key in the store. */
  public byte[] key() {
    return key;
  }

  /** Returns the followed prefix that contains the key. */
  public Source source() {
    return source;
  }

  /** Returns the framework that wrote the key. */
  public Layout layout() {
    return layout;
  }

  /**
   * Returns the ID within the service: the last segment of the key, or the address for layouts that
   * have no stable ID there.
   */
  public String id() {
    String lastSegment = source.idIsAddress() ? "" : KeyNames.lastSegment(key);
    return lastSegment.isEmpty() ? endpoint().address() : lastSegment;
  }

  /**
   * Returns whether overrides are applied to the instance's key itself, which is true only for the
   * Java client's layout.
   */
  public boolean storesOverridesInKey() {
    return layout == Layout.MOORING;
  }

  /** Returns the ID of the key's lease, or 0. */
  public long leaseId() {
    return leaseId;
  }

  public long modRevision() {
    return modRevision;
  }

  /** Returns the 4 or 16 bytes of the main endpoint's IP address, or null if its host is a name. */
  public byte @Nullable [] ip() {
    return ip;
  }

  /** Returns the port of the main endpoint, or 0. */
  public int port() {
    return port;
  }

  /** Returns the main endpoint. */
  public Endpoint endpoint() {
    return Check.present(Endpoint.parse(urls().get(0)), "invalid main endpoint");
  }

  /** Returns the first HTTP or HTTPS endpoint, or the main endpoint if there is none. */
  public Endpoint webEndpoint() {
    List<Endpoint> all = endpoints();
    return all.stream()
        .filter(it -> it.scheme().equals("http") || it.scheme().equals("https"))
        .findFirst()
        .orElse(all.get(0));
  }

  /** Returns the endpoints that have a host, the main one first. */
  public List<Endpoint> endpoints() {
    return urls().stream().<Endpoint>mapMulti(Instance::parseInto).toList();
  }

  private static void parseInto(String url, Consumer<Endpoint> endpoints) {
    Endpoint parsed = Endpoint.parse(url);
    if (parsed != null) {
      endpoints.accept(parsed);
    }
  }

  /** Returns the endpoints as registered, each a URL or {@code host:port}. */
  public List<String> urls() {
    return PackedDetails.urls(details);
  }

  /** Returns the application's version, which may be empty. */
  public String version() {
    return PackedDetails.version(details);
  }

  /** Returns the metadata, sorted by key. */
  public Map<String, String> metadata() {
    return PackedDetails.metadata(details);
  }

  /** Returns the region in the metadata, or an empty string if there is none. */
  public String region() {
    return PackedDetails.metadataValue(details, REGION_KEY);
  }

  /** Returns whether the version, a URL or a metadata value matches. */
  boolean anyDetailMatches(Predicate<String> test) {
    return PackedDetails.anyValueMatches(details, test);
  }

  /** Returns whether the metadata contains an entry. Both arguments are UTF-8. */
  public boolean hasMetadata(byte[] name, byte[] value) {
    return PackedDetails.hasMetadata(details, name, value);
  }

  /**
   * Returns the effective weight, which is never negative: the override's weight if it has one, and
   * otherwise the registered weight.
   */
  public int weight() {
    return override != null && override.weight() > 0 ? override.weight() : weight;
  }

  /** Returns the SRV record priority. It is 0 for all layouts except SkyDNS. */
  public int priority() {
    return priority;
  }

  /**
   * Returns {@link Status#DRAINED} if an override drains the instance, and otherwise the registered
   * status.
   */
  public Status status() {
    return override != null && override.drain() ? Status.DRAINED : status;
  }

  /** Returns the override, or null if there is none. */
  public @Nullable InstanceOverride override() {
    return override;
  }

  /** Returns the health checks and their latest results. */
  public List<HealthCheck> checks() {
    return checks;
  }

  /** Returns the check with the given ID, or null. */
  public @Nullable HealthCheck check(String id) {
    return checks.stream().filter(check -> check.id().equals(id)).findAny().orElse(null);
  }

  /** Returns the API through which the instance was registered. */
  public InstanceOrigin origin() {
    return origin;
  }

  /** Returns whether the two instances look the same to readers, apart from their revisions. */
  boolean sameAs(Instance other) {
    return Arrays.equals(key, other.key)
        && Arrays.equals(details, other.details)
        && layout == other.layout
        && leaseId == other.leaseId
        && priority == other.priority
        && weight() == other.weight()
        && checks.equals(other.checks)
        && origin.sameAs(other.origin)
        && status() == other.status();
  }

  /** Estimates the heap size in the catalog. */
  public int sizeBytes() {
    int bytes = FIXED_BYTES + key.length + details.length + origin.sizeBytes();
    for (HealthCheck check : checks) {
      bytes += check.sizeBytes();
    }
    return bytes;
  }
}
