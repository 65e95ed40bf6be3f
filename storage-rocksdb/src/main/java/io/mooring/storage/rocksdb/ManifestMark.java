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
 * Records how much of RocksDB's manifest is durable. RocksDB takes a manifest that was cut for one
 * that a crash has interrupted. It opens the older state, and deletes all table files that the lost
 * part names. That needs a manifest with several changes: one of an earlier release, or of jobs
 * that ended together. RocksDB itself refuses any other.
 *
 * <pre>
 *   | number of the manifest 8 | its durable length 8 | CRC32C 4 |
 * </pre>
 *
 * <p>The mark is a lower bound, so it needs no sync. One that is absent, damaged or of an earlier
 * manifest says nothing.
 */
final class ManifestMark {

  /** RocksDB leaves a file of this name alone. */
  static final String FILE = "durable-manifest";

  private static final String MANIFEST = "MANIFEST-";
  private static final int CHECKED_BYTES = 2 * Long.BYTES;
  private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

  private final Path directory;

  ManifestMark(Path directory) {
    this.directory = directory;
  }

  /** Refuses a manifest that is shorter than it was. Called before RocksDB opens the directory. */
  void check(RocksErrors errors) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.isRegularFile(file) || Files.size(file) != BYTES) {
      return;
    }
    ByteBuffer mark = ByteBuffer.wrap(Files.readAllBytes(file));
    long number = mark.getLong();
    long durableBytes = mark.getLong();
    Path manifest = directory.resolve(String.format(Locale.ROOT, "%s%06d", MANIFEST, number));
    if (Arrays.equals(mark.array(), encode(number, durableBytes))
        && Files.exists(manifest)
        && Files.size(manifest) < durableBytes) {
      throw errors.incomplete(
          "%s was truncated from %s to %s bytes"
              .formatted(manifest.getFileName(), durableBytes, Files.size(manifest)));
    }
  }

  /** Records the present length, which RocksDB has synced. One thread at a time. */
  void update(RocksDB db) throws RocksDBException {
    RocksDB.LiveFiles live = db.getLiveFiles(false);
    for (String name : live.files) {
      int at = name.indexOf(MANIFEST);
      if (at >= 0) {
        write(Long.parseLong(name.substring(at + MANIFEST.length())), live.manifestFileSize);
      }
    }
  }

  /** Writes in place, which needs no space. */
  private void write(long number, long durableBytes) {
    try (RandomAccessFile file = new RandomAccessFile(directory.resolve(FILE).toFile(), "rw")) {
      file.write(encode(number, durableBytes));
    } catch (IOException e) {
      // The earlier mark stays true, and RocksDB reports a disk that fails.
    }
  }

  private static byte[] encode(long number, long durableBytes) {
    ByteBuffer mark = ByteBuffer.allocate(BYTES).putLong(number).putLong(durableBytes);
    CRC32C crc = new CRC32C();
    crc.update(mark.array(), 0, CHECKED_BYTES);
    return mark.putInt((int) crc.getValue()).array();
  }
}
