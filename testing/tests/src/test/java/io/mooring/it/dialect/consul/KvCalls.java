package io.mooring.it.dialect.consul;

import static io.mooring.it.dialect.consul.Dice.target;

import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.util.List;
import java.util.function.IntSupplier;

/** Chooses calls of the KV, of transactions and of sessions. Few keys make them meet often. */
final class KvCalls {

  /** Keys below it are written only with a session, so that their {@code LockIndex} agrees. */
  static final String ONLY_LOCKED = "locks/";

  private static final List<String> PLAIN_KEYS = List.of("a", "a/", "a/b", "a/b/c", "a-b", "é");
  private static final List<String> LOCK_KEYS = List.of(ONLY_LOCKED + "1", ONLY_LOCKED + "2");
  private static final List<String> PREFIXES = List.of("", "a", "a/", "a/b", "locks/", "none");
  private static final List<String> FLAGS = List.of("0", "7", "18446744073709551615");

  private final Dice dice;
  private final String root;
  private final IntSupplier sessionCount;

  /** The root must be new: Consul's lock delays outlast the deletion of their keys. */
  KvCalls(Dice dice, String root, IntSupplier sessionCount) {
    this.dice = dice;
    this.root = root;
    this.sessionCount = sessionCount;
  }

  Call next() {
    return switch (dice.below(16)) {
      case 0, 1, 2 -> read();
      case 3, 4, 5 -> put();
      case 6 -> delete();
      case 7, 8, 9 -> lockOrRelease();
      case 10, 11, 12, 13 -> transaction();
      default -> ofSession();
    };
  }

  private Call read() {
    return switch (dice.below(4)) {
      case 0 -> dice.read("kv/" + anyKey(), dice.maybe(3, "raw"));
      case 1 -> dice.read("kv/" + prefix(), "recurse", dice.maybe(8, "raw"));
      case 2 -> dice.read("kv/" + prefix(), "keys", dice.pick("", "separator=/", "separator=b"));
      default -> dice.read("kv/", dice.pick("", "keys", "keys&separator=/", "keys&recurse"));
    };
  }

  private Call put() {
    String key = root + dice.pick(PLAIN_KEYS);
    String cas = dice.maybe(3, "cas=" + index(key));
    String wrong = dice.maybe(30, dice.pick("flags=-1", "cas=x", "cas=0&release=" + session()));
    return Call.put(
        wrong.isEmpty() ? target("kv/" + key, cas, flags()) : target("kv/" + key, wrong), value());
  }

  private Call delete() {
    if (dice.oneIn(4)) {
      return Call.delete(target("kv/" + prefix(), "recurse", dice.maybe(8, "cas=1")));
    }
    String key = anyKey();
    return Call.delete(target("kv/" + key, dice.maybe(2, "cas=" + index(key))));
  }

  Call lockOrRelease() {
    String verb = dice.pick("acquire", "acquire", "release");
    return Call.put(target("kv/" + lockKey(), verb + "=" + session(), flags()), value());
  }

  private Call transaction() {
    JsonArray operations = new JsonArray();
    for (int left = dice.below(5); left > 0; left--) {
      operations.add(JsonObject.of("KV", operation()));
    }
    return Call.put("txn", operations);
  }

  private JsonObject operation() {
    String key = anyKey();
    String plainKey = root + dice.pick(PLAIN_KEYS);
    return switch (dice.below(16)) {
      case 0, 1, 2, 3 -> writing("set", plainKey);
      case 4 -> writing("cas", plainKey).put("Index", indexInBody(plainKey));
      case 5, 6 -> writing("lock", lockKey()).put("Session", session());
      case 7 -> writing("unlock", lockKey()).put("Session", session());
      case 8 -> verb("delete", key);
      case 9 -> verb(dice.pick("delete-cas", "check-index"), key).put("Index", indexInBody(key));
      case 10 -> verb("delete-tree", prefix());
      case 11 -> verb(dice.pick("get", "check-not-exists"), key);
      case 12 -> verb("check-session", lockKey()).put("Session", dice.oneIn(4) ? "" : session());
      default -> verb("get-tree", prefix());
    };
  }

  /** Its value is new; see {@link ConsulDifference#TXN_ALWAYS_RAISES_INDEX}. */
  private JsonObject writing(String verb, String key) {
    JsonObject operation = verb(verb, key).put("Value", JsonClient.base64(dice.unique("value ")));
    dice.maybe(3, operation, "Flags", new BigInteger(dice.pick(FLAGS)));
    return operation;
  }

  private static JsonObject verb(String verb, String key) {
    return JsonObject.of("Verb", verb, "Key", key);
  }

  Call ofSession() {
    return switch (sessionCount.getAsInt() < 2 ? 0 : dice.below(8)) {
      case 0, 1 -> Call.put("session/create", newSession());
      case 2, 3 -> Call.put("session/destroy/" + session());
      case 4 -> Call.put("session/renew/" + session());
      case 5 -> dice.read("session/info/" + session());
      case 6 -> dice.read("session/node/" + dice.pick("<node>", "n1"));
      default -> dice.read("session/list");
    };
  }

  /** Neither its TTL nor a lock delay ends within a sequence. */
  JsonObject newSession() {
    JsonObject session = JsonObject.of("LockDelay", dice.pick("0s", "0s", "0s", "60s"));
    dice.maybe(2, session, "Name", dice.unique("job "));
    dice.maybe(2, session, "TTL", dice.pick("1h", "600s", "24h", "90m30s"));
    dice.maybe(2, session, "Behavior", dice.pick("release", "delete"));
    dice.maybe(4, session, "Node", "<node>");
    dice.maybe(20, session, "TTL", dice.pick("1s", "25h", "soon"));
    dice.maybe(30, session, "Behavior", "keep");
    return session;
  }

  /** Returns one of the newest sessions, or seldom one that does not exist. */
  private String session() {
    int count = sessionCount.getAsInt();
    return "<session " + (dice.oneIn(15) ? count : Math.max(0, count - 1 - dice.below(3))) + ">";
  }

  private String anyKey() {
    return root + dice.pick(dice.oneIn(4) ? LOCK_KEYS : PLAIN_KEYS);
  }

  private String lockKey() {
    return root + dice.pick(dice.oneIn(4) ? PLAIN_KEYS : LOCK_KEYS);
  }

  private String prefix() {
    return root + dice.pick(PREFIXES);
  }

  private String index(String key) {
    return indexInBody(key).toString();
  }

  private Object indexInBody(String key) {
    return dice.oneIn(2) ? "<index " + key + ">" : dice.below(2);
  }

  private String flags() {
    return dice.maybe(3, "flags=" + dice.pick(FLAGS));
  }

  private String value() {
    return dice.pick("", "1", "1", "zwölf\n");
  }
}
