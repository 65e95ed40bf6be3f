package io.mooring.dialect.consul.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.dialect.consul.agent.NodeEntry;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.dialect.consul.kv.OwnKeys;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One of Consul's sessions, as a client defines it and as it is stored.
 *
 * @param lockDelayNs for how long its keys cannot be locked after its end, which gives a holder the
 *     time to notice
 * @param ttl as the client sent it; empty for a session that lasts until it is destroyed
 * @param anchored whether it ends with the {@link OwnKeys#anchorOf anchor} of its namespace. Those
 *     that earlier releases create do not
 * @param index the revision at which it was created; 0 before that
 */
public record Session(
    String id,
    String name,
    String node,
    long lockDelayNs,
    Behavior behavior,
    String ttl,
    List<String> nodeChecks,
    List<String> serviceChecks,
    Owner owner,
    boolean anchored,
    long index) {

  private static final long MIN_TTL_NS = TimeUnit.SECONDS.toNanos(10);
  private static final long MAX_TTL_NS = TimeUnit.DAYS.toNanos(1);
  private static final long DEFAULT_DELAY_NS = TimeUnit.SECONDS.toNanos(15);
  private static final long MAX_DELAY_NS = TimeUnit.SECONDS.toNanos(60);

  /** Consul takes a smaller number in {@code LockDelay} for seconds. */
  private static final long MIN_DELAY_NS = 1_000;

  /** What happens to the keys that a session holds when it ends. */
  enum Behavior {
    RELEASE,
    DELETE;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Who has created a session, and in which namespace.
   *
   * @param user while users are off, the one that the request names; may be empty then
   */
  public record Owner(String user, String namespace) {}

  /** Returns a random id that begins with {@link #idPrefixOf} its namespace. */
  static String newId(String namespace) {
    String prefix = idPrefixOf(namespace);
    return prefix + UUID.randomUUID().toString().substring(prefix.length());
  }

  /** Returns the first group of an id, by which the store can count the sessions of a namespace. */
  static String idPrefixOf(String namespace) {
    String hash = UUID.nameUUIDFromBytes(namespace.getBytes(UTF_8)).toString();
    return hash.substring(0, hash.indexOf('-'));
  }

  /**
   * Reads the body of {@code session/create}.
   *
   * @param callerNode the node unless the body names one
   */
  public static Session define(Fields body, String id, String callerNode, Owner owner) {
    String ttl = ttlOf(body);
    Behavior behavior = behaviorOf(body);
    List<String> nodeChecks = nodeChecksOf(body);
    return new Session(
        id,
        body.text("Name"),
        body.text("Node", callerNode),
        lockDelayNsOf(body),
        behavior,
        ttl,
        nodeChecks,
        idsOf(body.objects("ServiceChecks")),
        owner,
        !owner.namespace().equals(Namespace.DEFAULT.name()),
        0);
  }

  private static String ttlOf(Fields body) {
    long ttlNs = body.durationNs("TTL");
    if (ttlNs == 0) {
      return "";
    }
    if (ttlNs < MIN_TTL_NS || ttlNs > MAX_TTL_NS) {
      // Consul answers 500, by which Patroni knows that it must ask for a longer one.
      throw Exchange.error(Code.INTERNAL, "Invalid Session TTL: it must be between [10s=24h0m0s]");
    }
    return body.text("TTL");
  }

  private static Behavior behaviorOf(Fields body) {
    return switch (body.text("Behavior", "release")) {
      case "release" -> Behavior.RELEASE;
      case "delete" -> Behavior.DELETE;
      default -> throw Exchange.invalid("Invalid Behavior setting: it must be release or delete");
    };
  }

  /** {@code Checks} is the older field. As in Consul, either may name the check of a service. */
  private static List<String> nodeChecksOf(Fields body) {
    // Older clients drop the default with an empty list in the older field.
    boolean dropsDefault =
        body.has("NodeChecks") || (body.has("Checks") && body.texts("Checks").isEmpty());
    List<String> named = dropsDefault ? body.texts("NodeChecks") : List.of(NodeEntry.AGENT_CHECK);
    return Stream.concat(named.stream(), body.texts("Checks").stream()).distinct().toList();
  }

  private static List<String> idsOf(List<Fields> serviceChecks) {
    return serviceChecks.stream().map(check -> check.text("ID")).toList();
  }

  private static long lockDelayNsOf(Fields body) {
    if (!body.has("LockDelay")) {
      return DEFAULT_DELAY_NS;
    }
    long sent = body.durationNs("LockDelay");
    long delayNs = sent < MIN_DELAY_NS ? TimeUnit.SECONDS.toNanos(sent) : sent;
    return Math.min(delayNs, MAX_DELAY_NS);
  }

  /** Reads the key {@link OwnKeys#session}. */
  static Session of(StoredKey record) {
    Fields stored = JsonFields.stored(record.json());
    Fields fields = stored.object("fields");
    boolean deletes = fields.text("Behavior").equals(Behavior.DELETE.word());
    return new Session(
        record.key().substring(OwnKeys.SESSIONS.length()),
        fields.text("Name"),
        fields.text("Node"),
        fields.number("LockDelay", 0),
        deletes ? Behavior.DELETE : Behavior.RELEASE,
        fields.text("TTL"),
        fields.texts("NodeChecks"),
        idsOf(fields.objects("ServiceChecks")),
        new Owner(stored.text("user"), stored.text(OwnKeys.SESSION_NAMESPACE)),
        stored.isTrue("anchored"),
        record.createRevision());
  }

  /** Returns the value of its key. */
  String toRecord() {
    JsonObject record =
        JsonObject.of(
            "fields", fields(), "user", owner.user(), OwnKeys.SESSION_NAMESPACE, owner.namespace());
    if (anchored) {
      record.put("anchored", true);
    }
    return record.encode();
  }

  /** Returns it as clients read it. A session never changes, so its indexes are equal. */
  JsonObject toJson() {
    return fields().put("CreateIndex", index).put("ModifyIndex", index);
  }

  private JsonObject fields() {
    JsonObject fields =
        new JsonObject()
            .put("ID", id)
            .put("Name", name)
            .put("Node", node)
            .put("LockDelay", lockDelayNs)
            .put("Behavior", behavior.word())
            .put("TTL", ttl)
            .put("NodeChecks", new JsonArray(nodeChecks));
    if (!serviceChecks.isEmpty()) {
      List<JsonObject> checks =
          serviceChecks.stream().map(it -> JsonObject.of("ID", it, "Namespace", "")).toList();
      fields.put("ServiceChecks", new JsonArray(checks));
    }
    return fields;
  }

  /** Returns the checks that can end it. That of the agent always passes here. */
  List<String> checkIds() {
    return Stream.concat(nodeChecks.stream(), serviceChecks.stream())
        .filter(check -> !check.equals(NodeEntry.AGENT_CHECK))
        .distinct()
        .toList();
  }

  /** Returns its lock delay as the TTL of a lease, which must not end earlier. */
  long lockDelaySeconds() {
    return TimeUnit.NANOSECONDS.toSeconds(lockDelayNs + TimeUnit.SECONDS.toNanos(1) - 1);
  }

  /** Returns the TTL of its lease, or 0. Consul waits twice the TTL, and clients rely on that. */
  public long leaseSeconds() {
    Long ttlNs = ttl.isEmpty() ? null : Fields.parseDurationNs(ttl);
    return ttlNs == null ? 0 : TimeUnit.NANOSECONDS.toSeconds(2 * ttlNs);
  }
}
