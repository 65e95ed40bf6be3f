package io.mooring.storage.lmdb;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.OrderedStore.Sizes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/**
 * Tracks the space in LMDB's file and memory map, so that a member can reject writes before the
 * space runs out.
 *
 * <p>The file never shrinks and cannot outgrow the map. Later commits reuse its free pages, but a
 * value larger than a page needs contiguous pages. A store that contains such values therefore
 * reports its remaining free pages as fragmented ({@code scatteredBytes}). The {@link FreeList} is
 * read only when the disk or the map is nearly full. Until then, all free pages count as
 * fragmented, which does not block any write.
 *
 * <p>Only the writer thread calls {@link #onCommit}. Any thread may call {@link #sizes}.
 */
final class FileSpace {

  private static final long MIB = 1 << 20;

  /**
   * Map headroom that deletes need. It is too small to admit puts, but large enough for the alarm
   * to clear later.
   */
  private static final long DELETE_HEADROOM_BYTES = 48 * MIB;

  /**
   * Space mapped beyond the end of the file once a store has filled its map, so that it can replay
   * the Raft log and delete keys.
   */
  private static final long EXTRA_MAP_BYTES = 512 * MIB;

  /** The free list is read only while the file has less than this much room to grow. */
  private static final long NEARLY_FULL_BYTES = 1024 * MIB;

  /**
   * A run of free pages counts as contiguous if it can hold a value of this size, or the largest
   * value written since startup if that is larger.
   */
  private static final long LARGE_VALUE_BYTES = MIB;

  /**
   * Reread the free list once the changed bytes reach 1/256 of the free space, which is twice the
   * size of the list itself.
   */
  private static final int REREAD_DIVISOR = 256;

  /** Added to the changed bytes for every commit, to account for the pages that it copies. */
  private static final long COMMIT_OVERHEAD_BYTES = MIB;

  /**
   * The total sizes of all pages, of the pages that contain rows, and of the runs of free pages
   * that are long enough for the store's largest value.
   */
  private record Pages(long fileBytes, long usedBytes, long contiguousBytes) {}

  private final Path dataFile;
  private final int pageBytes;
  private final long limitBytes;
  private final long mapBytes;

  private volatile Pages pages = new Pages(0, 0, 0);
  private long largestValueBytes = LARGE_VALUE_BYTES;

  /** How much the store has changed since the free list was last read. */
  private long changedBytes;

  /**
   * Creates a tracker that initially reports an empty store.
   *
   * @param limitBytes the {@code map-bytes} option, reduced to what the OS granted
   * @param mapBytes the size of the map, from {@link #mapBytes}
   */
  FileSpace(Path directory, int pageBytes, long limitBytes, long mapBytes) {
    this.dataFile = LmdbDataFile.pathIn(directory);
    this.pageBytes = pageBytes;
    this.limitBytes = limitBytes;
    this.mapBytes = mapBytes;
  }

  /**
   * Returns the size to map: {@code limitBytes}, or the file size plus {@link #EXTRA_MAP_BYTES} if
   * the file has nearly reached that limit.
   */
  static long mapBytes(Path directory, long limitBytes) {
    long fileBytes = fileBytes(LmdbDataFile.pathIn(directory));
    boolean filled = fileBytes > 0 && fileBytes + DELETE_HEADROOM_BYTES > limitBytes;
    return filled ? fileBytes + EXTRA_MAP_BYTES : limitBytes;
  }

  /**
   * Updates the sizes after a commit or at startup. No write transaction may be open.
   *
   * @param writtenBytes the total size of the commit's values
   * @param largestBytes the size of its largest value
   */
  void onCommit(LmdbDatabases.Usage usage, long writtenBytes, long largestBytes) {
    Pages before = pages;
    largestValueBytes = Math.max(largestValueBytes, largestBytes);
    changedBytes +=
        COMMIT_OVERHEAD_BYTES + Math.max(writtenBytes, Math.abs(usage.bytes() - before.usedBytes));
    long fileBytes = fileBytes(dataFile);
    long freeBytes = Math.max(0, fileBytes - usage.bytes());
    long contiguousBytes;
    if (!usage.hasLargeValues()) {
      contiguousBytes = freeBytes;
      changedBytes = fileBytes; // forces a free list read after the first large value
    } else if (!isNearlyFull(fileBytes)) {
      contiguousBytes = 0;
      changedBytes = fileBytes;
    } else if (changedBytes < freeBytes / REREAD_DIVISOR) {
      contiguousBytes = Math.max(0, before.contiguousBytes - writtenBytes);
    } else {
      contiguousBytes = readContiguousBytes();
      changedBytes = 0;
    }
    pages = new Pages(fileBytes, usage.bytes(), contiguousBytes);
  }

  private boolean isNearlyFull(long fileBytes) {
    return maxBytes(fileBytes) - fileBytes < NEARLY_FULL_BYTES
        || dataFile.toFile().getUsableSpace() < NEARLY_FULL_BYTES;
  }

  private long readContiguousBytes() {
    try {
      return FreeList.usableBytesFor(largestValueBytes, dataFile, pageBytes);
    } catch (IOException | ArithmeticException e) {
      // The result is only an estimate, so this is not fatal.
      LoggerFactory.getLogger(FileSpace.class)
          .warn(
              "cannot read the free list of {}; treating all free pages as fragmented: {}",
              dataFile,
              e.getMessage());
      return 0;
    }
  }

  /**
   * Returns the sizes as of the last commit. Event loops call this, so it must not access the disk.
   */
  Sizes sizes() {
    Pages current = pages;
    long fileBytes = current.fileBytes;
    long scatteredBytes = Math.max(0, fileBytes - current.usedBytes - current.contiguousBytes);
    return new Sizes(fileBytes, current.usedBytes, 0, 0, scatteredBytes, maxBytes(fileBytes));
  }

  /**
   * Returns the maximum file size to report. It excludes most of {@link #EXTRA_MAP_BYTES}, which is
   * meant for deletes and not for new data.
   */
  private long maxBytes(long fileBytes) {
    return Math.min(mapBytes, Math.max(limitBytes, fileBytes + DELETE_HEADROOM_BYTES));
  }

  /**
   * Returns the file size. On systems that extend the file to the size of the map, only the part up
   * to the last page counts.
   */
  private static long fileBytes(Path dataFile) {
    try {
      if (OperatingSystem.EXTENDS_MAPPED_FILES) {
        return FreeList.bytesToLastPage(dataFile);
      }
      return Files.exists(dataFile) ? Files.size(dataFile) : 0;
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO, "cannot read the size of " + dataFile + ": " + e, e);
    }
  }
}
