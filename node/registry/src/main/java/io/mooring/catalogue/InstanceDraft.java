package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.OverrideValue;
import io.mooring.api.registry.Regions;
import io.mooring.base.Limits;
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
 * A mutable instance that a member is editing. It consists of the {@link InstanceRecord} with the
 * instance's own status, before checks and overrides are applied, and the leases that the write
 * must renew or grant. Not thread-safe.
 */
public final class InstanceDraft {

  private final InstanceName name;
  private final InstanceRecord record;
  private final boolean editable;
  private final Set<String> renewingChecks = new HashSet<>();
  private final Set<String> registeredChecks = new HashSet<>();
  private long leaseId;
  private long ownLeaseTtlSeconds;

  private InstanceDraft(InstanceName name, InstanceRecord record, boolean editable, long leaseId) {
    this.name = name;
    this.record = record;
    this.editable = editable;
    this.leaseId = leaseId;
  }

  /**
   * Creates a draft of a new instance that is up and has no lease.
   *
   * @param via see {@link InstanceOrigin}
   * @param endpoints URLs with a scheme and a host, the main one first
   * @throws IllegalArgumentException if an argument is invalid; the message states the rule
   */
  public static InstanceDraft of(
      InstanceName name, String via, List<String> endpoints, Map<String, String> metadata) {
    Probe.require(
        ServiceName.isValidSegment(name.service().name()) && ServiceName.isValidSegment(name.id()),
        "a service name or instance ID must not be empty or contain '/' or control characters");
    Probe.require(!endpoints.isEmpty(), "an instance needs an endpoint");
    List<Endpoint> parsed = endpoints.stream().map(InstanceDraft::parseEndpoint).toList();
    InstanceRecord record =
        InstanceRecord.of(
            name.service().name(),
            name.id(),
            new TreeMap<>(metadata),
            endpoints,
            parsed.get(0).address());
    return new InstanceDraft(name, record.setVia(via), true, 0);
  }

  /**
   * Parses an endpoint URL.
   *
   * @throws IllegalArgumentException if it has no scheme or no host
   */
  public static Endpoint parseEndpoint(String url) {
    Endpoint parsed = Endpoint.parse(url);
    if (parsed == null || parsed.scheme().isEmpty()) {
      throw new IllegalArgumentException(
          "an endpoint must be a URL with a scheme and a host, as in http://10.0.0.7:8080");
    }
    return parsed;
  }

  /**
   * Creates a draft from a stored key, whose value may be arbitrary.
   *
   * @param value the stored JSON object, or an empty one if the value is not an object; the draft
   *     never modifies it
   * @param serving whether the value came from the {@linkplain InstanceName#servingKey serving key}
   */
  public static InstanceDraft read(
      InstanceName name, JsonObject value, boolean serving, long leaseId) {
    InstanceRecord stored = InstanceRecord.of(value, serving);
    boolean hasHost = stored.urls().stream().anyMatch(url -> Endpoint.parse(url) != null);
    if (stored.hasClientLayout() && hasHost) {
      return new InstanceDraft(name, stored.toOwnForm(), true, leaseId);
    }
    return new InstanceDraft(name, InstanceRecord.of(new JsonObject(), serving), false, leaseId);
  }

  public InstanceName name() {
    return name;
  }

  /**
   * Returns whether the value is in the Java client's layout. Any other instance can only be
   * replaced or removed, because its framework knows only one key per instance and would never
   * clean up a moved key.
   */
  public boolean isEditable() {
    return editable;
  }

  /** See {@link InstanceOrigin#via}. Empty unless a member wrote the key. */
  public String via() {
    return record.via();
  }

  /**
   * Returns the API-specific details that the {@link #via registering API} keeps with the instance.
   * Changes to the returned object are stored.
   */
  public JsonObject details() {
    return record.editDetails();
  }

  /** Returns the metadata, whose values are strings. Changes to the returned object are stored. */
  public JsonObject metadata() {
    return record.editMetadata();
  }

  /**
   * Records the region of an instance that is being registered, unless it states one or this
   * process has none. An instance that registers again on the same host keeps its region, because
   * its client may have failed over to another region's endpoint.
   *
   * @param processRegion the region of this process; empty if it has none
   * @param earlier the registration that this one replaces, or null
   */
  public InstanceDraft recordRegion(String processRegion, @Nullable InstanceDraft earlier) {
    if (!processRegion.isEmpty() && !metadata().containsKey(Regions.METADATA_KEY)) {
      String kept =
          earlier != null && earlier.host().equals(host())
              ? earlier.record.metadata().getOrDefault(Regions.METADATA_KEY, "")
              : "";
      metadata().put(Regions.METADATA_KEY, kept.isEmpty() ? processRegion : kept);
    }
    return this;
  }

  private String host() {
    Endpoint main = Endpoint.parse(record.address());
    return main == null ? "" : main.host();
  }

