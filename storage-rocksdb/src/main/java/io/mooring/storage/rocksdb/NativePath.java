package io.mooring.storage.rocksdb;

import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The name by which RocksDB reaches a directory. RocksJava passes a path in JNI's modified UTF-8.
 * That differs from the bytes of the file system for a character beyond U+FFFF, such as an emoji,
 * and for all but ASCII under a locale without UTF-8. Such a directory is kept open, and named by
 * its descriptor; without {@code /proc}, by its path from the working directory.
 *
 * @param name valid until {@link #close}
 */
record NativePath(String name, @Nullable FileChannel descriptor) implements AutoCloseable {

  private static final String UNSPELLABLE =
      "RocksDB cannot encode this path; use an ASCII-only path";

  /** Names a directory that no other thread opens meanwhile. */
  static NativePath of(Path directory) throws IOException {
    if (survivesJni(directory.toString())) {
      return new NativePath(directory.toString(), null);
    }
    if (!ProcFs.AVAILABLE) {
      return relative(directory);
    }
    // Java does not tell the number of a descriptor.
    Path real = directory.toRealPath();
    Set<Path> before = descriptorsOf(real);
    FileChannel descriptor = FileChannel.open(real);
    try {
      Set<Path> added = descriptorsOf(real);
      added.removeAll(before);
      if (added.size() != 1) {
        throw new IOException(UNSPELLABLE);
      }
      return new NativePath(added.iterator().next().toString(), descriptor);
    } catch (IOException e) {
      descriptor.close();
      throw e;
    }
  }

  private static NativePath relative(Path directory) throws IOException {
    Path working = Path.of("").toRealPath();
    Path real = directory.toRealPath();
    if (Objects.equals(working.getRoot(), real.getRoot())) {
      String name = Path.of(".").resolve(working.relativize(real)).toString();
      if (survivesJni(name)) {
        return new NativePath(name, null);
      }
    }
    throw new IOException(UNSPELLABLE);
  }

  private static boolean survivesJni(String path) {
    int highest = "UTF-8".equals(System.getProperty("sun.jnu.encoding")) ? 0xffff : 0x7f;
    return path.codePoints().allMatch(character -> character <= highest);
  }

  private static Set<Path> descriptorsOf(Path directory) throws IOException {
    Set<Path> found = new HashSet<>();

    try (DirectoryStream<Path> links =
        Files.newDirectoryStream(ProcFs.path("self/fd"), link -> leadsTo(link, directory))) {
      links.forEach(found::add);
    }
    return found;
  }

  private static boolean leadsTo(Path link, Path directory) {
    try {
      return Files.readSymbolicLink(link).equals(directory);
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  @Override
  public void close() {
    try {
      if (descriptor != null) {
        descriptor.close();
      }
    } catch (IOException e) {
      // Nothing was written through it.
    }
  }
}
