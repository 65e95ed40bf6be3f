package io.mooring.dialect.consul.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.dialect.consul.agent.NodeEntry;
import io.mooring.dialect.consul.kv.ConsulKeys;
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
 * A Consul session, both as a client defines it and as it is stored.
 *
 * @param lockDelayNs how long the session's keys cannot be locked after the session is invalidated,
 *     which gives the holder time to notice
 * @param ttl as sent by the client; empty for a session that lasts until it is destroyed
 * @param anchored whether deleting the namespace's {@link ConsulKeys#anchorOf anchor} invalidates
 *     the session. False for sessions created by earlier releases
 * @param index the revision at which the session was created, or 0 if it is not stored yet
 */
public record ConsulSession(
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

  /** Consul interprets a {@code LockDelay} below this as seconds rather than nanoseconds. */
  private static final long DELAY_IN_SECONDS_THRESHOLD = 1_000;

  /** What happens to a session's locked keys when the session is invalidated. */
  enum Behavior {
    RELEASE,
    DELETE;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The user who created a session, and the session's namespace.
   *
   * @param user with authentication disabled, the user named in the request, which may be empty
   */
  public record Owner(String user, String namespace) {}

  /** Returns a random session ID that starts with the owner's prefix. */
  static String newId(Owner owner) {
    String prefix = idPrefixOf(owner);
    return prefix + UUID.randomUUID().toString().substring(prefix.length());
  }

  /**
   * Returns the first UUID group of the namespace's session IDs. The common prefix lets the store
   * count sessions per namespace.
   */
  static String idPrefixOf(String namespace) {
    String hash = UUID.nameUUIDFromBytes(namespace.getBytes(UTF_8)).toString();
    return hash.substring(0, hash.indexOf('-'));
  }

  /** Returns the first two UUID groups of a user's session IDs in a namespace. */
  static String idPrefixOf(Owner owner) {
    String hash = UUID.nameUUIDFromBytes(owner.user().getBytes(UTF_8)).toString();
    return idPrefixOf(owner.namespace()) + "-" + hash.substring(0, 4);
  }

  /**
   * Parses the body of {@code session/create}.
   *
   * @param callerNode the node to use if the body names none
   */
  public static ConsulSession parse(Fields body, String id, String callerNode, Owner owner) {
    String ttl = ttlOf(body);
    Behavior behavior = behaviorOf(body);
    List<String> nodeChecks = nodeChecksOf(body);
    return new ConsulSession(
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
      // Consul returns 500 here, which tells Patroni to request a longer TTL.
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

  /**
   * Merges {@code NodeChecks} with the older {@code Checks} field. As in Consul, either may name a
   * service check.
   */
  private static List<String> nodeChecksOf(Fields body) {
    // Older clients opt out of the default check by sending an empty Checks list.
    boolean dropsDefault =
        body.has("NodeChecks") || (body.has("Checks") && body.texts("Checks").isEmpty());
    List<String> nodeChecks =
        dropsDefault ? body.texts("NodeChecks") : List.of(NodeEntry.AGENT_CHECK);
    return Stream.concat(nodeChecks.stream(), body.texts("Checks").stream()).distinct().toList();
  }

  private static List<String> idsOf(List<Fields> serviceChecks) {
    return serviceChecks.stream().map(check -> check.text("ID")).toList();
  }

  private static long lockDelayNsOf(Fields body) {
    if (!body.has("LockDelay")) {
      return DEFAULT_DELAY_NS;
    }
    long sent = body.durationNs("LockDelay");
    long delayNs = sent < DELAY_IN_SECONDS_THRESHOLD ? TimeUnit.SECONDS.toNanos(sent) : sent;
    return Math.min(delayNs, MAX_DELAY_NS);
  }

  /** Parses the value stored at {@link ConsulKeys#session}. */
  static ConsulSession of(StoredKey record) {
    Fields stored = Fields.tolerant(record.json());
    Fields fields = stored.object("fields");
    boolean deletes = fields.text("Behavior").equals(Behavior.DELETE.text());
    return new ConsulSession(
        record.key().substring(ConsulKeys.SESSIONS.length()),
        fields.text("Name"),
        fields.text("Node"),
        fields.number("LockDelay", 0),
        deletes ? Behavior.DELETE : Behavior.RELEASE,
        fields.text("TTL"),
        fields.texts("NodeChecks"),
        idsOf(fields.objects("ServiceChecks")),
        new Owner(stored.text("user"), stored.text(ConsulKeys.SESSION_NAMESPACE)),
        stored.isTrue("anchored"),
        record.createRevision());
  }

  /** Returns the value to store at {@link ConsulKeys#session}. */
  String toRecord() {
    JsonObject record =
        JsonObject.of(
            "fields",
            fields(),
            "user",
            owner.user(),
            ConsulKeys.SESSION_NAMESPACE,
            owner.namespace());
    if (anchored) {
      record.put("anchored", true);
    }
    return record.encode();
  }

  /** Encodes the session for clients. Sessions are immutable, so both indexes are equal. */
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
            .put("Behavior", behavior.text())
            .put("TTL", ttl)
            .put("NodeChecks", new JsonArray(nodeChecks));
    if (!serviceChecks.isEmpty()) {
      List<JsonObject> checks =
          serviceChecks.stream().map(it -> JsonObject.of("ID", it, "Namespace", "")).toList();
      fields.put("ServiceChecks", new JsonArray(checks));
    }
    return fields;
  }

  /**
   * Returns the IDs of the checks that can invalidate the session. The agent check is excluded
   * because it always passes.
   */
  List<String> checkIds() {
    return Stream.concat(nodeChecks.stream(), serviceChecks.stream())
        .filter(check -> !check.equals(NodeEntry.AGENT_CHECK))
        .distinct()
        .toList();
  }

  /** Returns the lock delay as a lease TTL, rounded up so that it never expires early. */
  long lockDelaySeconds() {
    return TimeUnit.NANOSECONDS.toSeconds(lockDelayNs + TimeUnit.SECONDS.toNanos(1) - 1);
  }

  /**
   * Returns the TTL of the session's lease, or 0 if it has none. Consul expires a session after
   * twice its TTL, and clients rely on that.
   */
  public long leaseTtlSeconds() {
    Long ttlNs = ttl.isEmpty() ? null : Fields.parseDurationNs(ttl);
    return ttlNs == null ? 0 : TimeUnit.NANOSECONDS.toSeconds(2 * ttlNs);
  }
}
