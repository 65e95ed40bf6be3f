package io.mooring.cli.importing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.base.StartException;
import io.mooring.net.client.MemberConnection;
import io.mooring.net.client.MemberException;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.grpc.client.GrpcClientResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches all keys of a member, and returns its changes one whole revision after the other. Used by
 * one thread, which waits for them.
 */
final class RevisionWatch {

  /** Messages that may wait to be read. The member splits large ones where it can. */
  private static final int AHEAD = 16;

  /**
   * All changes of one revision.
   *
   * @param events in the order in which they were made
   */
  record Revision(long number, List<Event> events) {}

  /** What the member has sent: a message, or the end with its reason. */
  private record Received(@Nullable WatchResponse message, String end) {}

  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private final Queue<Revision> complete = new ArrayDeque<>();

  /** Changes of a revision that may continue in the next message. */
  private List<Event> unfinished = new ArrayList<>();

  /** Asks for one more message. */
  private Runnable more = () -> {};

  /** For {@link #open}, and for tests, which pass the messages. */
  RevisionWatch() {}

  /**
   * Begins a watch.
   *
   * @param from the first revision to return; it may be in the future
   */
  static RevisionWatch open(MemberConnection connection, long from) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder()
            .setKey(all)
            .setRangeEnd(all)
            .setStartRevision(from)
            .setFragment(true)
            .build();
    RevisionWatch watch = new RevisionWatch();
    connection.await(
        connection
            .client()
            .request(connection.target(), "Watch", "Watch", WatchResponse.getDefaultInstance())
            .compose(
                call -> {
                  call.write(WatchRequest.newBuilder().setCreateRequest(create).build());
                  return call.response().onSuccess(watch::receive);
                }));
    return watch;
  }

  private void receive(GrpcClientResponse<Message, WatchResponse> response) {
    Context context = Vertx.currentContext();
    response.pause();
    response.handler(message -> received.add(new Received(message, "")));
    response.exceptionHandler(cause -> received.add(new Received(null, String.valueOf(cause))));
    response.endHandler(
        end ->
            received.add(new Received(null, response.status() + " " + response.statusMessage())));
    more = () -> context.runOnContext(run -> response.fetch(1));
    response.fetch(AHEAD);
  }

  /**
   * Returns the next revision; null if there is none within the time.
   *
   * @throws MemberException when the watch has ended, and may be opened again
   * @throws StartException when the next revision is compacted
   */
  @Nullable Revision next(long limitMs) {
    while (complete.isEmpty()) {
      Received next = poll(limitMs);
      if (next == null) {
        return null;
      }
      if (next.message() == null) {
        throw new MemberException("the source has ended the watch: " + next.end());
      }
      add(next.message());
      more.run();
    }
    return complete.remove();
  }

  private @Nullable Received poll(long limitMs) {
    try {
      return received.poll(limitMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new StartException("interrupted");
    }
  }

  /** Adds the changes of a message. */
  void add(WatchResponse message) {
    if (message.getCanceled()) {
      if (message.getCompactRevision() > 0) {
        throw new StartException(
            "the source is compacted at revision %d, and no longer has the next changes. %s"
                .formatted(message.getCompactRevision(), ImportCommand.BEGIN_AGAIN));
      }
      throw new MemberException("the source has cancelled the watch: " + message.getCancelReason());
    }
    for (Event event : message.getEventsList()) {
      if (!unfinished.isEmpty() && revision(unfinished) != event.getKv().getModRevision()) {
        finish();
      }
      unfinished.add(event);
    }
    if (!message.getFragment() && !unfinished.isEmpty()) {
      finish();
    }
  }

  private void finish() {
    complete.add(new Revision(revision(unfinished), unfinished));
    unfinished = new ArrayList<>();
  }

  private static long revision(List<Event> events) {
    return events.get(0).getKv().getModRevision();
  }
}
