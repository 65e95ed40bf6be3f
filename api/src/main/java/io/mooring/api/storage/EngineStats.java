package io.mooring.api.storage;

/**
 * Engine statistics, for operators and for the NOSPACE alarm.
 *
 * <p>Later releases may add components, but will keep every constructor. Read an instance through
 * its accessors rather than a record pattern.
 *
 * @param diskBytes the bytes allocated on disk, or 0 if there are none
 * @param diskBytesInUse the part of {@code diskBytes} that contains live pages or files
 * @param diskGrowthBytes how much the files may grow before all committed data is written and
 *     merged; negative if they have free space to spare
 * @param heapBytes the engine's estimated heap usage
 * @param backlogEntries the number of commits that the background writer has not yet made durable
 * @param backlogBytes the size of those commits
 * @param removedVersions the number of versions, including tombstones, that compaction has removed
 *     since the engine was opened
 * @param openSnapshots the number of snapshots that have not been closed
 * @param diskBytesScattered the free space inside the files that is too fragmented for large
 *     values; {@code diskGrowthBytes} counts it as free
 * @param maxDiskBytes the maximum size of the files regardless of the disk, or {@link
 *     Long#MAX_VALUE} for no limit. A member treats reaching it like a full disk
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

  /**
   * Creates statistics for an engine that can use all of its free space and is limited only by the
   * disk.
   */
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
