package io.mooring.dialect.consul.http;

import io.mooring.registry.web.HttpReply;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of a read that has an index. Immutable, so that many requests can share it.
 *
 * @param reply all of it, or the beginning of one that is streamed
 * @param index the revision of the result's last change, or a later one if that is not known
 * @param revision that of the state which was read
 * @param tail null unless it is streamed
 */
public record Answer(HttpReply reply, long index, long revision, @Nullable Tail tail) {

  /**
   * The rest of a result that is too large to be in memory at once.
   *
   * @param keyCount of the whole result. With the index it stands for the content: a put changes
   *     the one, and a delete the other
   * @param open begins to read it, for one request
   */
  public record Tail(long keyCount, Supplier<HttpReply.Pages> open) {}

  public Answer(HttpReply reply, long index, long revision) {
    this(reply, index, revision, null);
  }

  Answer withIndex(long other) {
    return new Answer(reply, other, revision, tail);
  }

  /** Returns it with the equal reply of another, so that one copy serves both. */
  Answer sharingReplyOf(Answer other) {
    return new Answer(other.reply, index, revision, tail);
  }

  boolean hasContentOf(Answer other) {
    if (!reply.hasContentOf(other.reply)) {
      return false;
    }
    if (tail == null || other.tail == null) {
      return tail == null && other.tail == null;
    }
    return index == other.index && tail.keyCount == other.tail.keyCount;
  }

  /** Returns the whole result, for one request. */
  HttpReply toReply() {
    return tail == null ? reply : reply.followedBy(tail.open.get());
  }
}
