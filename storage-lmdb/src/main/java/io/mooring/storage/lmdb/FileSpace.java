package io.mooring.storage.lmdb;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.OrderedStore.Sizes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/**
 * The space in LMDB's file and in its map, as a member must know it to refuse writes in time.
 *
 * <p>The file never shrinks, and cannot outgrow the map. Later commits reuse its free pages, but a
 * value larger than a page needs adjacent ones. So a store that has such values reports its other
 * free pages as scattered. It reads the {@link FreeList} only near the end of the disk or the map;
 * until then all free pages count as scattered, which stops no write.
 *
 * <p>{@link #committed} belongs to the writer thread, {@link #sizes} to any.
 */
final class FileSpace {

  private static final long MIB = 1 << 20;

  /** What deletes need of the map: too little for puts, and enough for the alarm to end later. */
  private static final long DELETE_BYTES = 48 * MIB;

  /** Map beyond the file of a store that has filled its own, to replay the log and to delete. */
  private static final long EXTRA_MAP_BYTES = 512 * MIB;

  /** The free list is read while the file can grow by less than this. */
  private static final long NEAR_END_BYTES = 1024 * MIB;

  /** Pages count as adjacent if a value of this size fits, and the largest since the start. */
  private static final long LARGE_VALUE_BYTES = MIB;

  /** The list takes 1/512 of the free space, and is read after changes of twice its size. */
  private static final int CHANGED_PART = 256;

  /** Counts as changed by any commit, for the pages that it copies. */
  private static final long COMMIT_BYTES = MIB;

  /** All pages, those with rows, and the free ones that any of the store's values can use. */
  private record Pages(long fileBytes, long usedBytes, long adjacentBytes) {}

  private final Path data;
  private final int pageBytes;
  private final long limitBytes;
  private final long mapBytes;

  private volatile Pages pages = new Pages(0, 0, 0);
  private long largestValueBytes = LARGE_VALUE_BYTES;

  /** By how much the store has changed since the list was read. */
  private long changedBytes;

  /**
   * Begins with an empty store.
   *
   * @param limitBytes the option {@code map-bytes}, as far as the system has granted it
   * @param mapBytes the size of the map, from {@link #mapBytes}
   */
  FileSpace(Path directory, int pageBytes, long limitBytes, long mapBytes) {
    this.data = DataFile.in(directory);
    this.pageBytes = pageBytes;
    this.limitBytes = limitBytes;
    this.mapBytes = mapBytes;
  }

  /** Returns the size of the map for a limit: the limit, unless the store has filled it. */
  static long mapBytes(Path directory, long limitBytes) {
    long fileBytes = fileBytes(DataFile.in(directory));
    boolean filled = fileBytes > 0 && fileBytes + DELETE_BYTES > limitBytes;
    return filled ? fileBytes + EXTRA_MAP_BYTES : limitBytes;
  }

  /**
   * Takes the state after a commit, or at the start. No write transaction is open.
   *
   * @param writtenBytes the values of the commit together
   * @param largestBytes the largest of them
   */
  void committed(Databases.Usage usage, long writtenBytes, long largestBytes) {
    Pages before = pages;
    largestValueBytes = Math.max(largestValueBytes, largestBytes);
    changedBytes +=
        COMMIT_BYTES + Math.max(writtenBytes, Math.abs(usage.bytes() - before.usedBytes));
    long fileBytes = fileBytes(data);
    long freeBytes = Math.max(0, fileBytes - usage.bytes());
    long adjacentBytes;
    if (!usage.hasLargeValues()) {
      adjacentBytes = freeBytes;
      changedBytes = fileBytes; // the first large value makes the list due
    } else if (!isNearEnd(fileBytes)) {
      adjacentBytes = 0;
      changedBytes = fileBytes;
    } else if (changedBytes < freeBytes / CHANGED_PART) {
      adjacentBytes = Math.max(0, before.adjacentBytes - writtenBytes);
    } else {
      adjacentBytes = readAdjacentBytes();
      changedBytes = 0;
    }
    pages = new Pages(fileBytes, usage.bytes(), adjacentBytes);
  }

  private boolean isNearEnd(long fileBytes) {
    return maxBytes(fileBytes) - fileBytes < NEAR_END_BYTES
        || data.toFile().getUsableSpace() < NEAR_END_BYTES;
  }

  private long readAdjacentBytes() {
    try {
      return FreeList.bytesFor(largestValueBytes, data, pageBytes);
    } catch (IOException | ArithmeticException e) {
      // It is only an estimate.
      LoggerFactory.getLogger(FileSpace.class)
          .warn(
              "cannot read the free list of {}; treating all free pages as fragmented: {}",
              data,
              e.getMessage());
      return 0;
    }
  }

  /** Returns the sizes after the last commit. Event loops call it, so it must not ask the disk. */
  Sizes sizes() {
    Pages now = pages;
    long fileBytes = now.fileBytes;
    long scatteredBytes = Math.max(0, fileBytes - now.usedBytes - now.adjacentBytes);
    return new Sizes(fileBytes, now.usedBytes, 0, 0, scatteredBytes, maxBytes(fileBytes));
  }

  /** The extra map of a store that has filled its own is for deletes, and not for new data. */
  private long maxBytes(long fileBytes) {
    return Math.min(mapBytes, Math.max(limitBytes, fileBytes + DELETE_BYTES));
  }

  /** Where the file is as large as the map, only the part up to its last page counts. */
  private static long fileBytes(Path data) {
    try {
      if (OperatingSystem.EXTENDS_MAPPED_FILES) {
        return FreeList.bytesToLastPage(data);
      }
      return Files.exists(data) ? Files.size(data) : 0;
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO, "cannot read the size of " + data + ": " + e, e);
    }
  }
}
