package io.mooring.backup;

import io.mooring.api.util.Digests;
import io.mooring.backup.bolt.BoltException;
import io.mooring.backup.bolt.BoltReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Checks a file as a whole. {@code snapshot save} appends the SHA-256 of the database, so the file
 * is 32 bytes longer than a number of disk sectors. A database that was copied out of a data
 * directory has no such hash.
 */
public final class BackupFile {

  private static final int HASH_BYTES = 32;
  private static final int SECTOR_BYTES = 512;
  private static final int READ_BYTES = 1 << 20;

  private BackupFile() {}

  /**
   * Checks that a file is a backup, which may still be damaged.
   *
   * @throws IOException says what else it is, or why it cannot be read; without the file's name
   */
  public static void checkIsBackup(Path file) throws IOException {
    String other;
    try {
      other = ForeignFiles.describe(file);
    } catch (NoSuchFileException e) {
      throw new IOException("no such file", e);
    } catch (AccessDeniedException e) {
      throw new IOException("permission denied", e);
    }
    if (other != null) {
      throw new IOException("not a backup: " + other);
    }
  }

  /** Computes the SHA-256 of a database. The hash behind it, if there is one, does not count. */
  public static byte[] digest(Path file) throws IOException {
    long size = Files.size(file);
    MessageDigest digest = Digests.sha256();
    try (InputStream in = Files.newInputStream(file)) {
      byte[] buffer = new byte[READ_BYTES];
      long left = hasHash(size) ? size - HASH_BYTES : size;
      while (left > 0) {
        int count = in.read(buffer, 0, (int) Math.min(left, READ_BYTES));
        if (count < 0) {
          throw new IOException("the file was truncated while it was being read");
        }
        digest.update(buffer, 0, count);
        left -= count;
      }
    }
    return digest.digest();
  }

  private static boolean hasHash(long size) {
    return size % SECTOR_BYTES == HASH_BYTES;
  }

  /**
   * Compares the hash at the end of a file with its content.
   *
   * @param computed the {@link #digest} of the file
   * @throws IOException when there is no hash, or another one; the message names the first damaged
   *     page, if the damage is visible in one
   */
  public static void checkHash(Path file, byte[] computed) throws IOException {
    long size = Files.size(file);
    if (!hasHash(size)) {
      throw new IOException(
          "snapshot missing hash but --skip-hash-check=false: invalid backup size ("
              + size
              + " bytes): the file is truncated or was copied from a data directory; use mooring"
              + " snapshot save");
    }
    byte[] expected;
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(size - HASH_BYTES);
      expected = in.readNBytes(HASH_BYTES);
    }
    if (!MessageDigest.isEqual(expected, computed)) {
      throw new IOException(
          "expected sha256 %s, got %s; %s"
              .formatted(
                  HexFormat.of().formatHex(expected),
                  HexFormat.of().formatHex(computed),
                  place(file)));
    }
  }

  private static String place(Path file) throws IOException {
    try (BoltReader database = BoltReader.open(file)) {
      database.verify();
      return "all pages are well-formed, so a key, a value or the hash itself was modified";
    } catch (BoltException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
