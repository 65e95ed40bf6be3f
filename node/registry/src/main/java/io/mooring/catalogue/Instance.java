package io.mooring.catalogue;

import io.mooring.base.Check;
import io.mooring.client.internal.InstanceRecord;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a service: the content of one key, with what its control key says. Immutable, and
 * so are the arrays that it returns.
 *
 * <p>What an answer of DNS needs is a field. The texts are packed, and each call that returns one
 * unpacks it.
 */
public final class Instance {

  /** The weight of an instance that names none, unless its framework has another default. */
  public static final int DEFAULT_WEIGHT = 100;

  /** The heap of this object, its address, two array headers and its places in two trees. */
  static final int FIXED_BYTES = 184;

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
  private final @Nullable Control control;
  private final List<HealthCheck> checks;
  private final Origin origin;

  /**
   * What a decoder finds in a key.
   *
   * @param layout differs from that of the source where frameworks share a prefix
   * @param urls at least one, the main one first; {@link Endpoint#parse} accepts that
   */
  record Registration(
      Layout layout,
      List<String> urls,
      String version,
      Map<String, String> metadata,
      int weight,
      int priority,
      Status status,
      List<HealthCheck> checks,
      Origin origin) {

    Registration(
        Layout layout,
        List<String> urls,
        String version,
        Map<String, String> metadata,
        int weight,
        int priority,
        Status status) {
      this(layout, urls, version, metadata, weight, priority, status, List.of(), Origin.NONE);
    }

    /** Adds what only a value in the Java client's layout has. */
    Registration withOwnFields(InstanceRecord record) {
      return new Registration(
          layout,
          urls,
          version,
          metadata,
          weight,
          priority,
          status,
          HealthCheck.allOf(record),
          Origin.of(record));
    }
  }

  Instance(byte[] key, Source source, long leaseId, long modRevision, Registration found) {
    Endpoint main = Check.present(Endpoint.parse(found.urls().get(0)), "a decoded address");
    this.key = key;
    this.source = source;
    this.layout = found.layout();
    this.leaseId = leaseId;
    this.modRevision = modRevision;
    this.details = Details.pack(found.version(), found.urls(), found.metadata());
    this.ip = main.ip();
    this.port = (char) main.port();
    this.priority = (char) found.priority();
    this.weight = found.weight();
    this.status = found.status();
    this.control = null;
    this.checks = found.checks();
    this.origin = found.origin();
  }

  private Instance(Instance registered, @Nullable Control control) {
    this.key = registered.key;
    this.source = registered.source;
    this.layout = registered.layout;
    this.leaseId = registered.leaseId;
    this.modRevision = registered.modRevision;
    this.details = registered.details;
    this.ip = registered.ip;
    this.port = registered.port;
    this.priority = registered.priority;
    this.weight = registered.weight;
    this.status = registered.status;
    this.control = control;
    this.checks = registered.checks;
    this.origin = registered.origin;
  }

  /** Returns this instance under another control key, or under none. */
  Instance with(@Nullable Control other) {
    return other == null && control == null ? this : new Instance(this, other);
  }

  /** Returns its key in the store. */
  public byte[] key() {
    return key;
  }

  /** Returns the followed prefix under which its key is. */
  public Source source() {
    return source;
  }

  /** Returns the framework that has written it. */
  public Layout layout() {
    return layout;
  }

  /** Returns its id within the service: the last segment of its key, or its address. */
  public String id() {
    String lastSegment = source.idIsAddress() ? "" : KeyNames.lastSegment(key);
    return lastSegment.isEmpty() ? endpoint().address() : lastSegment;
  }

  /** Returns whether its key follows its control key, as those in the Java client's layout do. */
  public boolean ownerObeys() {
    return layout == Layout.MOORING;
  }

  /** Returns the lease of its key, or 0. */
  public long leaseId() {
    return leaseId;
  }

  /** Returns the revision at which its key was last written. */
  public long modRevision() {
    return modRevision;
  }

  /** Returns the 4 or 16 bytes of the main endpoint's address; null if its host is a name. */
  public byte @Nullable [] ip() {
    return ip;
  }

  /** Returns the port of the main endpoint, or 0. */
  public int port() {
    return port;
  }

  /** Returns the main endpoint. */
  public Endpoint endpoint() {
    return Check.present(Endpoint.parse(urls().get(0)), "a decoded address");
  }

  /** Returns the first endpoint with HTTP or HTTPS, or else the main one. */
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

  /** Returns the endpoints as they are registered: URLs, or {@code host:port}. */
  public List<String> urls() {
    return Details.urls(details);
  }

  /** Returns the version of the program; may be empty. */
  public String version() {
    return Details.version(details);
  }

  /** Returns the metadata, sorted by key. */
  public Map<String, String> metadata() {
    return Details.metadata(details);
  }

  /** Returns whether the metadata have an entry; both parts are UTF-8. */
  public boolean hasMetadata(byte[] name, byte[] value) {
    return Details.hasMetadata(details, name, value);
  }

  /** Returns its share of the traffic, at least 0: the operator's, or else the registered one. */
  public int weight() {
    return control != null && control.weight() > 0 ? control.weight() : weight;
  }

  /** Returns its priority as in an SRV record. Only SkyDNS has any but 0. */
  public int priority() {
    return priority;
  }

  /** Returns {@link Status#DRAINED} if its control key says so, or else the registered status. */
  public Status status() {
    return control != null && control.drain() ? Status.DRAINED : status;
  }

  /** Returns what its control key says, or null if it has none. */
  public @Nullable Control control() {
    return control;
  }

  /** Returns its health checks with their results. */
  public List<HealthCheck> checks() {
    return checks;
  }

  /** Returns the check with an id, or null. */
  public @Nullable HealthCheck check(String id) {
    return checks.stream().filter(check -> check.id().equals(id)).findAny().orElse(null);
  }

  /** Returns the API through which it was registered. */
  public Origin origin() {
    return origin;
  }

  /** Returns whether readers see no difference, apart from the revision. */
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

  /** Estimates the heap that it takes in the catalogue. */
  public int sizeBytes() {
    int bytes = FIXED_BYTES + key.length + details.length + origin.sizeBytes();
    for (HealthCheck check : checks) {
      bytes += check.sizeBytes();
    }
    return bytes;
  }
}
