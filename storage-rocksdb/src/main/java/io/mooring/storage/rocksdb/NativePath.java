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
 * The path through which RocksDB accesses a directory. RocksJava passes paths in JNI's modified
 * UTF-8, which differs from the file system's encoding for characters above U+FFFF, such as emoji,
 * and for all non-ASCII characters in a non-UTF-8 locale. A directory whose path contains such
 * characters is kept open and accessed through its file descriptor in {@code /proc}. Without {@code
 * /proc}, its path relative to the working directory is used.
 *
 * @param name valid until {@link #close}
 */
record NativePath(String name, @Nullable FileChannel descriptor) implements AutoCloseable {

  private static final String UNENCODABLE =
      "RocksDB cannot encode this path; use an ASCII-only path";

  /** Returns the native path for a directory, which no other thread may open during this call. */
  static NativePath of(Path directory) throws IOException {
    if (isJniSafe(directory.toString())) {
      return new NativePath(directory.toString(), null);
    }
    if (!ProcFs.AVAILABLE) {
      return relative(directory);
    }
    // Java does not expose descriptor numbers, so compare the open descriptors before and after.
    Path real = directory.toRealPath();
    Set<Path> before = descriptorsOf(real);
    FileChannel descriptor = FileChannel.open(real);
    try {
      Set<Path> added = descriptorsOf(real);
      added.removeAll(before);
      if (added.size() != 1) {
        throw new IOException(UNENCODABLE);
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
      if (isJniSafe(name)) {
        return new NativePath(name, null);
      }
    }
    throw new IOException(UNENCODABLE);
  }

  private static boolean isJniSafe(String path) {
    int maxCodePoint = "UTF-8".equals(System.getProperty("sun.jnu.encoding")) ? 0xffff : 0x7f;
    return path.codePoints().allMatch(character -> character <= maxCodePoint);
  }

  private static Set<Path> descriptorsOf(Path directory) throws IOException {
    Set<Path> found = new HashSet<>();

    try (DirectoryStream<Path> links =
        Files.newDirectoryStream(ProcFs.path("self/fd"), link -> linksTo(link, directory))) {
      links.forEach(found::add);
    }
    return found;
  }

  private static boolean linksTo(Path link, Path directory) {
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
      // Nothing was written through this descriptor.
    }
  }
}
