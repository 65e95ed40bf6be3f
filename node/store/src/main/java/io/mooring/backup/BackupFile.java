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
 * Whole-file checks for a backup. {@code snapshot save} appends the database's SHA-256, so the file
 * size is a multiple of the sector size plus 32 bytes. A database copied from a data directory has
 * no such hash.
 */
public final class BackupFile {

  private static final int HASH_BYTES = 32;
  private static final int SECTOR_BYTES = 512;
  private static final int READ_BYTES = 1 << 20;

  private BackupFile() {}

  /**
   * Checks that a file is a backup, though possibly a corrupt one.
   *
   * @throws IOException if it is not a backup or cannot be read. The message gives the reason but
   *     not the file name
   */
  public static void checkIsBackup(Path file) throws IOException {
    String description;
    try {
      description = NonBackupFiles.describe(file);
    } catch (NoSuchFileException e) {
      throw new IOException("no such file", e);
    } catch (AccessDeniedException e) {
      throw new IOException("permission denied", e);
    }
    if (description != null) {
      throw new IOException("not a backup: " + description);
    }
  }

  /** Computes the SHA-256 of a database, excluding the trailing hash if there is one. */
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
   * Verifies the file's trailing hash against its content.
   *
   * @param computed the file's {@link #digest}
   * @throws IOException if the hash is missing or does not match. The message names the first
   *     corrupt page, if one can be identified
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
                  locateCorruption(file)));
    }
  }

  private static String locateCorruption(Path file) throws IOException {
    try (BoltReader database = BoltReader.open(file)) {
      database.verify();
      return "all pages are well-formed, so a key, a value or the hash itself was modified";
    } catch (BoltException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