  /** Returns the main endpoint of an {@linkplain #isEditable editable} instance. */
  public Endpoint mainEndpoint() {
    return parseEndpoint(record.urls().get(0));
  }

  /** Replaces all endpoints with the given one. */
  public InstanceDraft replaceEndpoints(String url) {
    record.setEndpoint(url, parseEndpoint(url).address());
    return this;
  }

  public InstanceDraft setVersion(String version) {
    record.setVersion(version);
    return this;
  }

  /**
   * Sets the instance's own status, which applies while its checks pass and no override drains it.
   */
  public InstanceDraft setStatus(Status status) {
    record.setStatus(status.toStored());
    return this;
  }

  /** Returns whether the instance's own status is drained, regardless of any override. */
  public boolean isDrainedByOwner() {
    return Status.of(record.status()) == Status.DRAINED;
  }

  public long leaseId() {
    return leaseId;
  }

  /** Attaches the instance to a lease that someone else renews; 0 for none. */
  public InstanceDraft setLease(long id) {
    leaseId = id;
    return this;
  }

  /**
   * Requests a dedicated lease for the instance. If it already has one with this TTL, the write
   * renews that instead.
   */
  public InstanceDraft requestOwnLease(long ttlSeconds) {
    ownLeaseTtlSeconds = ttlSeconds;
    return this;
  }

  /** Returns the TTL requested with {@link #requestOwnLease}, or 0. */
  public long ownLeaseTtlSeconds() {
    return ownLeaseTtlSeconds;
  }

  public List<HealthCheck> checks() {
    return HealthCheck.parseAll(record);
  }

  /** Returns the check with the given ID, or null. */
  public @Nullable HealthCheck check(String id) {
    return checks().stream().filter(check -> check.id().equals(id)).findAny().orElse(null);
  }

  /**
   * Adds a check, or replaces the one with the same ID.
   *
   * @throws IllegalArgumentException if the instance would have too many checks
   */
  public InstanceDraft putCheck(HealthCheck check) {
    Map<String, HealthCheck> all = new LinkedHashMap<>();
    checks().forEach(other -> all.put(other.id(), other));
    Probe.require(
        check.isWithinLimit(all.keySet()),
        "an instance can have at most " + Limits.INSTANCE_CHECKS + " checks");
    all.put(check.id(), check);
    return setChecks(all.values());
  }

  /** Like {@link #putCheck}, but for a TTL check, the write also restarts the TTL. */
  public InstanceDraft renewCheck(HealthCheck check) {
    if (check.ttlSeconds() > 0) {
      renewingChecks.add(check.id());
    }
    return putCheck(check);
  }

  /**
   * Like {@link #putCheck}, for a check that is being registered. The write restarts all of the
   * check's timers.
   */
  public InstanceDraft registerCheck(HealthCheck check) {
    registeredChecks.add(check.id());
    return renewCheck(check);
  }

  /** Returns the checks that were passed to {@link #registerCheck}. */
  public List<HealthCheck> registeredChecks() {
    return checksIn(registeredChecks);
  }

  /** Returns the TTL checks that were passed to {@link #renewCheck} or {@link #registerCheck}. */
  public List<HealthCheck> renewingChecks() {
    return checksIn(renewingChecks);
  }

  private List<HealthCheck> checksIn(Set<String> ids) {
    return ids.isEmpty()
        ? List.of()
        : checks().stream().filter(check -> ids.contains(check.id())).toList();
  }

  public InstanceDraft removeCheck(String id) {
    return setChecks(checks().stream().filter(check -> !check.id().equals(id)).toList());
  }

  private InstanceDraft setChecks(Collection<HealthCheck> checks) {
    record.setChecks(checks.stream().map(HealthCheck::toStored).toList());
    return this;
  }

  /** Returns the record to store, with the check results and the given override applied. */
  public InstanceRecord toStored(OverrideValue override) {
    return record.toStoredForm(override);
  }

  /**
   * Returns whether the instance fits the catalog's entry size limit, even if all of its checks
   * fail with the longest possible reason.
   */
  public boolean fitsCatalogue() {
    return fitsCatalogue(sizeBytes());
  }

  /** Like {@link #fitsCatalogue()}, for a caller that has already computed {@link #sizeBytes}. */
  public static boolean fitsCatalogue(int sizeBytes) {
    int reasonBytes = Limits.INSTANCE_CHECKS * HealthCheck.MAX_REASON_CHARS;
    return sizeBytes <= Limits.CATALOGUE_ENTRY_BYTES - reasonBytes;
  }

  /**
   * Returns the size of the key, value and checks, which approximates the heap that the instance
   * needs in the catalog.
   */
  public int sizeBytes() {
    return record.encode().getBytes(UTF_8).length
        + name.standbyKey().getBytes(UTF_8).length
        + checks().stream().mapToInt(HealthCheck::sizeBytes).sum();
  }
}
