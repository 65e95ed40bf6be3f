package io.mooring.backup;

import io.mooring.api.os.ByteOrderMark;
import io.mooring.backup.bolt.BoltException;
import io.mooring.backup.bolt.BoltReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes files that were passed by mistake instead of a backup, so that they are not reported
 * as corrupt.
 */
final class NonBackupFiles {

  /**
   * A backup has a recognizable page within this many bytes, even if its first pages were
   * destroyed.
   */
  private static final int EXAMINED_BYTES = 4 << 20;

  /** An archive format, identified by the magic bytes at an offset. */
  private record Archive(String name, int offset, String magicHex) {
    boolean matches(byte[] beginning) {
      byte[] magic = HexFormat.of().parseHex(magicHex);
      int end = offset + magic.length;
      return beginning.length >= end
          && Arrays.equals(beginning, offset, end, magic, 0, magic.length);
    }
  }

  private static final List<Archive> ARCHIVES =
      List.of(
          new Archive("gzip", 0, "1f8b08"),
          new Archive("zip", 0, "504b0304"),
          new Archive("zstd", 0, "28b52ffd"),
          new Archive("xz", 0, "fd377a585a00"),
          new Archive("bzip2", 4, "314159265359"),
          new Archive("7z", 0, "377abcaf271c"),
          new Archive("tar", 257, "7573746172"));

  private NonBackupFiles() {}

  /**
   * Describes a file that is not a backup. Returns null for a backup, even a corrupt one. Blocks.
   */
  static @Nullable String describe(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      return "it is a directory; a backup is a single file written by mooring snapshot save";
    }
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      return "it is a pipe or a device; a backup must be a regular file, because it is read more"
          + " than once";
    }
    byte[] beginning;
    try (InputStream in = Files.newInputStream(file)) {
      beginning = in.readNBytes(EXAMINED_BYTES);
    }
    if (beginning.length == 0) {
      return "it is empty";
    }
    // Check for archives first, because an uncompressed archive exposes the pages of the files in
    // it.
    for (Archive archive : ARCHIVES) {
      if (archive.matches(beginning)) {
        return "it is a " + archive.name + " archive; unpack it first";
      }
    }
    if (!BoltReader.hasPage(beginning)) {
      return isText(beginning) ? "it is a text file" : "it is not in bbolt format";
    }
    return hasOtherBuckets(file) ? "it is another program's bbolt database" : null;
  }

  private static boolean isText(byte[] bytes) {
    for (byte each : ByteOrderMark.remove(bytes)) {
      if (each >= 0 && each < ' ' && !Character.isWhitespace(each)) {
        return false;
      }
    }
    return true;
  }

  private static boolean hasOtherBuckets(Path file) throws IOException {
    try (BoltReader database = BoltReader.open(file)) {
      List<String> buckets = database.buckets();
      return !buckets.isEmpty() && !buckets.contains("key") && !buckets.contains("meta");
    } catch (BoltException corrupt) {
      return false; // the subsequent read reports the corruption
    }
  }
}
