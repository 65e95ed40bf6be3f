package io.mooring.dialect.consul.kv;

import static io.mooring.registry.web.HttpTraffic.Type.READ;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.BlockingQueries;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.IndexedReads;
import io.mooring.dialect.consul.http.IndexedResult;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.dialect.consul.kv.KvReader.Content;
import io.mooring.dialect.consul.kv.KvReader.Pair;
import io.mooring.dialect.consul.kv.KvReader.Query;
import io.mooring.dialect.consul.kv.KvReader.Scope;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The routes under {@code kv}. Permissions are checked against the store keys that hold the values.
 */
public final class KvRoutes {

  private static final List<String> CONFIG_FILES = List.of(".yml", ".yaml", ".properties");

  private final StoreAccess store;
  private final IndexedReads indexedReads;
  private final KvReader reader;
  private final KvWriter writer;

  public KvRoutes(RegistryAccess registry, IndexedReads indexedReads, KvWriter writer) {
    this.store = registry.store();
    this.indexedReads = indexedReads;
    this.reader = new KvReader(registry);
    this.writer = writer;
  }

  public void addTo(ConsulApi api) {
    api.add("GET", "kv/", this::get).countsAs(READ);
    api.add("PUT", "kv/", this::put).body(ConsulLimits.VALUE_BYTES);
    api.add("DELETE", "kv/", this::delete);
  }

  /** Returns the requested prefix without leading slashes, which Consul removes with a redirect. */
  private static Scope prefixOf(ConsulRequest call) {
    return new Scope(
        ConsulKeys.kvRoot(call.namespace()) + call.pathSuffix().replaceFirst("^/+", ""), true);
  }

  private static Scope keyOf(ConsulRequest call) {
    String key = prefixOf(call).key();
    if (key.equals(ConsulKeys.kvRoot(call.namespace()))) {
      throw Exchange.invalid("Missing key name");
    }
    return new Scope(key, false);
  }

  // Reads.

  private Future<HttpReply> get(ConsulRequest call) {
    Scope scope = isRecursive(call) ? prefixOf(call) : keyOf(call);
    indexedReads.requireLeader(call);
    if (!isFileWatch(call, scope)) {
      return get(call, scope);
    }
    return store
        .mayRead(call.requester(), scope.keys())
        .compose(wholePrefix -> get(call, new Scope(scope.key(), wholePrefix)));
  }

  private Future<HttpReply> get(ConsulRequest call, Scope scope) {
    Content content = call.has("keys") ? Content.KEYS : Content.KEYS_AND_VALUES;
    Query query = new Query(scope, content, call.mode().storeConsistency(), call.clientIndex());
    String variant = scope.isPrefix() ? "prefix" : "key";
    return read(call.requester(), call, query)
        .compose(first -> indexedReads.reply(call, variant, first, source(call, query, first)));
  }

  private static boolean isRecursive(ConsulRequest call) {
    return call.has("recurse") || call.has("keys");
  }

  /**
   * With {@code format=FILES}, Spring watches each file with a recursive read. A permission on the
   * prefix {@code pay.yml} would also cover {@code pay.yml-editor/}, so a user without one reads
   * just the file.
   */
  private static boolean isFileWatch(ConsulRequest call, Scope scope) {
    return call.has("recurse")
        && !call.has("raw")
        && CONFIG_FILES.stream().anyMatch(scope.key()::endsWith);
  }

  /**
   * Returns the source for a blocking query. Spring waits on its prefixes one at a time, so any KV
   * write must end a wait on a prefix that has no keys.
   */
  private BlockingQueries.Source source(ConsulRequest call, Query query, IndexedResult first) {
    boolean isEmptyPrefix = isRecursive(call) && first.reply().status() == 404;
    Keys watched = isEmptyPrefix ? Keys.key(ConsulKeys.LAST_WRITE) : query.scope().keys();
    // Omit the client's index: a topic reads for many clients, and detects deletes by comparing
    // results.
    return indexedReads.ofKeys(
        watched, () -> read(call.requesterWithNewDeadline(), call, query.withoutClientIndex()));
  }

