package io.mooring.dialect.consul.kv;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.dialect.consul.http.IndexedResult;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of a KV or session read. See {@link IndexedResult} for the index and revision.
 *
 * @param keyCount the total number of store keys across all pages
 */
public record Listing<T>(KvPage<T> first, long keyCount, long index, long revision) {

  public <U> Listing<U> map(Function<List<T>, List<U>> convert) {
    return withPages(first.map(convert));
  }

  <U> Listing<U> withPages(KvPage<U> other) {
    return new Listing<>(other, keyCount, index, revision);
  }

  IndexedResult toResult(HttpReply reply) {
    return new IndexedResult(reply, index, revision);
  }

  /** Encodes the items as a JSON array, which is streamed if there is more than one page. */
  public IndexedResult asArray() {
    Supplier<Future<KvPage<T>>> second = first.next();
    if (second == null) {
      return toResult(HttpReply.json(200, new JsonArray(first.items())));
    }
    boolean hasElement = !first.items().isEmpty();
    StringBuilder beginning = new StringBuilder("[");
    append(beginning, first.items(), false);
    HttpReply reply = HttpReply.of(200, HttpReply.JSON, List.of(bytesOf(beginning)));
    IndexedResult.Tail tail =
        new IndexedResult.Tail(keyCount, () -> new ArrayTail<>(second, hasElement));
    return new IndexedResult(reply, index, revision, tail);
  }

  private static void append(StringBuilder array, List<?> elements, boolean hasElement) {
    for (int i = 0; i < elements.size(); i++) {
      if (hasElement || i > 0) {
        array.append(',');
      }
      array.append(Json.encode(elements.get(i)));
    }
  }

  private static byte[] bytesOf(StringBuilder text) {
    return text.toString().getBytes(UTF_8);
  }

  /** Encodes the remaining pages of an array, and its closing bracket. */
  private static final class ArrayTail<T> implements HttpReply.Pages {
    private @Nullable Supplier<Future<KvPage<T>>> unread;
    private boolean hasElement;

    ArrayTail(Supplier<Future<KvPage<T>>> unread, boolean hasElement) {
      this.unread = unread;
      this.hasElement = hasElement;
    }

    @Override
    public Future<byte @Nullable []> next() {
      return unread == null ? Future.succeededFuture() : unread.get().map(this::encode);
    }

    private byte[] encode(KvPage<T> page) {
      StringBuilder part = new StringBuilder();
      append(part, page.items(), hasElement);
      hasElement |= !page.items().isEmpty();
      unread = page.next();
      if (unread == null) {
        part.append(']');
      }
      return bytesOf(part);
    }
  }
}
