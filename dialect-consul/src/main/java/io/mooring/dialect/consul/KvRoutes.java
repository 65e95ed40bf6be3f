package io.mooring.dialect.consul;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes below {@code kv}. A caller needs the permission for the keys of the values. */
final class KvRoutes {

  private static final int MAX_VALUE_BYTES = 512 << 10;

  private final RegistryAccess registry;
  private final BlockingQueries blocking;
  private final KvStore kv;

  KvRoutes(RegistryAccess registry, BlockingQueries blocking, KvStore kv) {
    this.registry = registry;
    this.blocking = blocking;
    this.kv = kv;
  }

  void addTo(ConsulApi router) {
    router.add("GET", "kv/", this::get);
    router.add("PUT", "kv/", this::put);
    router.add("DELETE", "kv/", this::delete);
  }

  /** Consul redirects a key with a leading slash to the same without it. */
  private static String keyOf(Call call, boolean prefix) {
    String name = call.rest().replaceFirst("^/+", "");
    if (name.isEmpty() && !prefix) {
      throw Exchange.invalid("Missing key name");
    }
    return KvStore.rootOf(call.namespace()) + name;
  }

  private Future<HttpReply> get(Call call) {
    boolean prefix = call.has("recurse") || call.has("keys");
    String key = keyOf(call, prefix);
    return registry
        .store()
        .user(call.context())
        .compose(
            user ->
                read(call.context(), call, key, prefix)
                    .compose(
                        first -> {
                          // Spring waits for its prefixes in turn, so any write must wake an unused
                          // one.
                          KeyRange watched =
                              prefix && first.reply().status() == 404
                                  ? Txns.range(KvStore.LAST_WRITE, false)
                                  : Txns.range(key, prefix);
                          return blocking.reply(
                              call,
                              first,
                              new BlockingQueries.Source(
                                  user, () -> read(call.later(), call, key, prefix), watched));
                        }));
  }

  private Future<Answer> read(CallContext context, Call call, String key, boolean prefix) {
    return registry
        .store()
        .allow(context, Txns.range(key, prefix), false)
        .compose(allowed -> kv.list(context, key, prefix, call.has("keys"), call.has("stale")))
        .compose(
            found ->
                registry.offLoop(
                    () ->
                        new Answer(
                            encode(call, key, found.pairs()), found.index(), found.revision())));
  }

  private static HttpReply encode(Call call, String key, List<KvStore.Pair> pairs) {
    int root = KvStore.rootOf(call.namespace()).length();
    if (pairs.isEmpty()) {
      return call.has("keys") && key.length() == root
          ? HttpReply.json(200, new JsonArray())
          : HttpReply.empty(404);
    }
    if (call.has("keys")) {
      String separator = call.text("separator");
      List<String> names =
          pairs.stream()
              .map(pair -> pair.value().getKey().toStringUtf8())
              .map(
                  name -> {
                    int at = separator.isEmpty() ? -1 : name.indexOf(separator, key.length());
                    return name.substring(root, at < 0 ? name.length() : at + separator.length());
                  })
              .distinct()
              .toList();
      return HttpReply.json(200, new JsonArray(names));
    }
    if (call.has("raw") && !call.has("recurse")) {
      return HttpReply.of(200, "text/plain", List.of(pairs.get(0).value().getValue().toByteArray()))
          .with("X-Content-Type-Options", "nosniff")
          .with("Content-Security-Policy", "sandbox");
    }
    return HttpReply.json(
        200, new JsonArray(pairs.stream().map(pair -> toJson(pair, root)).toList()));
  }

  private static JsonObject toJson(KvStore.Pair pair, int root) {
    byte[] value = pair.value().getValue().toByteArray();
    JsonObject json =
        new JsonObject()
            .put("LockIndex", pair.meta().lockIndex())
            .put("Key", pair.value().getKey().toStringUtf8().substring(root))
            .put("Flags", new BigInteger(Long.toUnsignedString(pair.meta().flags())))
            .put("Value", value.length == 0 ? null : Base64.getEncoder().encodeToString(value));
    if (!pair.meta().session().isEmpty()) {
      json.put("Session", pair.meta().session());
    }
    return json.put("CreateIndex", pair.value().getCreateRevision())
        .put("ModifyIndex", pair.value().getModRevision());
  }

  private static @Nullable Long cas(Call call) {
    return call.has("cas") ? Long.valueOf(call.unsigned("cas")) : null;
  }

  private static void refuseTogether(Call call, String... names) {
    if (Stream.of(names).filter(call::has).count() > 1) {
      throw Exchange.invalid("Conflicting flags: " + String.join(", ", names));
    }
  }

  private static String session(Call call, String parameter) {
    if (call.has(parameter) && !Sessions.isId(call.text(parameter))) {
      throw Exchange.error(
          Code.INTERNAL, "invalid session: ?" + parameter + " needs the id of one");
    }
    return call.text(parameter);
  }

  private Future<HttpReply> put(Call call) {
    refuseTogether(call, "cas", "acquire", "release");
    if (call.exchange().body().length() > MAX_VALUE_BYTES) {
      throw Exchange.error(Code.OUT_OF_RANGE, "Value exceeds " + MAX_VALUE_BYTES + " byte limit");
    }
    KvStore.Write write =
        new KvStore.Write(
            keyOf(call, false),
            ByteString.copyFrom(call.exchange().body().getBytes()),
            call.unsigned("flags"),
            cas(call),
            session(call, "acquire"),
            session(call, "release"));
    return change(call, Txns.range(write.key(), false), () -> kv.write(call.context(), write));
  }

  private Future<HttpReply> delete(Call call) {
    refuseTogether(call, "cas", "recurse");
    boolean prefix = call.has("recurse");
    String key = keyOf(call, prefix);
    Long cas = cas(call);
    return change(
        call,
        Txns.range(key, prefix),
        () -> prefix ? kv.removeAll(call.context(), key) : kv.remove(call.context(), key, cas));
  }

  private Future<HttpReply> change(Call call, KeyRange keys, Supplier<Future<Boolean>> write) {
    return registry
        .store()
        .allow(call.context(), keys, true)
        .compose(allowed -> write.get())
        .map(done -> HttpReply.json(200, done));
  }
}
