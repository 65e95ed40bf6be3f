package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.Limits;
import io.mooring.client.internal.CheckResults;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceValue;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An instance in the Java client's layout while it is edited: as its owner wants it, before its
 * checks and its control key change its status. Fields that it does not know stay. Not thread-safe.
 */
public final class Draft {

  private static final String STATUS = "status";

  private final InstanceName name;
  private final JsonObject json;
  private final Set<String> renewing = new HashSet<>();
  private final boolean ours;
  private boolean serving;
  private long leaseId;
  private long ownLeaseSeconds;

  private Draft(InstanceName name, JsonObject json, boolean ours, boolean serving, long leaseId) {
    this.name = name;
    this.json = json;
    this.ours = ours;
    this.serving = serving;
    this.leaseId = leaseId;
  }

  /**
   * Begins an instance that is up, and has no lease.
   *
   * @param via see {@link Origin}
   * @param endpoints URLs with a scheme and a host, the main one first
   * @throws IllegalArgumentException with the rule that an argument breaks
   */
  public static Draft of(
      InstanceName name, String via, List<String> endpoints, Map<String, String> metadata) {
    Probe.require(
        ServiceName.isSegment(name.service().name()) && ServiceName.isSegment(name.id()),
        "a name or an id must not be empty, nor contain '/' or control characters");
    Probe.require(!endpoints.isEmpty(), "an instance needs an endpoint");
    List<Endpoint> parsed = endpoints.stream().map(Draft::endpoint).toList();
    JsonObject json =
        new JsonObject()
            .put("id", name.id())
            .put("name", name.service().name())
            .put("version", "")
            .put("metadata", new JsonObject(new TreeMap<>(metadata)))
            .put("endpoints", new JsonArray(List.copyOf(endpoints)))
            .put("Addr", parsed.get(0).address())
            .put(Origin.VIA, via);
    return new Draft(name, json, true, true, 0);
  }

  /**
   * Parses the URL of an endpoint.
   *
   * @throws IllegalArgumentException if it has no scheme or no host
   */
  public static Endpoint endpoint(String url) {
    Endpoint parsed = Endpoint.parse(url);
    if (parsed == null || parsed.scheme().isEmpty()) {
      throw new IllegalArgumentException(
          "an endpoint must be a URL with a scheme and a host, as in http://10.0.0.7:8080");
    }
    return parsed;
  }

  /** Reads a stored key, which may hold anything. */
  public static Draft read(InstanceName name, InstanceValue stored, long leaseId) {
    if (!isOurs(name, stored)) {
      return new Draft(name, new JsonObject(), false, stored.serving(), leaseId);
    }
    InstanceValue own = CheckResults.undo(ControlValue.NONE.applyTo(stored));
    return new Draft(name, new JsonObject(own.json()), true, own.serving(), leaseId);
  }

  private static boolean isOurs(InstanceName name, InstanceValue stored) {
    try {
      Instance.Registration decoded =
          Decoders.instance(
              stored.serving() ? Source.SERVING : Source.STANDBY,
              (stored.serving() ? name.servingKey() : name.standbyKey()).getBytes(UTF_8),
              stored.json());
      return decoded != null && decoded.layout() == Layout.MOORING;
    } catch (MalformedException e) {
      return false;
    }
  }

  public InstanceName name() {
    return name;
  }

  /**
   * Returns whether the key is in our layout. Any other can only be replaced or removed: its
   * framework knows one key for an instance, and would leave a moved one behind.
   */
  public boolean isOurs() {
    return ours;
  }

  /** See {@link Origin#via}; empty for a key that no member has written. */
  public String via() {
    return Fields.text(json, Origin.VIA);
  }

  /** Returns what the API of {@link #via} keeps with the instance. Changes to it are stored. */
  public JsonObject details() {
    if (!(json.getValue(Origin.DETAILS) instanceof JsonObject)) {
      json.put(Origin.DETAILS, new JsonObject());
    }
    return json.getJsonObject(Origin.DETAILS);
  }

  /** Returns the metadata. Changes to them are stored; the values are strings. */
  public JsonObject metadata() {
    if (!(json.getValue("metadata") instanceof JsonObject)) {
      json.put("metadata", new JsonObject());
    }
    return json.getJsonObject("metadata");
  }

  public Draft version(String version) {
    json.put("version", version);
    return this;
  }

  /** Sets the status that it has while its checks pass and it is not drained. */
  public Draft status(Status status) {
    serving = status == Status.UP;
    json.remove(STATUS);
    if (!serving) {
      json.put(STATUS, status.name());
    }
    return this;
  }

  public long leaseId() {
    return leaseId;
  }

  /** Attaches it to a lease that someone else renews; 0 for none. */
  public Draft lease(long id) {
    leaseId = id;
    return this;
  }

  /** Asks for a lease of its own. The write renews the one that it has, if that has this TTL. */
  public Draft ownLease(long ttlSeconds) {
    ownLeaseSeconds = ttlSeconds;
    return this;
  }

  /** Returns the TTL of {@link #ownLease}, or 0. */
  public long ownLeaseSeconds() {
    return ownLeaseSeconds;
  }

  public List<HealthCheck> checks() {
    return HealthCheck.allOf(json);
  }

  /** Returns the check with an id, or null. */
  public @Nullable HealthCheck check(String id) {
    return checks().stream().filter(check -> check.id().equals(id)).findAny().orElse(null);
  }

  /**
   * Adds a check, or replaces that with its id.
   *
   * @throws IllegalArgumentException if there are too many
   */
  public Draft put(HealthCheck check) {
    Map<String, HealthCheck> all = new LinkedHashMap<>();
    checks().forEach(other -> all.put(other.id(), other));
    all.put(check.id(), check);
    Probe.require(
        all.size() <= Limits.INSTANCE_CHECKS,
        "an instance has at most " + Limits.INSTANCE_CHECKS + " checks");
    return setChecks(all.values());
  }

  /** Like {@link #put}; for a TTL check the write also starts the time again. */
  public Draft renew(HealthCheck check) {
    if (check.ttlSeconds() > 0) {
      renewing.add(check.id());
    }
    return put(check);
  }

  /** Returns the TTL checks of {@link #renew}. */
  public List<HealthCheck> renewing() {
    return checks().stream().filter(check -> renewing.contains(check.id())).toList();
  }

  public Draft removeCheck(String id) {
    return setChecks(checks().stream().filter(check -> !check.id().equals(id)).toList());
  }

  private Draft setChecks(Collection<HealthCheck> checks) {
    if (checks.isEmpty()) {
      json.remove(CheckResults.CHECKS);
    } else {
      json.put(
          CheckResults.CHECKS, new JsonArray(checks.stream().map(HealthCheck::toJson).toList()));
    }
    return this;
  }

  /** Returns what is to be stored. */
  public InstanceValue toValue(ControlValue control) {
    return control.applyTo(CheckResults.apply(new InstanceValue(serving, json.encode())));
  }

  /**
   * Returns whether the catalogue would take the instance, even when all its checks have failed.
   */
  public boolean fitsCatalogue() {
    int reasons = Limits.INSTANCE_CHECKS * HealthCheck.MAX_REASON_CHARS;
    return json.toBuffer().length()
            + name.standbyKey().getBytes(UTF_8).length
            + checks().stream().mapToInt(HealthCheck::sizeBytes).sum()
        <= Limits.CATALOGUE_ENTRY_BYTES - reasons;
  }
}
