package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The up-to-date file, which says that the state at an index included everything that the leader
 * had applied by a certain time. Older releases ignore it. All methods block.
 *
 * <pre>
 *   format=1
 *   index=0000000000000001207
 *   unix-ms=0000001799524459000
 * </pre>
 *
 * <p>The file has a fixed size and is overwritten in place, so updating it needs no free space. It
 * is not synced, because a lost update only makes the state appear older than it is.
 */
public record StateAgeFile(long index, long unixMs) {

  private static final String FORMAT = "1";

  /** Reads a data directory's file, or returns null if it is missing, unreadable or newer. */
  public static @Nullable StateAgeFile read(Path root) {
    try {
      Map<String, String> values = StateFile.read(DataFile.STATE_AGE.in(root)).values();
      if (!FORMAT.equals(values.get("format"))) {
        return null;
      }
      return new StateAgeFile(
          Long.parseLong(values.getOrDefault("index", "")),
          Long.parseLong(values.getOrDefault("unix-ms", "")));
    } catch (IOException | NumberFormatException e) {
      return null;
    }
  }

  /** Creates or overwrites a data directory's file. */
  public void write(Path root) throws IOException {
    StateFile file =
        new StateFile()
            .add("format", FORMAT)
            .add("index", padded(index))
            .add("unix-ms", padded(unixMs));
    try (FileChannel channel =
        FileChannel.open(
            DataFile.STATE_AGE.in(root),
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            FileModes.privateFile())) {
      ByteBuffer bytes = ByteBuffer.wrap(file.bytes());
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    }
  }

  private static String padded(long number) {
    return String.format(Locale.ROOT, "%019d", number);
  }
}
