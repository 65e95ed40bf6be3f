package io.mooring.api.storage;

/**
 * An engine's position after a commit. It is stored as part of that commit, and never derived from
 * the data that survived a crash.
 *
 * @param appliedIndex the log index of the last applied entry, or 0 if there is none
 * @param appliedTerm the term of that entry
 * @param revision the current main revision, which is 1 in an empty store
 * @param compactRevision the lowest readable revision, or -1 if the store has never been compacted
 * @param keyCount the number of keys that exist at {@code revision}
 * @param logicalBytes the total key and payload size of all retained versions. It decreases when
 *     the engine reclaims compacted versions, and has the same meaning in every engine
 */
public record EngineState(
    long appliedIndex,
    long appliedTerm,
    long revision,
    long compactRevision,
    long keyCount,
    long logicalBytes) {

  /** The state of a store that has never been written to. */
  public static final EngineState EMPTY = new EngineState(0, 0, 1, -1, 0, 0);

  /** Returns a copy with a different byte count, for example after reclaiming versions. */
  public EngineState withLogicalBytes(long newLogicalBytes) {
    return new EngineState(
        appliedIndex, appliedTerm, revision, compactRevision, keyCount, newLogicalBytes);
  }
}
