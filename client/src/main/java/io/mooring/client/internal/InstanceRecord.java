package io.mooring.client.internal;

import static io.mooring.client.internal.JsonFields.field;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The stored value of an instance, and its only codec. The client and the members both write it,
 * with the same bytes, so neither has to correct the other.
 *
 * <pre>
 *   id, name, version, metadata, endpoints   as Kratos has them; the weight is in the metadata
 *   Addr         for etcd's resolver in Go
 *   since        when the Java client first registered it
 *   via, details the door through which a member registered it, and what that door keeps with it
 *   checks       the health checks with their results
 *   status       unless it is up
 *   byChecks     it is up by its own status, and only its checks keep it out
 *   overridden   the status and the weight that its control key has replaced
 * </pre>
 *
 * <p>Three parties decide on the status, each over the one before: the instance's owner, its checks
 * and its control key. A record is either in its <i>own</i> form, as the owner wants it, or in its
 * <i>stored</i> form. {@link #stored} and {@link #own} convert between them, and the last two
 * fields make that possible for a member while the owner hangs.
 *
 * <p>Any program may have written a value. So a field of another type counts as absent, and an
 * unknown field keeps its content and its place. Not thread-safe.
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

  /** The words of the field {@code status}. The client's API and the catalogue have the same. */
  public enum Status {
    UP,
    STARTING,
    DOWN,
    DRAINED
  }

  /**
   * One health check with its result.
   *
   * @param fields shared with the record; they include the options that only members read
   */
  public record Check(JsonObject fields) {

    private static final String URL = "url";
    private static final String INTERVAL = "intervalMs";
    private static final String REASON = "reason";

    /** Returns a probe that passes until a member finds otherwise. */
    public static Check passingProbe(String id, String url, long intervalMs) {
      JsonObject fields = new JsonObject().put("id", id).put(URL, url).put(INTERVAL, intervalMs);
      return new Check(fields).setResult("passing", "");
    }

    /** Returns what it probes; empty if it is no probe. */
    public String url() {
      return JsonFields.text(fields, URL);
    }

    /** Returns the time between two probes; 0 if it names none. */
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
   * Begins the own form of an instance that is up.
   *
   * @param address {@code host:port} of the first endpoint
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
   * Reads the stored form.
   *
   * @param serving whether its key is in {@link NamespaceKeys#serving}, and not on standby
   * @throws IllegalArgumentException if the value is no JSON object
   */
  public static InstanceRecord parse(String value, boolean serving) {
    return of(JsonFields.object(value), serving);
  }

  /** Like {@link #parse}, for a value that is parsed already. The record takes it over. */
  public static InstanceRecord of(JsonObject value, boolean serving) {
    return new InstanceRecord(value, serving);
  }

  /** Returns the value of its key. */
  public String encode() {
    return json.encode();
  }

  /** Returns whether two records have the same directory and fields, in any order. */
  public boolean hasSameContent(InstanceRecord other) {
    return serving == other.serving && json.equals(other.json);
  }

  // What the owner registers.

  /** Returns whether it has the field of Kratos for its endpoints. */
  public boolean hasEndpoints() {
    return field(json, ENDPOINTS) instanceof JsonArray urls && !urls.isEmpty();
  }

  /** Returns whether it has the field of etcd's endpoint manager. */
  public boolean hasAddress() {
    return field(json, ADDRESS) instanceof String;
  }

  /**
   * Returns whether it is in the Java client's layout, which alone has both of these fields.
   * Members store overrides only in such records. For any other, the reader applies them with
   * {@link #withControl}.
   */
  public boolean hasClientLayout() {
    return hasEndpoints() && hasAddress();
  }

  /** Returns the field of etcd's endpoint manager; empty if it has none. */
  public String address() {
    return JsonFields.text(json, ADDRESS);
  }

  /** Returns a new list of its endpoints, unchecked; empty if it has neither of these fields. */
  public List<String> urls() {
    List<String> urls = new ArrayList<>();
    if (field(json, ENDPOINTS) instanceof JsonArray endpoints) {
      endpoints.forEach(url -> urls.add(String.valueOf(url)));
    }
    // An address alone comes from etcd's endpoint manager, which serves gRPC.
    if (urls.isEmpty() && field(json, ADDRESS) instanceof String address) {
      urls.add(address.contains("://") ? address : "grpc://" + address);
    }
    return urls;
  }

  /** Replaces all endpoints with a URL, whose {@code host:port} is the address. */
  public InstanceRecord setEndpoint(String url, String address) {
    json.put(ENDPOINTS, JsonArray.of(url)).put(ADDRESS, address);
    return this;
  }

  /** Returns the version of the program; may be empty. */
  public String version() {
    return JsonFields.text(json, VERSION);
  }

  public InstanceRecord setVersion(String version) {
    json.put(VERSION, version);
    return this;
  }

  /** Returns a sorted copy of the metadata. etcd's manager allows any JSON; it becomes text. */
  public Map<String, String> metadata() {
    return JsonFields.strings(json, METADATA);
  }

  /** Returns the metadata for changes, and adds the field if it is absent. */
  public JsonObject editMetadata() {
    return editObject(METADATA);
  }

  /** Returns when the Java client first registered it; 0 if it does not say. */
  public long since() {
    return json.getValue(SINCE) instanceof Number since ? since.longValue() : 0;
  }

  public InstanceRecord setSince(long since) {
    json.put(SINCE, since);
    return this;
  }

  /** Returns the door through which a member has registered it; empty if none has. */
  public String via() {
    return json.getValue(VIA) instanceof String via ? via : "";
  }

  public InstanceRecord setVia(String door) {
    json.put(VIA, door);
    return this;
  }

  /** Returns what its door keeps with it, as JSON in UTF-8; empty if nothing. */
  public byte[] encodeDetails() {
    return json.getValue(DETAILS) instanceof JsonObject details
        ? details.toBuffer().getBytes()
        : new byte[0];
  }

  /** Returns what its door keeps with it for changes, and adds the field if it is absent. */
  public JsonObject editDetails() {
    return editObject(DETAILS);
  }

  private JsonObject editObject(String name) {
    if (!(json.getValue(name) instanceof JsonObject)) {
      json.put(name, new JsonObject());
    }
    return json.getJsonObject(name);
  }

  /** Returns whether its key is in {@link NamespaceKeys#serving}, and not on standby. */
  public boolean isServing() {
    return serving;
  }

  /** Returns its status. The directory decides whether that is up, whatever the value says. */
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

  /** Sets the status of the own form. */
  public InstanceRecord setStatus(Status status) {
    serving = status == Status.UP;
    json.remove(STATUS);
    if (!serving) {
      json.put(STATUS, status.name());
    }
    return this;
  }

  // Health checks.

  /** Returns its checks; a change of one of them changes this record. */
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

  /** Gives each probe the result that one of some earlier checks has for the same URL. */
  public InstanceRecord keepResults(List<Check> earlier) {
    for (Check check : checks()) {
      for (Check result : earlier) {
        if (check.url().equals(result.url())) {
          check.setResult(result.status(), result.reason());
        }
      }
    }
    return this;
  }

  // The two forms.

  /**
   * Returns the stored form of this own form: under its checks, and then under a control key. The
   * two share their details, which are most of a record and the same in both forms.
   */
  public InstanceRecord stored(ControlValue control) {
    JsonObject shallow = new JsonObject(new LinkedHashMap<>(json.getMap()));
    Object details = shallow.getMap().replace(DETAILS, null);
    InstanceRecord stored = new InstanceRecord(shallow.copy(), serving);
    stored.json.getMap().replace(DETAILS, details);
    stored.applyChecks();
    stored.applyControl(control);
    return stored;
  }

  /** Returns a copy under a control key, for a reader of another framework's record. */
  public InstanceRecord withControl(ControlValue control) {
    InstanceRecord copy = new InstanceRecord(json.copy(), serving);
    // Another framework may spell the field differently, and a weight must not hide its entries.
    copy.json.put(METADATA, new JsonObject(new LinkedHashMap<>(metadata())));
    copy.applyControl(control);
    return copy;
  }

  /** Returns the own form of this stored form, whichever control key it was stored under. */
  public InstanceRecord own() {
    InstanceRecord own = new InstanceRecord(json.copy(), serving);
    own.undoControl();
    own.undoChecks();
    return own;
  }

  /** Returns false if no control key has changed a stored value. It does not parse. */
  public static boolean mayBeOverridden(String value) {
    return value.contains(OVERRIDDEN);
  }

  private void applyChecks() {
    if (serving && hasCheckThatIs("critical")) {
      takeOutByChecks(Status.DOWN);
    } else if (serving && hasCheckThatIs("pending")) {
      takeOutByChecks(Status.STARTING);
    }
  }

  private boolean hasCheckThatIs(String status) {
    return checks().stream().anyMatch(check -> check.status().equals(status));
  }

  private void takeOutByChecks(Status status) {
    json.put(STATUS, status.name()).put(BY_CHECKS, true);
    serving = false;
  }

  private void undoChecks() {
    if (json.getValue(BY_CHECKS) != null) {
      json.remove(BY_CHECKS);
      setStatus(Status.UP);
    }
  }

  private void applyControl(ControlValue control) {
    JsonObject overridden = new JsonObject();
    if (control.drain() && !statusText().equals(Status.DRAINED.name())) {
      overridden.put(STATUS, statusText());
      json.put(STATUS, Status.DRAINED.name());
      serving = false;
    }
    if (control.weight() > 0) {
      String ownWeight = Objects.toString(editMetadata().getValue(WEIGHT), "");
      if (ControlValue.parseWeight(ownWeight) != control.weight()) {
        overridden.put(WEIGHT, ownWeight);
        editMetadata().put(WEIGHT, Integer.toString(control.weight()));
      }
    }
    if (!overridden.isEmpty()) {
      json.put(OVERRIDDEN, overridden);
    }
  }

  /** Like {@link #status}, but it keeps a word that only another program knows. */
  private String statusText() {
    if (!serving && json.getValue(STATUS) instanceof String text && !isUp(text)) {
      return text;
    }
    return (serving ? Status.UP : Status.DOWN).name();
  }

  private void undoControl() {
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
