package io.mooring.storage.rocksdb;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Records how much of RocksDB's manifest is durable, in order to detect truncation. RocksDB
 * mistakes a truncated manifest for one whose write was interrupted by a crash. It then opens the
 * older state and deletes all table files listed in the lost part. This can happen only if the
 * manifest contains several edits, as it does when an earlier release wrote it or several jobs
 * finished together. RocksDB itself rejects any other truncated manifest. Widths are in bytes.
 *
 * <pre>
 *   | manifest number 8 | its durable length 8 | CRC32C 4 |
 * </pre>
 *
 * <p>The mark is a lower bound, so it does not need to be synced. A mark that is missing, corrupt
 * or refers to an earlier manifest is ignored.
 */
final class ManifestMark {

  /** RocksDB ignores a file with this name. */
  static final String FILE = "durable-manifest";

  private static final String MANIFEST_PREFIX = "MANIFEST-";
  private static final int CHECKSUMMED_BYTES = 2 * Long.BYTES;
  private static final int BYTES = CHECKSUMMED_BYTES + Integer.BYTES;

  private final Path directory;

  ManifestMark(Path directory) {
    this.directory = directory;
  }

  /**
   * Rejects a manifest that is shorter than its recorded length. Called before RocksDB opens the
   * directory.
   */
  void check(RocksErrors errors) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.isRegularFile(file) || Files.size(file) != BYTES) {
      return;
    }
    ByteBuffer mark = ByteBuffer.wrap(Files.readAllBytes(file));
    long number = mark.getLong();
    long durableBytes = mark.getLong();
    Path manifest =
        directory.resolve(String.format(Locale.ROOT, "%s%06d", MANIFEST_PREFIX, number));
    if (Arrays.equals(mark.array(), encode(number, durableBytes))
        && Files.exists(manifest)
        && Files.size(manifest) < durableBytes) {
      throw errors.incomplete(
          "%s was truncated from %s to %s bytes"
              .formatted(manifest.getFileName(), durableBytes, Files.size(manifest)));
    }
  }

  /** Records the manifest's current length, which RocksDB has synced. Not thread-safe. */
  void update(RocksDB db) throws RocksDBException {
    RocksDB.LiveFiles live = db.getLiveFiles(false);
    for (String name : live.files) {
      int at = name.indexOf(MANIFEST_PREFIX);
      if (at >= 0) {
        write(Long.parseLong(name.substring(at + MANIFEST_PREFIX.length())), live.manifestFileSize);
      }
    }
  }

  /** Overwrites the file in place, which needs no free disk space. */
  private void write(long number, long durableBytes) {
    try (RandomAccessFile file = new RandomAccessFile(directory.resolve(FILE).toFile(), "rw")) {
      file.write(encode(number, durableBytes));
    } catch (IOException e) {
      // The previous mark is still valid, and RocksDB itself reports a failing disk.
    }
  }

  private static byte[] encode(long number, long durableBytes) {
    ByteBuffer mark = ByteBuffer.allocate(BYTES).putLong(number).putLong(durableBytes);
    CRC32C crc = new CRC32C();
    crc.update(mark.array(), 0, CHECKSUMMED_BYTES);
    return mark.putInt((int) crc.getValue()).array();
  }
}
