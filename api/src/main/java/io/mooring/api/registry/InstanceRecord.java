package io.mooring.api.registry;

import static io.mooring.api.registry.JsonFields.field;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The stored value of an instance, and its only codec. The client and the members write identical
 * bytes, so neither ever has to correct the other.
 *
 * <pre>
 *   id, name, version, metadata, endpoints   as in Kratos; the weight is in the metadata
 *   Addr         for etcd's Go resolver
 *   since        when the Java client first registered the instance
 *   via, details the API through which a member registered it, and that API's own data
 *   checks       the health checks and their results
 *   status       omitted if the instance is up
 *   byChecks     set if its own status is up and only its checks keep it out of service
 *   overridden   the original status and weight that its override has replaced
 * </pre>
 *
 * <p>Three parties determine the status, in increasing order of precedence: the instance's owner,
 * its health checks and its override. A record is either in the <i>own</i> form, as the owner
 * registered it, or in the <i>stored</i> form, with checks and override applied. {@link
 * #toStoredForm} and {@link #toOwnForm} convert between the two. The {@code byChecks} and {@code
 * overridden} fields let a member convert a record even while the owner is unresponsive.
 *
 * <p>Any client may have written a value, so a field of an unexpected type is treated as absent,
 * and unknown fields keep their content and position. Not thread-safe.
 */
public final class InstanceRecord {

  private static final String VERSION = "version";
  private static final String METADATA = "metadata";
  private static final String ENDPOINTS = "endpoints";
  private static final String ADDRESS = "Addr";
  private static final String SINCE = "since";
  private static final String VIA = "via";
  private static final String DETAILS = "details";
  private static final String CHECKS = "checks";
  private static final String STATUS = "status";
  private static final String BY_CHECKS = "byChecks";
  private static final String OVERRIDDEN = "overridden";
  private static final String WEIGHT = "weight";

  /** The values of the {@code status} field. The client API and the catalog use the same ones. */
  public enum Status {
    UP,
    STARTING,
    DOWN,
    DRAINED
  }

  /**
   * One health check and its result.
   *
   * @param fields shared with the record; includes options that only members read
   */
  public record Check(JsonObject fields) {

    private static final String URL = "url";
    private static final String INTERVAL = "intervalMs";
    private static final String REASON = "reason";

    /** Returns a probe that counts as passing until a member reports otherwise. */
    public static Check passingProbe(String id, String url, long intervalMs) {
      JsonObject fields = new JsonObject().put("id", id).put(URL, url).put(INTERVAL, intervalMs);
      return new Check(fields).setResult("passing", "");
    }

    /** Returns the URL to probe, or an empty string if this check is not a probe. */
    public String url() {
      return JsonFields.text(fields, URL);
    }

    /** Returns the interval between probes, or 0 if none is set. */
    public long intervalMs() {
      return fields.getValue(INTERVAL) instanceof Number ms ? ms.longValue() : 0;
    }

    /** Returns {@code pending}, {@code passing}, {@code warning} or {@code critical}. */
    public String status() {
      return JsonFields.text(fields, STATUS);
    }

    public String reason() {
      return JsonFields.text(fields, REASON);
    }

    public Check setResult(String status, String reason) {
      fields.put(STATUS, status).put(REASON, reason);
      return this;
    }
  }

  private final JsonObject json;
  private boolean serving;

  private InstanceRecord(JsonObject json, boolean serving) {
    this.json = json;
    this.serving = serving;
  }

  /**
   * Creates the record of an {@code UP} instance, in the <i>own</i> form.
   *
   * @param address the {@code host:port} of the first endpoint
   */
  public static InstanceRecord of(
      String name, String id, Map<String, String> metadata, List<String> urls, String address) {
    JsonObject json =
        new JsonObject()
            .put("id", id)
            .put("name", name)
            .put(VERSION, "")
            .put(METADATA, new JsonObject(new LinkedHashMap<>(metadata)))
            .put(ENDPOINTS, new JsonArray(new ArrayList<>(urls)))
            .put(ADDRESS, address);
    return new InstanceRecord(json, true);
  }

  /**
   * Parses the stored form.
   *
   * @param serving whether the key is under {@link NamespaceKeys#serving} rather than the standby
   *     prefix
   * @throws IllegalArgumentException if the value is not a JSON object
   */
  public static InstanceRecord parse(String value, boolean serving) {
    return of(JsonFields.parseObject(value), serving);
  }

  /**
   * Like {@link #parse}, but for a value that has already been parsed. The record takes ownership
   * of it.
   */
  public static InstanceRecord of(JsonObject value, boolean serving) {
    return new InstanceRecord(value, serving);
  }

  /** Returns the JSON to store in the instance's key. */
  public String encode() {
    return json.encode();
  }

  /**
   * Returns whether two records belong under the same prefix and have the same fields, in any
   * order.
   */
  public boolean hasSameContent(InstanceRecord other) {
    return serving == other.serving && json.equals(other.json);
  }

  // Fields that the owner registers.

