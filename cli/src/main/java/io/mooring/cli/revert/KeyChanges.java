package io.mooring.cli.revert;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchProgressRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.base.StartupException;
import io.mooring.cli.command.SafeText;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Internals;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.StreamingCall;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.PrintStream;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds the changes to one key, newest first, using only etcd's API. A read shows when a key was
 * last written, but not when a missing key was deleted, so the key's deletions are replayed once
 * with a watch. Not thread-safe, and the methods block.
 */
final class KeyChanges {

  /**
   * A put or a delete.
   *
   * @param written null for a delete
   */
  record Change(long revision, @Nullable KeyValue written) {}

  /** How often to resend the progress request, which etcd drops while a watch is catching up. */
  private static final long PROGRESS_INTERVAL_MS = 20;

  /** The watch ID in the response to a progress request. */
  private static final long ALL_WATCHES = -1;

  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  /** The suffix for messages about compacted history. */
  static final String USE_BACKUP =
      "; to restore older versions from a backup, use: mooring revert --from FILE";

  private final RemoteCluster cluster;
  private final Bytes key;
  private final PrintStream err;
  private @Nullable NavigableSet<Long> deletions;
  private long oldestRevision = 1;

  KeyChanges(RemoteCluster cluster, Bytes key, PrintStream err) {
    this.cluster = cluster;
    this.key = key;
    this.err = err;
  }

  /** Returns the message for a key that has no retained versions. */
  String notFoundMessage() {
    String none =
        "no such key, and no earlier version of it was found: " + SafeText.of(key.toArray());
    return isCompacted()
        ? none + "\nmooring: the history begins at revision " + oldestRevision + USE_BACKUP
        : none;
  }

  /**
   * Returns whether the search for deletions reached a compaction, so older ones may be missing.
   */
  boolean isCompacted() {
    return oldestRevision > 1;
  }

  /**
   * Returns the last change at or before a revision, or null if none is retained.
   *
   * @param revision must not exceed the revision of any earlier call
   * @throws MooringException {@code COMPACTED} if the revision has been compacted
   */
  @Nullable Change lastChangeUpTo(long revision) {
    KeyValue found = readAt(revision);
    if (found != null) {
      return new Change(found.modRevision(), found);
    }
    if (deletions == null) {
      deletions = readDeletions(revision);
    }
    Long deleted = deletions.floor(revision);
    return deleted == null ? null : new Change(deleted, null);
  }

  /**
   * Returns the key as of a revision, or null if it did not exist.
   *
   * @throws MooringException {@code COMPACTED} if the revision has been compacted
   */
  @Nullable KeyValue readAt(long revision) {
    Get get = Get.of(KeyRange.key(key)).atRevision(revision);
    return cluster.client().blocking().execute(get).first().orElse(null);
  }

  private NavigableSet<Long> readDeletions(long upTo) {
    if (!supportsOrderedProgress()) {
      err.println(
          "mooring: deletions and the versions before them are omitted; listing them requires"
              + " etcd 3.4.31, 3.5.13 or later");
      return new TreeSet<>();
    }
    long deadlineNs = System.nanoTime() + cluster.transport().timeout().toNanos();
    while (true) {
      Replay replay = new Replay(upTo);
      long compactRevision = replay.run(oldestRevision, deadlineNs);
      if (compactRevision == 0) {
        return replay.revisions;
      }
      oldestRevision = Math.max(compactRevision, oldestRevision + 1);
    }
  }

  private boolean supportsOrderedProgress() {
    try {
      return Internals.sendsProgressInOrder(
          BlockingClient.await(cluster.client().cluster().status()).version());
    } catch (MooringException e) {
      if (e.reason() != MooringException.Reason.PERMISSION_DENIED) {
        throw e;
      }
      return true; // only sufficiently recent versions require a permission for this call
    }
  }

  /**
   * A watch that ends as soon as it has caught up. The client's regular watches request progress
   * only every few seconds. The observer methods run on the event loop.
   */
  private final class Replay implements StreamingCall.Observer<WatchResponse> {

    final NavigableSet<Long> revisions = new TreeSet<>();
    private final CompletableFuture<Long> result = new CompletableFuture<>();
    private final long upTo;
    private volatile boolean created;

    Replay(long upTo) {
      this.upTo = upTo;
    }

    /**
     * Collects the deletions since {@code from}. Returns 0 on success, or the compaction revision
     * if {@code from} has been compacted.
     */
    long run(long from, long deadlineNs) {
      WatchCreateRequest.Builder create =
          WatchCreateRequest.newBuilder()
              .setKey(ByteString.copyFrom(key.toArray()))
              .setStartRevision(from)
              .addFilters(WatchCreateRequest.FilterType.NOPUT);
      var stream = cluster.transport().stream(Rpc.WATCH, this);
      try {
        stream.send(WatchRequest.newBuilder().setCreateRequest(create).build());
        while (!result.isDone()) {
          if (System.nanoTime() - deadlineNs > 0) {
            throw new StartupException(
                "timed out searching for deletions of the key; increase --command-timeout");
          }
          if (created) {
            stream.send(PROGRESS);
          }
          cluster.pause(PROGRESS_INTERVAL_MS);
        }
        return cluster.await(result);
      } finally {
        stream.cancel();
      }
    }

    @Override
    public void onMessage(WatchResponse response) {
      if (result.isDone()) {
        return;
      }
      if (response.getCompactRevision() != 0) {
        result.complete(response.getCompactRevision());
      } else if (response.getCanceled()) {
        fail("the member canceled the watch: " + response.getCancelReason());
      } else if (response.getCreated()) {
        created = true;
      } else if (response.getEventsCount() > 0) {
        response.getEventsList().forEach(event -> revisions.add(event.getKv().getModRevision()));
      } else if (response.getWatchId() == ALL_WATCHES
          && response.getHeader().getRevision() >= upTo) {
        result.complete(0L);
      }
    }

    @Override
    public void onEnd(@Nullable MooringException error) {
      if (error == null) {
        fail("the member closed the watch");
      } else {
        result.completeExceptionally(error);
      }
    }

    private void fail(String reason) {
      result.completeExceptionally(new MooringException(MooringException.Reason.REFUSED, reason));
    }
  }
}
