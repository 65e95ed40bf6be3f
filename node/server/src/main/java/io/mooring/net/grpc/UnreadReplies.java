package io.mooring.net.grpc;

import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Ends calls whose clients do not take their replies. HTTP/2 lets a client ask for many large
 * replies and accept no byte of them, and each reply occupies a part of the {@link
 * io.mooring.read.ReplyBudget} until it is written.
 *
 * <p>A reply must make progress every 30 s. Small replies are not watched, and neither are watch
 * streams, whose clients may rest as long as they like.
 *
 * <p>One for each client loop, and confined to it.
 */
final class UnreadReplies {

  private static final long LIMIT_NS = TimeUnit.SECONDS.toNanos(Limits.UNREAD_REPLY_SECONDS);

  private final Loop loop;
  private final Set<Reply> replies = new HashSet<>();
  private boolean scheduled;

  UnreadReplies(Loop loop) {
    this.loop = loop;
  }

  /**
   * Begins to watch a reply.
   *
   * @param reset ends its call
   */
  Reply watch(Runnable reset) {
    Reply reply = new Reply(reset);
    replies.add(reply);
    schedule();
    return reply;
  }

  private void schedule() {
    if (!scheduled && !replies.isEmpty()) {
      scheduled = true;
      loop.timer(LIMIT_NS / 4, this::check);
    }
  }

  private void check() {
    scheduled = false;
    long nowNs = loop.nowNs();
    List<Reply> stuck =
        replies.stream().filter(reply -> nowNs - reply.progressNs >= LIMIT_NS).toList();
    for (Reply reply : stuck) {
      replies.remove(reply);
      reply.reset.run();
    }
    schedule();
  }

  /** A reply that is being written. */
  final class Reply {

    private final Runnable reset;
    private long progressNs = loop.nowNs();

    private Reply(Runnable reset) {
      this.reset = reset;
    }

    /** Called when the client has taken a part of the reply. */
    void progress() {
      progressNs = loop.nowNs();
    }

    /** Called when the reply is written or never will be. */
    void end() {
      replies.remove(this);
    }
  }
}
