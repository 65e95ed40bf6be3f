package io.mooring.apply;

import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of one engine batch. Batches follow each other without a gap: {@code fromRevision} is
 * the revision of the view before, {@code view.revision()} the one after.
 *
 * @param fromRevision exclusive
 * @param view the view published with the batch
 * @param revisions ascending and immutable; empty if the batch changed no keys
 * @param unlisted null, unless the batch has too many events to list them all. Then this range has
 *     all changed keys, and their events must be read from the engine
 */
public record EventBatch(
    long fromRevision, View view, List<RevisionEvents> revisions, @Nullable KeyRange unlisted) {

  /** Creates a batch that lists all its events. */
  public EventBatch(long fromRevision, View view, List<RevisionEvents> revisions) {
    this(fromRevision, view, revisions, null);
  }
}
