package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.error.MooringError;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.client.MooringException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether an unreadable revision was compacted, or skipped by a restore or recovery. A
 * read fails with the same error in both cases, but a canceled watch has room for a reason.
 */
final class GapProbe implements StreamingCall.Observer<WatchResponse> {

  private final CompletableFuture<Boolean> skipped = new CompletableFuture<>();

  private GapProbe() {}

  /** Returns whether the revision was skipped. A read at it must have failed as compacted. */
  static CompletableFuture<Boolean> wasSkipped(Transport transport, ByteString key, long revision) {
    GapProbe probe = new GapProbe();
    var stream = transport.stream(Rpc.WATCH, probe);
    var create = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(revision);
    stream.send(WatchRequest.newBuilder().setCreateRequest(create).build());
    return probe.skipped.whenComplete((_, _) -> stream.cancel());
  }

  @Override
  public void onMessage(WatchResponse response) {
    // A member that has not applied the compaction yet sends the write's own event instead.
    if (response.getCanceled() || !response.getCreated()) {
      skipped.complete(
          MooringError.of(response.getCancelReason()).orElse(null)
              == MooringError.REVISION_SKIPPED);
    }
  }

  @Override
  public void onEnd(@Nullable MooringException error) {
    skipped.completeExceptionally(
        error != null
            ? error
            : new MooringException(MooringException.Reason.UNAVAILABLE, "the watch was closed"));
  }
}
