package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.Arguments;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.function.Function;

/**
 * Serves the Keys page's reads that the etcd API cannot perform at a bounded cost. Values and all
 * writes go through the JSON gateway. The routes use POST because a key can be too long for a URL.
 *
 * <p>Every response contains the current {@code revision} and the {@code oldest} readable one. If a
 * response contains {@code next}, pass that value as {@code from} to continue.
 */
final class KeyRoutes {

  private final ReadableKeys.Factory keysFactory;

  KeyRoutes(ReadableKeys.Factory keysFactory) {
    this.keysFactory = keysFactory;
  }

  void addTo(ApiRoutes api) {
    api.post("keys/tree", Privilege.USER, this::tree);
    api.post("keys/summary", Privilege.USER, this::summary);
    api.post("keys/search", Privilege.USER, this::search);
    api.post("keys/history", Privilege.USER, this::history);
    api.post("keys/changes", Privilege.USER, this::changes);
  }

  private Future<JsonObject> tree(ApiCall call) {
    ByteString prefix = call.arguments().bytes("prefix");
    ByteString from = call.arguments().bytes("from");
    long revision = call.arguments().number("revision", 0);
    return read(
        call, keys -> KeyTree.listLevel(keys, prefix, from, keys.resolveRevision(revision)));
  }

  /**
   * Reports the user's permissions on a key or prefix, and for a prefix, the number of readable
   * keys.
   */
  private Future<JsonObject> summary(ApiCall call) {
    ByteString key = call.arguments().bytes("key");
    KeyRange range =
        key.isEmpty()
            ? KeyRange.ofPrefix(call.arguments().bytes("prefix"))
            : KeyRange.of(key, ByteString.EMPTY);
    long revision = call.arguments().number("revision", 0);
    return read(
        call,
        keys -> {
          JsonObject summary =
              new JsonObject()
                  .put("readable", keys.covers(range))
                  .put("writable", keys.mayWrite(range));
          return range.point()
              ? summary
              : summary.put("count", keys.count(range, keys.resolveRevision(revision)));
        });
  }

  private Future<JsonObject> search(ApiCall call) {
    KeySearch search =
        new KeySearch(
            call.arguments().bytes("prefix"),
            call.arguments().bytes("text"),
            call.arguments().number("values", 0) != 0);
    if (search.text().size() > KeySearch.MAX_TEXT_BYTES) {
      throw Arguments.invalid(
          "the search text must not exceed " + KeySearch.MAX_TEXT_BYTES + " bytes");
    }
    ByteString from = call.arguments().bytes("from");
    long revision = call.arguments().number("revision", 0);
    return read(call, keys -> search.run(keys, from, keys.resolveRevision(revision)));
  }

  private Future<JsonObject> history(ApiCall call) {
    ByteString key = call.arguments().bytes("key");
    if (key.isEmpty()) {
      throw Arguments.invalid("key is missing");
    }
    long from = call.arguments().number("from", 0);
    return read(call, keys -> KeyHistory.versions(keys, key.toByteArray(), from));
  }

  private Future<JsonObject> changes(ApiCall call) {
    ByteString prefix = call.arguments().bytes("prefix");
    long after = call.arguments().number("after", 0);
    return read(call, keys -> KeyHistory.changes(keys, prefix, after));
  }

  private Future<JsonObject> read(ApiCall call, Function<ReadableKeys, JsonObject> work) {
    return keysFactory.read(
        call.context(),
        keys ->
            work.apply(keys)
                .put("revision", Long.toString(keys.newestRevision()))
                .put("oldest", Long.toString(keys.oldestRevision()))
                .put("gaps", gapsOf(keys)));
  }

  /** Lists the skipped revisions within the history, as pairs of the revisions around each gap. */
  private static JsonArray gapsOf(ReadableKeys keys) {
    return new JsonArray(
        keys.gaps().gaps().stream()
            .filter(gap -> gap.after() >= keys.oldestRevision())
            .map(gap -> JsonArray.of(gap.after(), gap.resumed()))
            .toList());
  }
}
