package io.mooring.apply;

import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of one engine batch. Batches are contiguous: {@code fromRevision} is the revision
 * before the batch, and {@code view.revision()} is the revision after it.
 *
 * @param fromRevision exclusive
 * @param view the view published with the batch
 * @param revisions ascending and immutable; empty if the batch changed no keys
 * @param unlisted null unless the batch has too many events to list. In that case this range covers
 *     all changed keys, and their events must be read from the engine
 * @param unlistedCause the cause of the deletes in {@code unlisted}
 */
public record EventBatch(
    long fromRevision,
    View view,
    List<RevisionEvents> revisions,
    @Nullable KeyRange unlisted,
    DeleteCause unlistedCause) {

  /** Creates a batch that lists all its events. */
  public EventBatch(long fromRevision, View view, List<RevisionEvents> revisions) {
    this(fromRevision, view, revisions, null, DeleteCause.UNKNOWN);
  }
}
