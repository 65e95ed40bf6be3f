package io.mooring.dialect.consul.kv;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.dialect.consul.http.Answer;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of a KV or session read. See {@link Answer} for the index and revision.
 *
 * @param keyCount the total number of store keys across all pages
 */
public record Listing<T>(Page<T> first, long keyCount, long index, long revision) {

  public <U> Listing<U> map(Function<List<T>, List<U>> convert) {
    return withPages(first.map(convert));
  }

  <U> Listing<U> withPages(Page<U> other) {
    return new Listing<>(other, keyCount, index, revision);
  }

  Answer answer(HttpReply reply) {
    return new Answer(reply, index, revision);
  }

  /** Encodes the items as a JSON array, which is streamed if there is more than one page. */
  public Answer asArray() {
    Supplier<Future<Page<T>>> second = first.next();
    if (second == null) {
      return answer(HttpReply.json(200, new JsonArray(first.items())));
    }
    boolean hasElement = !first.items().isEmpty();
    StringBuilder beginning = new StringBuilder("[");
    append(beginning, first.items(), false);
    HttpReply reply = HttpReply.of(200, HttpReply.JSON, List.of(bytesOf(beginning)));
    Answer.Tail tail = new Answer.Tail(keyCount, () -> new ArrayTail<>(second, hasElement));
    return new Answer(reply, index, revision, tail);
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
    private @Nullable Supplier<Future<Page<T>>> unread;
    private boolean hasElement;

    ArrayTail(Supplier<Future<Page<T>>> unread, boolean hasElement) {
      this.unread = unread;
      this.hasElement = hasElement;
    }

    @Override
    public Future<byte @Nullable []> next() {
      return unread == null ? Future.succeededFuture() : unread.get().map(this::encode);
    }

    private byte[] encode(Page<T> page) {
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
