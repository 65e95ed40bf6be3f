package io.mooring.dialect.consul.kv;

import com.google.protobuf.ByteString;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Keys;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import java.util.Base64;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One operation in the body of {@code PUT txn}.
 *
 * @param key a full store key, or a prefix for the tree verbs
 * @param index the expected index, for the verbs that compare it
 * @param session empty unless the verb requires one
 */
public record TxnOperation(
    Verb verb, String key, ByteString value, long flags, long index, String session) {

  enum Verb {
    SET,
    CAS,
    LOCK,
    UNLOCK,
    DELETE,
    DELETE_CAS,
    DELETE_TREE,
    GET,
    GET_OR_EMPTY,
    GET_TREE,
    CHECK_INDEX,
    CHECK_SESSION,
    CHECK_NOT_EXISTS;

    boolean writes() {
      return switch (this) {
        case SET, CAS, LOCK, UNLOCK, DELETE, DELETE_CAS, DELETE_TREE -> true;
        case GET, GET_OR_EMPTY, GET_TREE, CHECK_INDEX, CHECK_SESSION, CHECK_NOT_EXISTS -> false;
      };
    }

    boolean returnsValue() {
      return this == GET || this == GET_OR_EMPTY;
    }

    private boolean takesPrefix() {
      return this == GET_TREE || this == DELETE_TREE;
    }

    private boolean needsSession() {
      return this == LOCK || this == UNLOCK || this == CHECK_SESSION;
    }

    private static Verb parse(String word) {
      return Stream.of(values())
          .filter(verb -> verb.name().toLowerCase(Locale.ROOT).replace('_', '-').equals(word))
          .findAny()
          .orElseThrow(() -> Exchange.invalid("unknown or unsupported KV verb"));
    }
  }

  /**
   * Parses the {@code KV} field of an operation.
   *
   * @param kvRoot the KV directory of the request's namespace
   */
  public static TxnOperation parse(Fields kv, String kvRoot) {
    Verb verb = Verb.parse(kv.text("Verb"));
    String name = kv.text("Key");
    if (name.isEmpty() && verb != Verb.DELETE_TREE) {
      throw Exchange.invalid("Missing key name");
    }
    String session = verb.needsSession() ? kv.text("Session") : "";
    boolean expectsUnlocked = verb == Verb.CHECK_SESSION && session.isEmpty();
    if (verb.needsSession() && !expectsUnlocked && !JsonFields.isUuid(session)) {
      throw Exchange.invalid("invalid session: this verb requires a session ID");
    }
    return new TxnOperation(
        verb, kvRoot + name, valueOf(kv), unsigned(kv, "Flags"), unsigned(kv, "Index"), session);
  }

  private static ByteString valueOf(Fields kv) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(kv.text("Value")));
    } catch (IllegalArgumentException malformed) {
      throw Exchange.invalid("Value must be Base64");
    }
  }

  private static long unsigned(Fields kv, String name) {
    Object value = kv.value(name);
    try {
      return value == null ? 0 : Long.parseUnsignedLong(value.toString());
    } catch (NumberFormatException malformed) {
      throw Exchange.invalid(name + " must be an unsigned 64-bit integer");
    }
  }

  /** Returns the key as the client sent it. */
  String name() {
    return key.substring(ConsulKeys.kvRoot(Namespace.ofKey(key)).length());
  }

  /** Returns the keys for which the caller needs permission. */
  Keys keys() {
    return verb.takesPrefix() ? Keys.prefix(key) : Keys.key(key);
  }
}
