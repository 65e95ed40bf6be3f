package io.mooring.verify;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.VersionReader;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A change cursor that fails instead of skipping a lost change. Every revision above the compact
 * revision has at least one change, except in {@link RevisionGaps}, and the changes within a
 * revision are numbered consecutively from 0. The compact revision itself may be missing any of its
 * changes, because etcd removes some.
 *
 * <p>The numbering cannot reveal the loss of only the last changes of a revision. The engines' page
 * and block checks detect that case, as does {@link ContentCheck}.
 */
public final class GapCheckingCursor implements ChangeCursor {

  private final VersionReader reader;
  private final ChangeCursor changes;
  private final long toMain;
  private final LongSupplier oldestRevision;

  // The next change must have this revision, or be the first change of the next main revision.
  private long main;
  private int sub;

  private GapCheckingCursor(
      VersionReader reader, Revision from, long toMain, LongSupplier oldestRevision) {
    this.reader = reader;
    this.changes = reader.changes(from, toMain);
    this.toMain = toMain;
    this.oldestRevision = oldestRevision;
    this.main = from.main();
    this.sub = from.sub();
  }

  /**
   * Opens and wraps {@link VersionReader#changes}. At a gap, {@link #next} throws the exception
   * created by {@link StoreCorruption}.
   *
   * @param toMain must not exceed the reader's revision
   * @param oldestRevision returns the compact revision, or a lower revision whose pin is intact. It
   *     is evaluated when a gap is found, because a pin may break during the read
   */
  public static ChangeCursor of(
      VersionReader reader, Revision from, long toMain, LongSupplier oldestRevision) {
    return new GapCheckingCursor(reader, from, toMain, oldestRevision);
  }

  @Override
  public boolean next() {
    if (!changes.next()) {
      if (!isCompleteThrough(toMain)) {
        throw StoreCorruption.exception("its history is missing the revisions after " + lastMain());
      }
      return false;
    }
    long foundMain = changes.modRevision();
    int foundSub = changes.modSub();
    if (!isValidSuccessor(foundMain, foundSub)) {
      throw StoreCorruption.exception(
          "its history continues at revision %s.%s instead of %s.%s"
              .formatted(foundMain, foundSub, main, sub));
    }
    main = foundMain;
    sub = foundSub + 1;
    return true;
  }

  private boolean isValidSuccessor(long foundMain, int foundSub) {
    if (foundMain == main) {
      return foundSub == sub || (foundSub > sub && main <= gapsAllowedThrough());
    }
    long lastSkipped = foundSub == 0 ? foundMain - 1 : foundMain;
    return foundMain > main && isCompleteThrough(lastSkipped);
  }

  /** Returns whether no revision up to the given one needs a change that has not been seen. */
  private boolean isCompleteThrough(long revision) {
    if (revision <= lastMain()) {
      return true;
    }
    long complete = Math.max(lastMain(), gapsAllowedThrough());
    return revision <= complete || RevisionGaps.of(reader).count(complete, revision) == 0;
  }

  /** Returns the highest main revision for which no more changes are required. */
  private long lastMain() {
    return sub == 0 ? main - 1 : main;
  }

  private long gapsAllowedThrough() {
    return Math.max(1, oldestRevision.getAsLong());
  }

  @Override
  public boolean tombstone() {
    return changes.tombstone();
  }

  @Override
  public ByteBuffer key() {
    return changes.key();
  }

  @Override
  public long createRevision() {
    return changes.createRevision();
  }

  @Override
  public long modRevision() {
    return changes.modRevision();
  }

  @Override
  public int modSub() {
    return changes.modSub();
  }

  @Override
  public long version() {
    return changes.version();
  }

  @Override
  public long leaseId() {
    return changes.leaseId();
  }

  @Override
  public ByteBuffer payload() {
    return changes.payload();
  }

  @Override
  public byte @Nullable [] previousPayload(VersionReader reader) {
    return changes.previousPayload(reader);
  }

  @Override
  public void close() {
    changes.close();
  }
}
