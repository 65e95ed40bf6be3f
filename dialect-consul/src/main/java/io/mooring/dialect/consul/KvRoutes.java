package io.mooring.dialect.consul;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.KvReader.Content;
import io.mooring.dialect.consul.KvReader.Listing;
import io.mooring.dialect.consul.KvReader.Pair;
import io.mooring.dialect.consul.KvReader.Scope;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/** The routes below {@code kv}. A caller needs the permission for the keys of the values. */
final class KvRoutes {

  private static final int MAX_VALUE_BYTES = 512 << 10;

  private final StoreAccess store;
  private final DialectLoop loop;
  private final IndexedReads indexed;
  private final KvReader reader;
  private final KvWriter writer;

  KvRoutes(StoreAccess store, DialectLoop loop, IndexedReads indexed, KvWriter writer) {
    this.store = store;
    this.loop = loop;
    this.indexed = indexed;
    this.reader = new KvReader(store.transactions());
    this.writer = writer;
  }

  void addTo(ConsulApi api) {
    api.add("GET", "kv/", this::get);
    api.add("PUT", "kv/", this::put).body(MAX_VALUE_BYTES);
    api.add("DELETE", "kv/", this::delete);
  }

  /** Consul redirects a key with leading slashes to the same without them. */
  private static Scope prefixOf(Call call) {
    return new Scope(
        OwnKeys.valuesOf(call.namespace()) + call.rest().replaceFirst("^/+", ""), true);
  }

  private static Scope keyOf(Call call) {
    String key = prefixOf(call).key();
    if (key.equals(OwnKeys.valuesOf(call.namespace()))) {
      throw Exchange.invalid("Missing key name");
    }
    return new Scope(key, false);
  }

  // Reads.

  private Future<HttpReply> get(Call call) {
    Scope scope = call.has("recurse") || call.has("keys") ? prefixOf(call) : keyOf(call);
    return store
        .user(call.requester())
        .compose(
            user ->
                read(call.requester(), call, scope)
                    .compose(
                        first -> indexed.reply(call, user, first, source(call, scope, first))));
  }

  /** Spring waits for its prefixes in turn, so any write must end the wait for an unused one. */
  private BlockingQueries.Source source(Call call, Scope scope, Answer first) {
    boolean unusedPrefix = scope.isPrefix() && first.reply().status() == 404;
    Keys watched = unusedPrefix ? Keys.key(OwnKeys.LAST_WRITE) : scope.keys();
    return indexed.ofKeys(watched, () -> read(call.renewedRequester(), call, scope));
  }

  private Future<Answer> read(Requester requester, Call call, Scope scope) {
    Content content = call.has("keys") ? Content.KEYS : Content.KEYS_AND_VALUES;
    return store
        .requireRead(requester, scope.keys())
        .compose(
            allowed -> reader.list(store.asRoot(requester), scope, content, call.mode().ofStore()))
        .compose(found -> loop.offLoop(() -> answer(call, scope, found)));
  }

  private static Answer answer(Call call, Scope scope, Listing found) {
    return new Answer(encode(call, scope, found.pairs()), found.index(), found.revision());
  }

  private static HttpReply encode(Call call, Scope scope, List<Pair> pairs) {
    String root = OwnKeys.valuesOf(call.namespace());
    boolean listsAllNames = call.has("keys") && scope.key().equals(root);
    if (pairs.isEmpty() && !listsAllNames) {
      return HttpReply.empty(404);
    }
    if (call.has("keys")) {
      List<String> names =
          pairs.stream()
              .map(pair -> upToSeparator(pair.value().key(), scope, call.text("separator")))
              .map(key -> key.substring(root.length()))
              .distinct()
              .toList();
      return HttpReply.json(200, new JsonArray(names));
    }
    if (call.has("raw") && !scope.isPrefix()) {
      // A browser must not run a value as a page of this site.
      return HttpReply.of(200, "text/plain", List.of(pairs.get(0).value().value().toByteArray()))
          .with("X-Content-Type-Options", "nosniff")
          .with("Content-Security-Policy", "sandbox");
    }
    return HttpReply.json(
        200, new JsonArray(pairs.stream().map(pair -> toJson(pair, root)).toList()));
  }

  /** Cuts a key after the first separator that follows the prefix. */
  private static String upToSeparator(String key, Scope scope, String separator) {
    int at = separator.isEmpty() ? -1 : key.indexOf(separator, scope.key().length());
    return at < 0 ? key : key.substring(0, at + separator.length());
  }

  private static JsonObject toJson(Pair pair, String root) {
    byte[] value = pair.value().value().toByteArray();
    JsonObject json =
        new JsonObject()
            .put("LockIndex", pair.meta().lockIndex())
            .put("Key", pair.value().key().substring(root.length()))
            .put("Flags", new BigInteger(Long.toUnsignedString(pair.meta().flags())))
            .put("Value", value.length == 0 ? null : Base64.getEncoder().encodeToString(value));
    if (pair.meta().isLocked()) {
      json.put("Session", pair.meta().session());
    }
    return json.put("CreateIndex", pair.value().createRevision())
        .put("ModifyIndex", pair.value().modRevision());
  }

  // Writes.

  private Future<HttpReply> put(Call call) {
    call.refuseTogether("cas", "acquire", "release");
    Scope scope = keyOf(call);
    ByteString value = ByteString.copyFrom(call.exchange().body().getBytes());
    KvWriter.Put put = new KvWriter.Put(scope.key(), value, call.unsigned("flags"));
    if (call.has("cas")) {
      long index = call.unsigned("cas");
      return write(call, scope, root -> writer.putIfIndex(root, put, index));
    }
    if (call.has("acquire")) {
      String session = sessionId(call, "acquire");
      return write(call, scope, root -> writer.acquire(root, put, session));
    }
    if (call.has("release")) {
      String session = sessionId(call, "release");
      return write(call, scope, root -> writer.release(root, put, session));
    }
    return write(call, scope, root -> writer.put(root, put));
  }

  private static String sessionId(Call call, String parameter) {
    if (!Session.isId(call.text(parameter))) {
      throw Exchange.error(
          Code.INTERNAL, "invalid session: ?" + parameter + " needs the id of one");
    }
    return call.text(parameter);
  }

  private Future<HttpReply> delete(Call call) {
    call.refuseTogether("cas", "recurse");
    if (call.has("recurse")) {
      Scope prefix = prefixOf(call);
      return write(call, prefix, root -> writer.deletePrefix(root, prefix.key()));
    }
    Scope scope = keyOf(call);
    if (call.has("cas")) {
      long index = call.unsigned("cas");
      return write(call, scope, root -> writer.deleteIfIndex(root, scope.key(), index));
    }
    return write(call, scope, root -> writer.delete(root, scope.key()));
  }

  /** A condition that fails is 200 with {@code false}, as in Consul. */
  private Future<HttpReply> write(
      Call call, Scope scope, Function<Requester, Future<Boolean>> asRoot) {
    return store
        .requireWrite(call.requester(), scope.keys())
        .compose(allowed -> asRoot.apply(store.asRoot(call.requester())))
        .map(done -> HttpReply.json(200, done));
  }
}