  /** Returns whether the record has a non-empty Kratos {@code endpoints} field. */
  public boolean hasEndpoints() {
    return field(json, ENDPOINTS) instanceof JsonArray urls && !urls.isEmpty();
  }

  /** Returns whether the record has the {@code Addr} field used by etcd's endpoint manager. */
  public boolean hasAddress() {
    return field(json, ADDRESS) instanceof String;
  }

  /**
   * Returns whether the record is in the Java client's layout, the only one with both {@code
   * endpoints} and {@code Addr}. Members store overrides only in such records. For any other
   * layout, the reader applies them with {@link #withOverride}.
   */
  public boolean hasClientLayout() {
    return hasEndpoints() && hasAddress();
  }

  /** Returns the {@code Addr} field, or an empty string if there is none. */
  public String address() {
    return JsonFields.text(json, ADDRESS);
  }

  /**
   * Returns the endpoints as a new list, without validating them. The list is empty if the record
   * has neither {@code endpoints} nor {@code Addr}.
   */
  public List<String> urls() {
    List<String> urls = new ArrayList<>();
    if (field(json, ENDPOINTS) instanceof JsonArray endpoints) {
      endpoints.forEach(url -> urls.add(String.valueOf(url)));
    }
    // A record with only an address comes from etcd's endpoint manager, which is used for gRPC.
    if (urls.isEmpty() && field(json, ADDRESS) instanceof String address) {
      urls.add(address.contains("://") ? address : "grpc://" + address);
    }
    return urls;
  }

  /** Replaces all endpoints with one URL. {@code address} is that URL's {@code host:port}. */
  public InstanceRecord setEndpoint(String url, String address) {
    json.put(ENDPOINTS, JsonArray.of(url)).put(ADDRESS, address);
    return this;
  }

  /** Returns the application's version, which may be empty. */
  public String version() {
    return JsonFields.text(json, VERSION);
  }

  public InstanceRecord setVersion(String version) {
    json.put(VERSION, version);
    return this;
  }

  /**
   * Returns a sorted copy of the metadata. etcd's endpoint manager allows any JSON value, which is
   * converted to a string.
   */
  public Map<String, String> metadata() {
    return JsonFields.strings(json, METADATA);
  }

  /** Returns the mutable metadata object, adding the field if it is absent. */
  public JsonObject editMetadata() {
    return editObject(METADATA);
  }

  /** Returns when the Java client first registered the instance, or 0 if the field is absent. */
  public long since() {
    return json.getValue(SINCE) instanceof Number since ? since.longValue() : 0;
  }

  public InstanceRecord setSince(long since) {
    json.put(SINCE, since);
    return this;
  }

  /**
   * Returns the API through which a member registered the instance, or an empty string if no member
   * did.
   */
  public String via() {
    return json.getValue(VIA) instanceof String via ? via : "";
  }

  public InstanceRecord setVia(String api) {
    json.put(VIA, api);
    return this;
  }

  public ConsulWeight consulWeight() {
    if (!via().equals("consul")) {
      return ConsulWeight.NOT_APPLICABLE;
    }
    if (json.getValue(DETAILS) instanceof JsonObject details
        && details.getValue("weights") instanceof JsonObject weights
        && weights.containsKey("Passing")) {
      return ConsulWeight.STATED;
    }
    return OverrideValue.parseWeight(metadata().getOrDefault(WEIGHT, "")) == 0
        ? ConsulWeight.OMITTED
        : ConsulWeight.NOT_APPLICABLE;
  }

  /** Returns the registering API's own data as UTF-8 JSON, or an empty array if there is none. */
  public byte[] encodeDetails() {
    return json.getValue(DETAILS) instanceof JsonObject details
        ? details.toBuffer().getBytes()
        : new byte[0];
  }

  /**
   * Returns the mutable object with the registering API's own data, adding the field if it is
   * absent.
   */
  public JsonObject editDetails() {
    return editObject(DETAILS);
  }

  private JsonObject editObject(String name) {
    if (!(json.getValue(name) instanceof JsonObject)) {
      json.put(name, new JsonObject());
    }
    return json.getJsonObject(name);
  }

  /**
   * Returns whether the key is under {@link NamespaceKeys#serving} rather than the standby prefix.
   */
  public boolean isServing() {
    return serving;
  }

  /** Returns the status. The key's prefix determines whether it is up, regardless of the value. */
  public Status status() {
    if (serving) {
      return Status.UP;
    }
    return switch (JsonFields.text(json, STATUS)) {
      case "STARTING" -> Status.STARTING;
      case "DRAINED" -> Status.DRAINED;
      default -> Status.DOWN;
    };
  }

  /** Sets the status. The record must be in the <i>own</i> form. */
  public InstanceRecord setStatus(Status status) {
    serving = status == Status.UP;
    json.remove(STATUS);
    if (!serving) {
      json.put(STATUS, status.name());
    }
    return this;
  }

  // Health checks.

