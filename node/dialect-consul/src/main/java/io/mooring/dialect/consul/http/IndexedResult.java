package io.mooring.dialect.consul.http;

import io.mooring.registry.web.HttpReply;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A read result with its Consul index. Immutable, so that many requests can share it.
 *
 * @param reply the whole response, or its first part if it is streamed
 * @param index the revision of the result's last change, or a later one if that is unknown
 * @param revision the revision of the state that was read
 * @param tail null unless the response is streamed
 */
public record IndexedResult(HttpReply reply, long index, long revision, @Nullable Tail tail) {

  /**
   * The remainder of a result that is too large to hold in memory.
   *
   * @param keyCount the number of keys in the whole result. Together with the index it identifies
   *     the content, because a put changes the index and a delete changes the count
   * @param open starts reading the remainder for one request
   */
  public record Tail(long keyCount, Supplier<HttpReply.Pages> open) {}

  public IndexedResult(HttpReply reply, long index, long revision) {
    this(reply, index, revision, null);
  }

  IndexedResult withIndex(long other) {
    return new IndexedResult(reply, other, revision, tail);
  }

  /**
   * Returns a copy that reuses the identical reply of {@code other}, so that only one stays in
   * memory.
   */
  IndexedResult sharingReplyOf(IndexedResult other) {
    return new IndexedResult(other.reply, index, revision, tail);
  }

  boolean hasSameContent(IndexedResult other) {
    if (!reply.hasContentOf(other.reply)) {
      return false;
    }
    if (tail == null || other.tail == null) {
      return tail == null && other.tail == null;
    }
    return index == other.index && tail.keyCount == other.tail.keyCount;
  }

  /** Returns the complete response for one request. */
  HttpReply toReply() {
    return tail == null ? reply : reply.followedBy(tail.open.get());
  }
}