  /**
   * Reads and encodes the result. A page is encoded in the same event loop task that parses it, so
   * parsed pages never accumulate in a queue.
   */
  private Future<IndexedResult> read(Requester requester, ConsulRequest call, Query query) {
    return store
        .requireRead(requester, query.scope().keys())
        .compose(allowed -> reader.list(store.asRoot(requester), query))
        .map(found -> encode(call, query.scope(), found));
  }

  private static IndexedResult encode(ConsulRequest call, Scope scope, Listing<Pair> found) {
    String kvRoot = ConsulKeys.kvRoot(call.namespace());
    boolean listsAllNames = call.has("keys") && scope.key().equals(kvRoot);
    if (found.keyCount() == 0 && !listsAllNames) {
      return found.toResult(HttpReply.empty(404));
    }
    if (call.has("keys")) {
      String separator = call.text("separator");
      Function<Pair, String> nameOf =
          pair -> upToSeparator(pair.value().key(), scope, separator).substring(kvRoot.length());
      return found.withPages(distinctNames(found.first(), nameOf, null)).asArray();
    }
    if (call.has("raw") && !scope.isPrefix()) {
      byte[] value = found.first().items().get(0).value().value().toByteArray();
      // Prevent browsers from rendering the value as a page from this origin.
      return found.toResult(
          HttpReply.of(200, "text/plain", List.of(value))
              .with("X-Content-Type-Options", "nosniff")
              .with("Content-Security-Policy", "sandbox"));
    }
    return found.map(pairs -> pairs.stream().map(pair -> toJson(pair, kvRoot)).toList()).asArray();
  }

  /** Truncates a key after the first separator that follows the prefix. */
  private static String upToSeparator(String key, Scope scope, String separator) {
    int at = separator.isEmpty() ? -1 : key.indexOf(separator, scope.key().length());
    return at < 0 ? key : key.substring(0, at + separator.length());
  }

  /**
   * Maps keys to names and removes duplicates. Duplicates are adjacent, but may span a page
   * boundary.
   */
  private static KvPage<String> distinctNames(
      KvPage<Pair> page, Function<Pair, String> nameOf, @Nullable String previous) {
    List<String> names =
        page.items().stream()
            .map(nameOf)
            .filter(name -> !name.equals(previous))
            .distinct()
            .toList();
    String last = names.isEmpty() ? previous : names.getLast();
    return page.withItems(names, next -> distinctNames(next, nameOf, last));
  }

  /** Encodes a pair for Consul clients, with its key relative to the namespace's KV root. */
  static JsonObject toJson(Pair pair, String kvRoot) {
    byte[] value = pair.value().value().toByteArray();
    JsonObject json =
        new JsonObject()
            .put("LockIndex", pair.meta().lockIndex())
            .put("Key", pair.value().key().substring(kvRoot.length()))
            .put("Flags", new BigInteger(Long.toUnsignedString(pair.meta().flags())))
            .put("Value", value.length == 0 ? null : Base64.getEncoder().encodeToString(value));
    if (pair.meta().isLocked()) {
      json.put("Session", pair.meta().session());
    }
    return json.put("CreateIndex", pair.value().createRevision())
        .put("ModifyIndex", pair.value().modRevision());
  }

  // Writes.

  private Future<HttpReply> put(ConsulRequest call) {
    call.requireAtMostOneOf("cas", "acquire", "release");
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

  private static String sessionId(ConsulRequest call, String parameter) {
    if (!JsonFields.isUuid(call.text(parameter))) {
      throw Exchange.error(
          Code.INTERNAL, "invalid session: ?" + parameter + " requires a session ID");
    }
    return call.text(parameter);
  }

  private Future<HttpReply> delete(ConsulRequest call) {
    call.requireAtMostOneOf("cas", "recurse");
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

  /**
   * Checks the caller's permission, and then runs the write as root. As in Consul, a failed
   * condition returns 200 with the body {@code false}.
   */
  private Future<HttpReply> write(
      ConsulRequest call, Scope scope, Function<Requester, Future<Boolean>> asRoot) {
    indexedReads.requireLeader(call);
    return store
        .requireWrite(call.requester(), scope.keys())
        .compose(allowed -> asRoot.apply(store.asRoot(call.requester())))
        .map(done -> HttpReply.json(200, done));
  }
}