  /** Returns the health checks. Modifying one of them modifies this record. */
  @SuppressWarnings("MixedMutabilityReturnType") // hot path: avoids a copy or a wrapper
  public List<Check> checks() {
    if (!(json.getValue(CHECKS) instanceof JsonArray all)) {
      return List.of();
    }
    List<Check> checks = new ArrayList<>();
    for (Object element : all) {
      if (element instanceof JsonObject fields) {
        checks.add(new Check(fields));
      }
    }
    return checks;
  }

  public InstanceRecord setChecks(List<Check> checks) {
    if (checks.isEmpty()) {
      json.remove(CHECKS);
    } else {
      json.put(CHECKS, new JsonArray(checks.stream().map(Check::fields).toList()));
    }
    return this;
  }

  /** Copies to each probe the result of the check in {@code earlier} that has the same URL. */
  public InstanceRecord copyCheckResults(List<Check> earlier) {
    for (Check check : checks()) {
      for (Check result : earlier) {
        if (check.url().equals(result.url())) {
          check.setResult(result.status(), result.reason());
        }
      }
    }
    return this;
  }

  // Conversion between the own form and the stored form.

  /**
   * Converts this record from the <i>own</i> form to the <i>stored</i> form by applying its checks
   * and then the override. The two records share their details, which make up most of a record and
   * are the same in both forms.
   */
  public InstanceRecord toStoredForm(OverrideValue override) {
    JsonObject shallow = new JsonObject(new LinkedHashMap<>(json.getMap()));
    Object details = shallow.getMap().replace(DETAILS, null);
    InstanceRecord stored = new InstanceRecord(shallow.copy(), serving);
    stored.json.getMap().replace(DETAILS, details);
    stored.applyChecks();
    stored.applyOverride(override);
    return stored;
  }

  /** Returns a copy with the override applied, for readers of another framework's record. */
  public InstanceRecord withOverride(OverrideValue override) {
    InstanceRecord copy = new InstanceRecord(json.copy(), serving);
    // Another framework may capitalize the field's name differently. Copy its entries first, so
    // that a new field with only the weight does not hide them.
    copy.json.put(METADATA, new JsonObject(new LinkedHashMap<>(metadata())));
    copy.applyOverride(override);
    return copy;
  }

  /**
   * Converts this record from the <i>stored</i> form back to the <i>own</i> form, regardless of
   * which override was applied.
   */
  public InstanceRecord toOwnForm() {
    InstanceRecord own = new InstanceRecord(json.copy(), serving);
    own.undoOverride();
    own.undoChecks();
    return own;
  }

  /**
   * Returns false only if no override has changed the stored value. This is cheap, because it does
   * not parse the value.
   */
  public static boolean mayBeOverridden(String value) {
    return value.contains(OVERRIDDEN);
  }

  private void applyChecks() {
    if (serving && hasCheckWithStatus("critical")) {
      setStatusFromChecks(Status.DOWN);
    } else if (serving && hasCheckWithStatus("pending")) {
      setStatusFromChecks(Status.STARTING);
    }
  }

  private boolean hasCheckWithStatus(String status) {
    return checks().stream().anyMatch(check -> check.status().equals(status));
  }

  private void setStatusFromChecks(Status status) {
    json.put(STATUS, status.name()).put(BY_CHECKS, true);
    serving = false;
  }

  private void undoChecks() {
    if (json.getValue(BY_CHECKS) != null) {
      json.remove(BY_CHECKS);
      setStatus(Status.UP);
    }
  }

  private void applyOverride(OverrideValue override) {
    JsonObject overridden = new JsonObject();
    if (override.drain() && !statusText().equals(Status.DRAINED.name())) {
      overridden.put(STATUS, statusText());
      json.put(STATUS, Status.DRAINED.name());
      serving = false;
    }
    if (override.weight() > 0) {
      String ownWeight = Objects.toString(editMetadata().getValue(WEIGHT), "");
      if (OverrideValue.parseWeight(ownWeight) != override.weight()) {
        overridden.put(WEIGHT, ownWeight);
        editMetadata().put(WEIGHT, Integer.toString(override.weight()));
      }
    }
    if (!overridden.isEmpty()) {
      json.put(OVERRIDDEN, overridden);
    }
  }

  /** Like {@link #status}, but preserves status values that only another application recognizes. */
  private String statusText() {
    if (!serving && json.getValue(STATUS) instanceof String text && !isUp(text)) {
      return text;
    }
    return (serving ? Status.UP : Status.DOWN).name();
  }

  private void undoOverride() {
    if (!(json.getValue(OVERRIDDEN) instanceof JsonObject overridden)) {
      return;
    }
    json.remove(OVERRIDDEN);
    if (overridden.getValue(WEIGHT) instanceof String weight) {
      if (weight.isEmpty()) {
        editMetadata().remove(WEIGHT);
      } else {
        editMetadata().put(WEIGHT, weight);
      }
    }
    if (overridden.getValue(STATUS) instanceof String status) {
      if (isUp(status)) {
        setStatus(Status.UP);
      } else {
        json.put(STATUS, status);
      }
    }
  }

  private static boolean isUp(String status) {
    return status.equals(Status.UP.name());
  }
}
