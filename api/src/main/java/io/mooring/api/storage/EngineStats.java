package io.mooring.api.storage;

/**
 * Statistics of an engine, for operators and for the alarm NOSPACE.
 *
 * <p>Later releases may add components, and keep every constructor. Read it by its accessors, not
 * by a record pattern.
 *
 * @param diskBytes bytes allocated on disk, 0 for none
 * @param diskBytesInUse the part of them that holds live pages or files
 * @param diskGrowthBytes by how much the files may grow until everything committed is written and
 *     merged; negative when they have free room for more
 * @param heapBytes estimate of the heap that the engine uses
 * @param backlogEntries commits that the background writer has not made durable
 * @param backlogBytes size of those commits
 * @param removedVersions versions that compaction has removed since the engine was opened,
 *     tombstones included
 * @param openSnapshots snapshots that are not closed yet
 * @param diskBytesScattered the part of the free space inside the files that a large value cannot
 *     use, because it is in small pieces; {@code diskGrowthBytes} counts it as free
 * @param maxDiskBytes the size beyond which the files cannot grow on any disk; {@link
 *     Long#MAX_VALUE} for no limit. A member treats it like the end of a disk
 */
public record EngineStats(
    long diskBytes,
    long diskBytesInUse,
    long diskGrowthBytes,
    long heapBytes,
    long backlogEntries,
    long backlogBytes,
    long removedVersions,
    int openSnapshots,
    long diskBytesScattered,
    long maxDiskBytes) {

  /** Statistics of an engine that can use all its free space, and that only the disk limits. */
  public EngineStats(
      long diskBytes,
      long diskBytesInUse,
      long diskGrowthBytes,
      long heapBytes,
      long backlogEntries,
      long backlogBytes,
      long removedVersions,
      int openSnapshots) {
    this(
        diskBytes,
        diskBytesInUse,
        diskGrowthBytes,
        heapBytes,
        backlogEntries,
        backlogBytes,
        removedVersions,
        openSnapshots,
        0,
        Long.MAX_VALUE);
  }
}
