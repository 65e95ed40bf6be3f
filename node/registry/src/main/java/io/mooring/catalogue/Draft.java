package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.Limits;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceRecord;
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
 * An instance while a member edits it: its {@link InstanceRecord} in the own form, before its
 * checks and its control key change its status, and the leases that the write has to renew or
 * grant. Not thread-safe.
 */
public final class Draft {

  private final InstanceName name;
  private final InstanceRecord record;
  private final boolean editable;
  private final Set<String> renewing = new HashSet<>();
  private final Set<String> registered = new HashSet<>();
  private long leaseId;
  private long ownLeaseSeconds;

  private Draft(InstanceName name, InstanceRecord record, boolean editable, long leaseId) {
    this.name = name;
    this.record = record;
    this.editable = editable;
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
        "a service name or instance ID must not be empty or contain '/' or control characters");
    Probe.require(!endpoints.isEmpty(), "an instance needs an endpoint");
    List<Endpoint> parsed = endpoints.stream().map(Draft::endpoint).toList();
    InstanceRecord record =
        InstanceRecord.of(
            name.service().name(),
            name.id(),
            new TreeMap<>(metadata),
            endpoints,
            parsed.get(0).address());
    return new Draft(name, record.setVia(via), true, 0);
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

  /**
   * Reads a stored key, which may hold anything.
   *
   * @param value an empty object if the key holds none; the draft does not change it
   * @param serving whether it is the {@linkplain InstanceName#servingKey serving key}
   */
  public static Draft read(InstanceName name, JsonObject value, boolean serving, long leaseId) {
    InstanceRecord stored = InstanceRecord.of(value, serving);
    boolean hasHost = stored.urls().stream().anyMatch(url -> Endpoint.parse(url) != null);
    if (stored.hasClientLayout() && hasHost) {
      return new Draft(name, stored.own(), true, leaseId);
    }
    return new Draft(name, InstanceRecord.of(new JsonObject(), serving), false, leaseId);
  }

  public InstanceName name() {
    return name;
  }

  /**
   * Returns whether the key is in the Java client's layout. Any other can only be replaced or
   * removed: its framework knows one key for an instance, and would leave a moved one behind.
   */
  public boolean isEditable() {
    return editable;
  }

  /** See {@link Origin#via}; empty for a key that no member has written. */
  public String via() {
    return record.via();
  }

  /** Returns what the API of {@link #via} keeps with the instance. Changes to it are stored. */
  public JsonObject details() {
    return record.editDetails();
  }

  /** Returns the metadata. Changes to them are stored; the values are strings. */
  public JsonObject metadata() {
    return record.editMetadata();
  }

  /** Returns the main endpoint of an {@linkplain #isEditable editable} instance. */
  public Endpoint mainEndpoint() {
    return endpoint(record.urls().get(0));
  }

  /** Replaces all endpoints with one. */
  public Draft moveTo(String url) {
    record.setEndpoint(url, endpoint(url).address());
    return this;
  }

  public Draft version(String version) {
    record.setVersion(version);
    return this;
  }

  /** Sets the status that it has while its checks pass and it is not drained. */
  public Draft status(Status status) {
    record.setStatus(status.toStored());
    return this;
  }

  /** Returns whether its own status is drained, whatever a control key says. */
  public boolean isDrainedByOwner() {
    return Status.of(record.status()) == Status.DRAINED;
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
    return HealthCheck.allOf(record);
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
    Probe.require(
        check.fitsBeside(all.keySet()),
        "an instance can have at most " + Limits.INSTANCE_CHECKS + " checks");
    all.put(check.id(), check);
    return setChecks(all.values());
  }

  /** Like {@link #put}; for a TTL check the write also starts the time again. */
  public Draft renew(HealthCheck check) {
    if (check.ttlSeconds() > 0) {
      renewing.add(check.id());
    }
    return put(check);
  }

  /** Like {@link #put}, for a check of a registration: the write starts all its times again. */
  public Draft register(HealthCheck check) {
    registered.add(check.id());
    return renew(check);
  }

  /** Returns the checks of {@link #register}. */
  public List<HealthCheck> registered() {
    return checksIn(registered);
  }

  /** Returns the TTL checks of {@link #renew} and {@link #register}. */
  public List<HealthCheck> renewing() {
    return checksIn(renewing);
  }

  private List<HealthCheck> checksIn(Set<String> ids) {
    return ids.isEmpty()
        ? List.of()
        : checks().stream().filter(check -> ids.contains(check.id())).toList();
  }

  public Draft removeCheck(String id) {
    return setChecks(checks().stream().filter(check -> !check.id().equals(id)).toList());
  }

  private Draft setChecks(Collection<HealthCheck> checks) {
    record.setChecks(checks.stream().map(HealthCheck::toStored).toList());
    return this;
  }

  /** Returns what is to be stored under a control key. */
  public InstanceRecord stored(ControlValue control) {
    return record.stored(control);
  }

  /**
   * Returns whether the catalogue would take the instance, even when all its checks have failed.
   */
  public boolean fitsCatalogue() {
    return fitsCatalogue(sizeBytes());
  }

  /** Like {@link #fitsCatalogue()}, for a caller that has the {@link #sizeBytes} already. */
  public static boolean fitsCatalogue(int sizeBytes) {
    int reasonBytes = Limits.INSTANCE_CHECKS * HealthCheck.MAX_REASON_CHARS;
    return sizeBytes <= Limits.CATALOGUE_ENTRY_BYTES - reasonBytes;
  }

  /** Returns the size of its key, value and checks: about the heap that the catalogue needs. */
  public int sizeBytes() {
    return record.encode().getBytes(UTF_8).length
        + name.standbyKey().getBytes(UTF_8).length
        + checks().stream().mapToInt(HealthCheck::sizeBytes).sum();
  }
}
